package peeruser

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"golang.org/x/sys/unix"
)

// The owner of a TCP socket may be a proxy that relays the requests of remote clients. A process shows that a connection is its own by
// announcing it: it listens on an abstract Unix socket that is named after the connection. A proxy never does that, and the proxy's
// clients cannot make it do so.

var errNotAnnounced = errors.New("the connection does not come directly from a troupe command")

func announcement(client, server netip.AddrPort) string {
	return fmt.Sprintf("@troupe/%v/%v", plain(client), plain(server))
}

// announcedConn withdraws its announcement when it is closed.
type announcedConn struct {
	net.Conn
	listener net.Listener
}

func (c announcedConn) Close() error {
	_ = c.listener.Close() // only the connection's error matters to the caller
	return c.Conn.Close()
}

// Announce marks a loopback connection as this process's own until the returned connection is closed. If that is impossible, it returns
// c, and the server treats the connection as a remote one.
func Announce(c net.Conn) net.Conn {
	client, ok := c.LocalAddr().(*net.TCPAddr)
	server, _ := c.RemoteAddr().(*net.TCPAddr)
	if !ok || server == nil || !server.IP.IsLoopback() {
		return c
	}
	listener, err := net.Listen("unix", announcement(client.AddrPort(), server.AddrPort()))
	if err != nil {
		return c
	}
	return announcedConn{c, listener}
}

// LookupAnnounced is like Lookup, but fails unless the same user has also announced the connection.
func LookupAnnounced(client, server netip.AddrPort) (int, error) {
	uid, err := Lookup(client, server)
	if err != nil {
		return 0, err
	}
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, fmt.Errorf("open a Unix socket: %w", err)
	}
	defer func() { _ = unix.Close(fd) }()
	if unix.Connect(fd, &unix.SockaddrUnix{Name: announcement(client, server)}) != nil {
		return 0, errNotAnnounced
	}
	if announcer, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED); err != nil || int(announcer.Uid) != uid {
		return 0, errNotAnnounced
	}
	return uid, nil
}

package peeruser

import (
	"io"
	"net"
	"net/netip"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// connect opens a connection to a new listener on host. With mapped, the client uses an IPv6 socket for an IPv4 address. The client's
// socket belongs to uid.
func connect(t *testing.T, host string, mapped bool, uid int) (fd int, accepted net.Conn, client, server netip.AddrPort) {
	t.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		t.Skipf("cannot listen on %s: %v", host, err)
	}
	defer l.Close()
	server = l.Addr().(*net.TCPAddr).AddrPort()
	family, to := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Addr: server.Addr().As16(), Port: int(server.Port())})
	if ip := server.Addr().Unmap(); ip.Is4() && !mapped {
		family, to = unix.AF_INET, &unix.SockaddrInet4{Addr: ip.As4(), Port: int(server.Port())}
	}
	runtime.LockOSThread() // a socket belongs to the file system user of the thread that creates it
	previous, _ := unix.SetfsuidRetUid(uid)
	fd, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	actual, _ := unix.SetfsuidRetUid(previous)
	runtime.UnlockOSThread()
	if err != nil || actual != uid {
		t.Skipf("cannot create the socket as user %d: %v", uid, err)
	}
	if err := unix.Connect(fd, to); err != nil {
		t.Fatal(err)
	}
	if accepted, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = accepted.Close() })
	return fd, accepted, accepted.RemoteAddr().(*net.TCPAddr).AddrPort(), server
}

// TestLookup follows a connection from open through half-closed to closed, when the kernel attributes it to root.
func TestLookup(t *testing.T) {
	for _, c := range []struct {
		name, host string
		mapped     bool
		uid        int
	}{
		{"IPv4", "127.0.0.1", false, os.Geteuid()}, {"IPv6", "::1", false, os.Geteuid()}, {"mapped", "127.0.0.1", true, os.Geteuid()},
		{"another user, as root only", "127.0.0.1", false, 4242},
	} {
		t.Run(c.name, func(t *testing.T) {
			fd, accepted, client, server := connect(t, c.host, c.mapped, c.uid)
			expect := func(state string) {
				t.Helper()
				if uid, err := Lookup(client, server); err != nil || uid != c.uid {
					t.Errorf("%s: user %d, %v; want %d", state, uid, err, c.uid)
				}
				if s, err := fromProc(plain(client), plain(server)); err != nil || s.uid != c.uid {
					t.Errorf("%s, from /proc: %+v, %v; want user %d", state, s, err, c.uid)
				}
				if s, err := fromNetlink(plain(client), plain(server)); err != nil {
					t.Logf("netlink is unavailable: %v", err)
				} else if s.uid != c.uid || !s.connects(plain(client), plain(server)) {
					t.Errorf("%s, from netlink: %+v; want user %d", state, s, c.uid)
				}
			}
			expect("open")
			if err := unix.Shutdown(fd, unix.SHUT_WR); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadAll(accepted); err != nil {
				t.Fatal(err)
			}
			expect("half-closed")
			if err := unix.Close(fd); err != nil {
				t.Fatal(err)
			}
			if uid, err := Lookup(client, server); err == nil {
				t.Errorf("a closed socket belongs to user %d", uid)
			}
			if s, err := fromProc(plain(client), plain(server)); err == nil {
				t.Errorf("/proc reports a closed socket: %+v", s)
			}
		})
	}
}

// TestListenerIsNotAClient checks that a listener on the client's port, which netlink returns if the connection is gone, is not accepted.
func TestListenerIsNotAClient(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if uid, err := Lookup(l.Addr().(*net.TCPAddr).AddrPort(), netip.MustParseAddrPort("127.0.0.1:1")); err == nil {
		t.Errorf("a connection that does not exist belongs to user %d", uid)
	}
}

package peeruser

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// socket is the kernel's description of a TCP socket.
type socket struct {
	local, remote netip.AddrPort
	state         uint8
	uid           int
	inode         uint64 // 0 if no process has the socket open
}

// connects reports whether s is an open socket from client to server. A client may have shut down its sending direction.
func (s socket) connects(client, server netip.AddrPort) bool {
	live := s.state == unix.BPF_TCP_ESTABLISHED || s.state == unix.BPF_TCP_FIN_WAIT1 || s.state == unix.BPF_TCP_FIN_WAIT2
	return live && s.inode != 0 && plain(s.local) == client && plain(s.remote) == server
}

// lookup uses netlink, whose cost does not depend on the number of sockets. It falls back to /proc, because sandboxes may forbid netlink,
// and a kernel without the tcp_diag module reports every socket as missing.
func lookup(client, server netip.AddrPort) (int, error) {
	s, err := fromNetlink(client, server)
	if err != nil {
		if s, err = fromProc(client, server); err != nil {
			return 0, err
		}
	}
	if !s.connects(client, server) { // netlink also returns closed sockets, and a listener on the client's port
		return 0, errNoSocket
	}
	if s.uid != 0 && unmapped(s.uid) {
		return 0, errors.New("the client's user is not mapped into the server's user namespace")
	}
	return s.uid, nil
}

// unmapped reports whether uid may be the placeholder that the kernel reports for all users outside this process's user namespace.
func unmapped(uid int) bool {
	placeholder := "65534"
	if text, err := os.ReadFile("/proc/sys/kernel/overflowuid"); err == nil {
		placeholder = strings.TrimSpace(string(text))
	}
	if strconv.Itoa(uid) != placeholder {
		return false
	}
	text, err := os.ReadFile("/proc/self/uid_map")
	return err != nil || !slices.Equal(strings.Fields(string(text)), []string{"0", "0", "4294967295"})
}

// The following types mirror inet_diag_sockid, inet_diag_req_v2 and inet_diag_msg; see sock_diag(7).
type (
	diagID struct {
		LocalPort, RemotePort [2]byte // big-endian
		Local, Remote         [16]byte
		Interface             uint32
		Cookie                [2]uint32
	}
	diagRequest struct {
		Header                          unix.NlMsghdr
		Family, Protocol, Extensions, _ uint8
		States                          uint32
		ID                              diagID
	}
	diagReply struct {
		Header              unix.NlMsghdr
		Family, State, _, _ uint8
		ID                  diagID
		_, _, _, UID, Inode uint32
	}
)

// fromNetlink requests exactly one socket. An IPv4 request also finds an IPv6 socket with IPv4-mapped addresses.
func fromNetlink(client, server netip.AddrPort) (socket, error) {
	const all = ^uint32(0)
	q := diagRequest{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, States: all, ID: diagID{Cookie: [2]uint32{all, all}}}
	q.Header = unix.NlMsghdr{Len: uint32(binary.Size(q)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	if client.Addr().Is4() {
		q.Family = unix.AF_INET
	}
	binary.BigEndian.PutUint16(q.ID.LocalPort[:], client.Port())
	binary.BigEndian.PutUint16(q.ID.RemotePort[:], server.Port())
	copy(q.ID.Local[:], client.Addr().AsSlice())
	copy(q.ID.Remote[:], server.Addr().AsSlice())
	request, err := binary.Append(nil, binary.NativeEndian, q)
	if err != nil {
		return socket{}, err
	}
	response, err := exchange(request)
	if err != nil {
		return socket{}, err
	}
	var reply diagReply
	if _, err := binary.Decode(response, binary.NativeEndian, &reply); err != nil || reply.Header.Type != unix.SOCK_DIAG_BY_FAMILY {
		return socket{}, errNoSocket
	}
	address := func(ip [16]byte, port [2]byte) netip.AddrPort {
		a := netip.AddrFrom16(ip)
		if reply.Family == unix.AF_INET {
			a = netip.AddrFrom4([4]byte(ip[:4]))
		}
		return netip.AddrPortFrom(a, binary.BigEndian.Uint16(port[:]))
	}
	return socket{
		local: address(reply.ID.Local, reply.ID.LocalPort), remote: address(reply.ID.Remote, reply.ID.RemotePort),
		state: reply.State, uid: int(reply.UID), inode: uint64(reply.Inode),
	}, nil
}

// exchange sends a request to the kernel and returns its response, which is queued before the send returns.
func exchange(request []byte) ([]byte, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.Sendto(fd, request, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return nil, err
	}
	response := make([]byte, 4096)
	n, from, err := unix.Recvfrom(fd, response, unix.MSG_DONTWAIT)
	if err != nil {
		return nil, err
	}
	if sender, ok := from.(*unix.SockaddrNetlink); !ok || sender.Pid != 0 {
		return nil, errors.New("the netlink response is not from the kernel")
	}
	return response[:n], nil
}

// fromProc searches the kernel's tables of TCP sockets.
func fromProc(client, server netip.AddrPort) (socket, error) {
	for i, name := range []string{"/proc/self/net/tcp", "/proc/self/net/tcp6"} {
		f, err := os.Open(name)
		if err != nil && i == 0 {
			return socket{}, fmt.Errorf("netlink failed, and the socket table is unreadable: %w", err)
		} else if err != nil {
			break // IPv6 is disabled
		}
		s, found := search(f, client, server)
		_ = f.Close() // the file was only read
		if found {
			return s, nil
		}
	}
	return socket{}, errNoSocket
}

// search finds the open socket from client to server in a table with the format of /proc/net/tcp.
func search(table io.Reader, client, server netip.AddrPort) (socket, bool) {
	for lines := bufio.NewScanner(table); lines.Scan(); {
		f := strings.Fields(lines.Text())
		if len(f) < 10 {
			continue
		}
		state, errState := strconv.ParseUint(f[3], 16, 8)
		uid, errUID := strconv.Atoi(f[7])
		inode, errInode := strconv.ParseUint(f[9], 10, 64)
		s := socket{local: procAddress(f[1]), remote: procAddress(f[2]), state: uint8(state), uid: uid, inode: inode}
		if errors.Join(errState, errUID, errInode) == nil && s.connects(client, server) {
			return s, true
		}
	}
	return socket{}, false
}

// procAddress parses an address such as 0100007F:1F90, whose 32-bit words are in host byte order. It returns the zero value if the text
// is malformed.
func procAddress(text string) netip.AddrPort {
	host, portText, _ := strings.Cut(text, ":")
	ip, errIP := hex.DecodeString(host)
	port, errPort := strconv.ParseUint(portText, 16, 16)
	if errIP != nil || errPort != nil || len(ip)%4 != 0 {
		return netip.AddrPort{}
	}
	for word := range slices.Chunk(ip, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	a, _ := netip.AddrFromSlice(ip)
	return netip.AddrPortFrom(a, uint16(port))
}

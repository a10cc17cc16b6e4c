package engine

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestAcceptedSockets: what is accepted without package net has its other side's name as package net writes it, and the options
// that clients' connections need; and a listener that is closed stops accepting.
func TestAcceptedSockets(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0", ":0"} {
		t.Run(address, func(t *testing.T) {
			a, err := ClientSockets{}.Listen(address)
			if err != nil && address != ":0" {
				t.Skip("this machine has no such address: ", err)
			} else if err != nil {
				t.Fatal(err)
			}
			accepted := make(chan Transport, 1)
			a.Start(func(tr Transport) { accepted <- tr }, func(err error) { t.Error(err) })
			_, port, _ := net.SplitHostPort(a.Addr())
			host, _, _ := net.SplitHostPort(address)
			if host == "" {
				host = "127.0.0.1" // which a socket for both kinds of addresses shows as one of the new kind
			}
			client, err := net.Dial("tcp", net.JoinHostPort(host, port))
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			s, ok := (<-accepted).(*polledSocket)
			if !ok {
				t.Fatal("package net has accepted it")
			}
			if s.Remote() != client.LocalAddr().String() {
				t.Errorf("the client is %v, the server calls it %q", client.LocalAddr(), s.Remote())
			}
			for name, option := range map[string]struct{ level, name, want int }{
				"no delay":   {unix.IPPROTO_TCP, unix.TCP_NODELAY, 1},
				"keep alive": {unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1},
				"probes":     {unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, keepAliveTime},
			} {
				if got, err := unix.GetsockoptInt(s.fd, option.level, option.name); err != nil || got != option.want {
					t.Errorf("%s is %d, want %d (%v)", name, got, option.want, err)
				}
			}
			s.Close()
			a.Close()
			if again, err := net.Dial("tcp", net.JoinHostPort(host, port)); err == nil {
				again.Close()
				t.Error("a closed listener still accepts")
			}
		})
	}
}

// TestClientSockets: the backlog and keep-alive that a server was given are those of its sockets.
func TestClientSockets(t *testing.T) {
	a, err := ClientSockets{Backlog: 7, NoKeepAlive: true}.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	raw, err := a.(*tcpAcceptor).listener.(*os.File).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	err = raw.Control(func(fd uintptr) {
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		if err != nil || info.Sacked != 7 { // which stands for the backlog of a socket that listens
			t.Errorf("the backlog is %d (%v)", info.Sacked, err)
		}
		if alive, err := unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_KEEPALIVE); err != nil || alive != 0 {
			t.Errorf("keep-alive is %d (%v)", alive, err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}

// acceptingLoop is a loop with an acceptor that isn't started yet.
type acceptingLoop struct {
	t *testing.T
	Acceptor
	accepted chan Transport
	failed   chan error
}

func newAcceptingLoop(t *testing.T, address string) *acceptingLoop {
	p := newPoller()
	if p == nil {
		t.Skip("no poller can be had here")
	}
	loop := newLoop(p)
	t.Cleanup(loop.Stop)
	tcp, err := ClientSockets{}.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	a := acceptOnLoop(tcp, loop)
	t.Cleanup(a.Close)
	if a == tcp {
		t.Fatal("the loop hasn't taken the socket")
	}
	return &acceptingLoop{t: t, Acceptor: a, accepted: make(chan Transport, 1000), failed: make(chan error, 1)}
}

func (a *acceptingLoop) start() {
	a.Start(func(t Transport) { a.accepted <- t }, func(err error) {
		select {
		case a.failed <- err:
		default:
		}
	})
}

func (a *acceptingLoop) dial() net.Conn {
	c, err := net.Dial("tcp", a.Addr())
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { _ = c.Close() })
	return c
}

// A loop accepts all that have waited, however many, and those that come later. When Close returns the address is free.
func TestLoopAccepts(t *testing.T) {
	a := newAcceptingLoop(t, "127.0.0.1:0")
	clients := map[string]bool{}
	for range acceptsAtOnce + 10 {
		clients[a.dial().LocalAddr().String()] = true
	}
	a.start()
	clients[a.dial().LocalAddr().String()] = true
	for len(clients) > 0 {
		select {
		case err := <-a.failed:
			t.Fatal(err)
		case s := <-a.accepted:
			if !clients[s.Remote()] {
				t.Fatalf("%s is none of the clients that wait", s.Remote())
			}
			delete(clients, s.Remote())
			s.Close()
		}
	}
	a.Close()
	next := newAcceptingLoop(t, a.Addr())
	next.start()
	c := next.dial()
	s := <-next.accepted
	defer s.Close()
	if s.Remote() != c.LocalAddr().String() {
		t.Errorf("the next acceptor at this address has got %s, want %v", s.Remote(), c.LocalAddr())
	}
}

// A process without files tells so, and accepts the client that has waited when it has some again.
func TestLoopAcceptsAfterALackOfFiles(t *testing.T) {
	a := newAcceptingLoop(t, "127.0.0.1:0")
	c := a.dial()
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Max: limit.Max}); err != nil {
		t.Skip("the limit can't be lowered here: ", err)
	}
	a.start()
	var failure error
	select {
	case failure = <-a.failed:
	case s := <-a.accepted:
		s.Close()
		failure = errors.New("a connection was accepted")
	}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(failure, unix.EMFILE) || !strings.Contains(failure.Error(), "ulimit -n") {
		t.Fatalf("without files: %v", failure)
	}
	s := <-a.accepted
	defer s.Close()
	if s.Remote() != c.LocalAddr().String() {
		t.Errorf("%s was accepted, want %v", s.Remote(), c.LocalAddr())
	}
}

// A process that lists /proc/PID/fd, or a child that is being started, briefly has a reference to the socket, like the copy here.
func TestCloseFreesThePortOfASharedSocket(t *testing.T) {
	a, err := ListenTCPFor("a test", "127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	reference, err := a.(*tcpAcceptor).listener.(*net.TCPListener).File()
	if err != nil {
		t.Fatal(err)
	}
	defer reference.Close()
	a.Close()
	if conn, err := net.Dial("tcp", a.Addr()); err == nil {
		_ = conn.Close()
		t.Error("the socket is still listening")
	}
}

// An operator's `ss --kill` has the same effect on the socket as the shutdown here.
func TestAShutdownWithoutCloseIsReported(t *testing.T) {
	a, err := ListenTCPFor("a test", "127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	raw, err := a.(*tcpAcceptor).listener.(*net.TCPListener).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	if err := raw.Control(func(fd uintptr) { _ = unix.Shutdown(int(fd), unix.SHUT_RDWR) }); err != nil {
		t.Fatal(err)
	}
	ctx, fail := context.WithCancelCause(t.Context())
	a.Start(nil, fail)
	select {
	case <-ctx.Done():
		if err := context.Cause(ctx); !errors.Is(err, unix.EINVAL) {
			t.Errorf("got %v, want %v", err, unix.EINVAL)
		}
	case <-time.After(time.Minute):
		t.Error("the acceptor has not reported the failure")
	}
}

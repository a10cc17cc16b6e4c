package link_test

import (
	"bytes"
	"crypto/rand"
	"net"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/link/linktest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// syncBuffer is a log that several goroutines write and the test reads.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// realHost starts a server on real loops, time and sockets, with an address of its own.
func realHost(t testing.TB, n link.Network, id messages.ServerID, o link.ListenerOptions) (*linktest.Server, *syncBuffer) {
	t.Helper()
	loops, stop := engine.NewLoops(1)
	log := &syncBuffer{}
	h := &linktest.Server{Self: link.Identity{ID: id, Incarnation: 1}}
	h.Rt = engine.NewRuntime(engine.World{
		Clock: engine.RealClock(), Random: rand.Reader, Dispatchers: loops, Log: zerolog.New(log),
		Fatal: func(err error) { t.Errorf("fatal: %v", err) },
	})
	acceptor, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	h.Address = acceptor.Addr()
	h.Probe, h.Pid = linktest.NewProbe(h.Rt, "probe", linktest.Adopt)
	props := link.NewListener(h.Rt, acceptor, h.Self, []link.SetTarget{{Purpose: messages.ForLearning, Target: h.Pid}}, o)
	if h.Listener, err = h.Rt.System.Root.SpawnNamed(props, "peerlistener"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = h.Rt.System.Root.StopFuture(h.Pid).Wait()
		_ = h.Rt.System.Root.StopFuture(h.Listener).Wait()
		stop()
	})
	return h, log
}

// realPair is two servers on one network; 2 has dialled 1.
func realPair(t testing.TB, n link.Network) (a, b *linktest.Server, toA, toB Linked) {
	t.Helper()
	a, _ = realHost(t, n, 1, link.DefaultListenerOptions())
	b, _ = realHost(t, n, 2, link.DefaultListenerOptions())
	b.Dial(n, learning, a.Address, link.LearningOptions())
	got := a.Await(t, "LinkUp at 1", linktest.LastIs[link.Up])
	toB = Linked{a, got[len(got)-1].(link.Up)}
	toA = Linked{b, b.Await(t, "LinkUp at 2", linktest.LastIs[link.Up])[0].(link.Up)}
	return a, b, toA, toB
}

// Linked is a link that is up, and whose.
type Linked struct {
	host *linktest.Server
	up   link.Up
}

func (l Linked) send(msg any) { l.host.Tell(l.up.Link, msg) }

// carries sends much in both directions at once, small and large, and then closes.
func carries(t *testing.T, n link.Network) {
	t.Helper()
	a, b, toA, toB := realPair(t, n)
	var want []any
	for i := range 3000 {
		var m any = &messages.Ack{Server: 2, Zxid: messages.Zxid(i)}
		if i%100 == 7 {
			m = &messages.SnapChunk{Records: bytes.Repeat([]byte{byte(i)}, 1<<18)}
		}
		want = append(want, m)
	}
	for _, m := range want {
		toA.send(m)
		toB.send(m)
	}
	all := func(got []any) bool { return len(got) >= len(want) }
	if got := a.Await(t, "all messages at 1", all); !reflect.DeepEqual(got, want) {
		t.Fatal("server 1 got others")
	}
	if got := b.Await(t, "all messages at 2", all); !reflect.DeepEqual(got, want) {
		t.Fatal("server 2 got others")
	}
	toA.send(&messages.Commit{Zxid: 8})
	toA.send(link.Close{Reason: "enough"})
	if got := b.Await(t, "the end at 2", linktest.LastIs[link.Down]); len(got) != 1 || got[0].(link.Down).Reason != "enough" {
		t.Fatal(got)
	}
	got := a.Await(t, "the end at 1", linktest.LastIs[link.Down])
	if reason := got[len(got)-1].(link.Down).Reason; !strings.Contains(reason, "server 2 closed the connection") {
		t.Fatal(got)
	}
}

func TestTCPCarries(t *testing.T) { carries(t, link.NewTCP(link.DefaultTCPOptions())) }

// refuses dials servers that don't want to be dialled, or aren't there.
func refuses(t *testing.T, n link.Network) {
	t.Helper()
	a, _ := realHost(t, n, 1, link.DefaultListenerOptions())
	b, _ := realHost(t, n, 2, link.DefaultListenerOptions())
	for _, c := range []struct {
		hello   messages.Hello
		address string
		reason  string
	}{
		{messages.Hello{Purpose: messages.ForElection, To: 1}, a.Address,
			"the other side refused the link: server 1 is not currently taking part in elections"},
		{messages.Hello{Purpose: messages.ForLearning, To: 3}, a.Address, "the other side refused the link: server 2 tried to reach server 3"},
		{messages.Hello{Purpose: messages.ForLearning, To: 3}, closedPort(t), "connect to 127.0.0.1:"},
		{messages.Hello{Purpose: messages.ForLearning, To: 3}, "no.such.host.invalid:1", "connect to no.such.host.invalid:1: "},
	} {
		b.Dial(n, c.hello, c.address, link.LearningOptions())
		got := b.Await(t, c.reason, linktest.LastIs[link.Down])
		if d := got[0].(link.Down); len(got) != 1 || !strings.Contains(d.Reason, c.reason) || d.Peer.From != c.hello.To {
			t.Errorf("%+v: %v", c.hello, got)
		}
	}
}

func TestTCPRefuses(t *testing.T) { refuses(t, link.NewTCP(link.DefaultTCPOptions())) }

// closedPort is an address where nobody listens.
func closedPort(t testing.TB) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}

// A foreign program that connects does no harm, and is told no.
func TestTCPAnswersGarbage(t *testing.T) {
	a, log := realHost(t, link.NewTCP(link.DefaultTCPOptions()), 1, link.DefaultListenerOptions())
	for _, says := range []string{"GET / HTTP/1.1\r\n\r\n", "ruok", string(make([]byte, 5000)), ""} {
		conn, err := net.Dial("tcp", a.Address)
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
		_, _ = conn.Write([]byte(says))
		if len(says) < pack.HeaderSize {
			_ = conn.(*net.TCPConn).CloseWrite()
		}
		var heard bytes.Buffer
		_, err = heard.ReadFrom(conn)
		_ = conn.Close()
		msg, _, _ := pack.Decode(heard.Bytes())
		if _, refused := msg.(*messages.HelloRefused); err != nil || refused != (len(says) >= pack.HeaderSize) {
			t.Errorf("%q: heard %v, %v", says, msg, err)
		}
	}
	if !strings.Contains(log.String(), "not a Hello from a compatible Troupe server: unknown frame version") {
		t.Error(log.String())
	}
}

func TestTCPListenNamesTheAddress(t *testing.T) {
	n := link.NewTCP(link.DefaultTCPOptions())
	a, err := n.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	if _, err = n.Listen(a.Addr()); err == nil || !strings.Contains(err.Error(), "listen on "+a.Addr()+" for other servers: ") {
		t.Fatal(err)
	}
}

// A dial that is given up while it is under way closes its connection when that comes about.
func TestDialThatNobodyWaitsFor(t *testing.T) {
	real := link.NewTCP(link.DefaultTCPOptions())
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	slow := &slowNetwork{Network: real, release: make(chan struct{})}
	b, _ := realHost(t, real, 2, link.DefaultListenerOptions())
	b.Dial(slow, learning, l.Addr().String(), link.LearningOptions())
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	_ = b.Rt.System.Root.StopFuture(b.Pid).Wait()
	close(slow.release)
	_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
	var heard bytes.Buffer
	if _, err := heard.ReadFrom(conn); err != nil || heard.Len() > 0 {
		t.Fatalf("%d bytes, %v", heard.Len(), err)
	}
	_ = conn.Close()
}

// slowNetwork hands connections over when it is told to.
type slowNetwork struct {
	link.Network
	release chan struct{}
}

func (n *slowNetwork) Dial(address string, timeout time.Duration, done func(engine.Transport, error)) {
	n.Network.Dial(address, timeout, func(t engine.Transport, err error) {
		<-n.release
		done(t, err)
	})
}

func TestTCPDialKeepsItsTimeout(t *testing.T) {
	done := make(chan error, 1)
	link.NewTCP(link.TCPOptions{}).Dial("127.0.0.1:1", time.Nanosecond, func(_ engine.Transport, err error) { done <- err })
	if err := <-done; err == nil || !strings.Contains(err.Error(), "connect to 127.0.0.1:1: ") || !strings.Contains(err.Error(), "timeout") {
		t.Fatal(err)
	}
}

package engine

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"testing"
	"time"
)

// transportTest is one connection: the transport under test, whose calls are made on its loop as an actor's would be, and
// the client at the other end.
type transportTest struct {
	t      *testing.T
	loop   *Loop
	side   Transport
	client clientStream
	tcp    *net.TCPConn // below it
	events chan streamEvent
}

type clientStream interface {
	net.Conn
	CloseWrite() error
}

// streamEvent is what a transport has told: bytes, or (none) the end.
type streamEvent struct {
	bytes []byte
	err   error
}

func (c *transportTest) event() streamEvent {
	c.t.Helper()
	select {
	case e := <-c.events:
		return e
	case <-time.After(10 * time.Second):
		c.t.Fatal("nothing more was told")
		return streamEvent{}
	}
}

// do runs f where the transport's actor would.
func (c *transportTest) do(f func()) {
	done := make(chan struct{})
	c.loop.Schedule(func() { f(); close(done) })
	<-done
}

// next is what comes next, until there are n bytes of it.
func (c *transportTest) next(n int) (all []byte) {
	c.t.Helper()
	for len(all) < n {
		e := c.event()
		if len(e.bytes) == 0 {
			c.t.Fatalf("it ended after %d of %d bytes: %v", len(all), n, e.err)
		}
		all = append(all, e.bytes...)
	}
	return all
}

func (c *transportTest) end() error {
	c.t.Helper()
	e := c.event()
	if len(e.bytes) > 0 {
		c.t.Fatalf("%q came before the end", e.bytes)
	}
	return e.err
}

// write waits until all is written.
func (c *transportTest) write(b []byte) {
	c.t.Helper()
	written := make(chan error, 1)
	c.do(func() {
		n, err := c.side.TryWrite(b)
		if err != nil || n == len(b) {
			written <- err
			return
		}
		c.side.WriteRest(b[n:], func(err error) { written <- err })
	})
	if err := <-written; err != nil {
		c.t.Error(err)
	}
}

func (c *transportTest) send(b []byte) {
	c.t.Helper()
	if _, err := c.client.Write(b); err != nil {
		c.t.Fatal(err)
	}
}

// transports runs a test with each kind of transport of this system: one that reads on its actor's loop, and one that has a
// goroutine, both with and without TLS.
func transports(t *testing.T, test func(t *testing.T, c *transportTest)) {
	for _, k := range []struct {
		name string
		poll *poller
		tls  bool
	}{
		{"on its loop", newPoller(), false}, {"with a goroutine", nil, false},
		{"TLS on its loop", newPoller(), true}, {"TLS with a goroutine", nil, true},
	} {
		t.Run(k.name, func(t *testing.T) {
			c := &transportTest{t: t, loop: newLoop(k.poll), events: make(chan streamEvent, 1000)}
			a, err := ClientSockets{}.Listen("127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			accepted := make(chan Transport, 1)
			a.Start(func(tr Transport) { accepted <- tr }, func(err error) { t.Error(err) })
			conn, err := net.Dial("tcp", a.Addr())
			if err != nil {
				t.Fatal(err)
			}
			c.tcp = conn.(*net.TCPConn)
			c.client, c.side = c.tcp, <-accepted
			if k.tls {
				c.encrypt()
			} else {
				c.side = onLoop(c.side, c.loop)
			}
			c.do(func() { c.side.Start(func(chunk []byte, err error) { c.events <- streamEvent{chunk, err} }) })
			if secure, ok := c.client.(*tls.Conn); ok && secure.Handshake() != nil {
				t.Fatal("no handshake")
			}
			t.Cleanup(func() {
				_ = conn.Close()
				c.do(c.side.Close)
				c.loop.Stop()
				a.Close()
				<-c.loop.Done()
			})
			test(t, c)
		})
	}
}

func TestTransportReadsAndWrites(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		for range 3 {
			c.send([]byte("question"))
			if got := c.next(8); string(got) != "question" {
				t.Fatalf("%q came", got)
			}
			c.write([]byte("answer"))
			if got, err := readFull(c.client, 6); err != nil || string(got) != "answer" {
				t.Fatal(string(got), err)
			}
		}
		// More than one read takes, at once.
		large := bytes.Repeat([]byte("0123456789"), 100_000)
		go func() { _, _ = c.client.Write(large) }()
		if got := c.next(len(large)); !bytes.Equal(got, large) {
			t.Fatal("what was sent in one piece came otherwise")
		}
	})
}

func readFull(r io.Reader, n int) ([]byte, error) {
	b := make([]byte, n)
	_, err := io.ReadFull(r, b)
	return b, err
}

// The last bytes and the end may come in one event: the bytes come first all the same, also after a pause.
func TestTransportTellsTheEnd(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		c.do(func() { c.side.Pause(true) })
		c.send([]byte("abc"))
		if err := c.client.CloseWrite(); err != nil {
			t.Fatal(err)
		}
		c.do(func() { c.side.Pause(false) })
		if got := c.next(3); string(got) != "abc" {
			t.Fatalf("%q came", got)
		}
		if err := c.end(); err != nil {
			t.Fatal(err)
		}
	})
}

// What the socket has no room for is written as the other side reads.
func TestTransportWritesTheRest(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		large := bytes.Repeat([]byte("0123456789"), 2_000_000)
		written := make(chan error, 1)
		c.do(func() {
			n, err := c.side.TryWrite(large)
			if err != nil || n == len(large) {
				t.Errorf("%d of %d bytes were written at once, %v", n, len(large), err)
				written <- err
				return
			}
			c.side.WriteRest(large[n:], func(err error) { written <- err })
		})
		got, err := readFull(c.client, len(large))
		if err != nil || !bytes.Equal(got, large) {
			t.Fatal("what was written came otherwise: ", err)
		}
		if err := <-written; err != nil {
			t.Fatal(err)
		}
	})
}

// A client that sends nothing more still reads: an answer of many writes reaches it, and the close comes behind it.
func TestTransportWritesBehindTheEnd(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		large := bytes.Repeat([]byte("0123456789"), 2_000_000)
		if err := c.client.CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if err := c.end(); err != nil {
			t.Fatal(err)
		}
		c.do(func() {
			n, err := c.side.TryWrite(large)
			if err != nil || n == len(large) {
				t.Errorf("%d of %d bytes were written at once, %v", n, len(large), err)
			}
			c.side.WriteRest(large[n:], func(error) { c.loop.Schedule(c.side.Close) })
		})
		if got, err := io.ReadAll(c.client); err != nil || !bytes.Equal(got, large) {
			t.Fatalf("%d of %d bytes came, %v", len(got), len(large), err)
		}
	})
}

// A client that still sends must not lose what the server has written last.
func TestTransportLingers(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		c.send(make([]byte, 200_000))
		c.write([]byte("go away"))
		c.do(func() {
			c.side.Close()
			c.side.Close() // once more does nothing
		})
		if got, err := io.ReadAll(c.client); err != nil || string(got) != "go away" {
			t.Fatalf("the client reads %q, %v", got, err)
		}
	})
}

func TestTransportThatIsReset(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		c.do(func() { _, _ = c.side.TryWrite([]byte("it never reads this")) })
		if err := c.tcp.SetLinger(0); err != nil {
			t.Fatal(err)
		}
		_ = c.tcp.Close()
		if err := c.end(); err == nil {
			t.Fatal("a connection that was reset ended in order")
		}
	})
}

package relay

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

func newConn() (*Conn, chan any) {
	events := make(chan any, 8)
	return New("127.0.0.1:1", "127.0.0.1:2", func(event any) { events <- event }), events
}

func TestInputIsBounded(t *testing.T) {
	c, events := newConn()
	c.Deliver(make([]byte, window))
	if !c.Full() {
		t.Fatal("a complete window is not reported as full")
	}
	if _, err := c.Read(make([]byte, 1)); err != nil || c.Full() || <-events != (Consumed{}) {
		t.Fatalf("reading did not resume the actor: %v", err)
	}
	c.End()
	if rest, err := io.ReadAll(c); err != nil || len(rest) != window-1 {
		t.Errorf("read %d bytes after the end: %v", len(rest), err)
	}
}

func TestWriteWaitsForTheSocket(t *testing.T) {
	c, events := newConn()
	data := bytes.Repeat([]byte("abc"), window)
	done := make(chan error)
	go func() {
		_, err := c.Write(data)
		done <- errors.Join(err, c.Close())
	}()
	var got []byte
	for event := <-events; event != any(Closed{}); event = <-events {
		part := event.(Output)
		if got = append(got, part...); len(part) > window || len(events) > 0 {
			t.Fatalf("a part has %d bytes, and %d more events are waiting", len(part), len(events))
		}
		c.Flushed()
	}
	if err := <-done; err != nil || !bytes.Equal(got, data) {
		t.Errorf("received %d of %d bytes: %v", len(got), len(data), err)
	}
}

func TestBlockedCallsReturn(t *testing.T) {
	for want, interrupt := range map[error]func(*Conn) error{
		os.ErrDeadlineExceeded: func(c *Conn) error { return c.SetDeadline(time.Now().Add(time.Millisecond)) },
		net.ErrClosed:          (*Conn).Close,
	} {
		c, events := newConn()
		errs := make(chan error)
		for _, call := range []func([]byte) (int, error){c.Read, c.Write} {
			go func() {
				_, err := call(make([]byte, 1))
				errs <- err
			}()
		}
		<-events
		if err := interrupt(c); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := <-errs; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	}
}

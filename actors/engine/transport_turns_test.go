package engine

import (
	"bytes"
	"testing"
)

// Data written in parts, yielding in between, arrives as one stream.
func TestTransportWritesPartsInTurns(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		parts := [][]byte{[]byte("head"), bytes.Repeat([]byte("0123456789"), 100_000), []byte("tail"), {1}, bytes.Repeat([]byte("x"), 70_000)}
		const times = 20
		written := make(chan error, 1)
		var write func(left int)
		write = func(left int) {
			if left == 0 {
				written <- nil
				return
			}
			further := func() { c.loop.Schedule(func() { write(left - 1) }) }
			n, err := TryWriteParts(c.side, parts)
			switch rest := bytes.Join(parts, nil)[n:]; {
			case err != nil:
				written <- err
			case len(rest) > 0:
				c.side.WriteRest(rest, func(error) { further() })
			case !NextTurn(c.side, further):
				further()
			}
		}
		c.do(func() { write(times) })
		want := bytes.Repeat(bytes.Join(parts, nil), times)
		if got, err := readFull(c.client, len(want)); err != nil || !bytes.Equal(got, want) {
			t.Fatal("what was written came otherwise: ", err)
		}
		if err := <-written; err != nil {
			t.Fatal(err)
		}
	})
}

// A writer that yields resumes only after a request that has already arrived has been read.
func TestNextTurnIsBehindOtherSockets(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		if c.loop.poll == nil || c.client != clientStream(c.tcp) { // during a handshake, the request does not reach the actor yet
			return
		}
		c.do(func() {
			c.send([]byte("request"))
			if !NextTurn(c.side, func() { c.loop.Schedule(func() { c.events <- streamEvent{bytes: []byte("turn")} }) }) {
				t.Error("the loop waits for this socket, and knows of no turns")
			}
		})
		if got := string(c.next(11)); got != "requestturn" {
			t.Error(got)
		}
	})
}

// New input waits for only a few of the turns that are due.
func TestInputOvertakesMostTurns(t *testing.T) {
	transports(t, func(t *testing.T, c *transportTest) {
		if c.loop.poll == nil || c.client != clientStream(c.tcp) {
			return
		}
		const turns = 20
		c.do(func() {
			c.send([]byte("r"))
			for range turns {
				NextTurn(c.side, func() { c.events <- streamEvent{bytes: []byte("t")} })
			}
		})
		if got := c.next(turns + 1); bytes.IndexByte(got, 'r') > turns/4 {
			t.Errorf("the order is %s", got)
		}
	})
}

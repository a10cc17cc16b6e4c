package actors_test

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// A client may half-close its connection after sending its requests, as nc does. It receives all replies, and then the server closes
// the connection. The session stays alive until it times out, as after any lost connection.
func TestClientThatHasHungUpIsAnswered(t *testing.T) {
	for seed := range seeds(20) {
		p := newPipeline(t, pipelineOptions{seed: seed + 1})
		c := p.dial(nil)
		c.ask(messages.OpCreate, createRequest("/a", 0))
		c.ask(messages.OpSetData, setRequest("/a", string(make([]byte, megabyte)), -1))
		for range 5 {
			c.ask(messages.OpGetData, getRequest("/a", true))
			c.ask(messages.OpPing, nil)
		}
		c.ask(messages.OpSync, pathRequest("/a"))
		c.peer.Hangup()
		c.peer.Window = 0
		p.settle()
		if c.peer.Closed() {
			t.Fatalf("seed %d: the connection was closed before its answers were taken", seed)
		}
		c.peer.Open(1 << 40)
		p.settle()
		if got := c.take(); len(got) != 13 || len(c.Waiting) > 0 || !c.peer.Closed() {
			t.Fatalf("seed %d: %d of 13 answers came, waiting are %v, closed %v", seed, len(got), c.Waiting, c.peer.Closed())
		}
		if p.sessions() != 1 {
			t.Fatalf("seed %d: the session has ended with its connection", seed)
		}
		if p.pass(15 * time.Second); p.sessions() != 0 {
			t.Fatalf("seed %d: the session lives on behind its timeout", seed)
		}
	}
}

func TestClientThatHangsUpWithNothingToHear(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	silent, half, idle, ending := p.net.Dial(), p.net.Dial(), p.connect(nil), p.connect(nil)
	half.Send([]byte{0, 0})
	ending.ask(messages.OpCloseSession, nil)
	for _, peer := range []interface{ Hangup() }{silent, half, idle.peer, ending.peer} {
		peer.Hangup()
	}
	p.settle()
	if !silent.Closed() || !half.Closed() || !idle.peer.Closed() || !ending.peer.Closed() {
		t.Error("a connection stays open though its client has left")
	}
	if n := p.rt.Metrics.ConnDropped.Load(); n != 3 {
		t.Errorf("%d connections were dropped, want 3: the fourth has closed its session", n)
	}
	if got := ending.take(); len(got) != 1 || p.sessions() != 1 {
		t.Errorf("closeSession is answered with %v, %d sessions are left of 1", got, p.sessions())
	}
}

// A client that has half-closed its connection may read arbitrarily slowly, but must not stop reading.
func TestClientThatHasHungUpReadsSlowly(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	p.connect(nil).fillLarge()
	read := func() *client {
		c := p.connect(nil)
		c.peer.Window = 0
		c.ask(messages.OpGetData, getRequest("/big", false))
		c.ask(messages.OpCloseSession, nil)
		c.peer.Hangup()
		p.settle()
		return c
	}
	slow, stuck := read(), read()
	for range 8 {
		p.pass(8 * time.Second)
		slow.peer.Open(megabyte / 4)
		p.settle()
	}
	if got := slow.take(); len(got) != 2 {
		t.Errorf("a slow reader gets %d of 2 answers", len(got))
	}
	if !stuck.peer.Closed() {
		t.Error("the connection of a client that reads nothing stays open")
	}
}

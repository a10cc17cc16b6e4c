package actors_test

import (
	"slices"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// What a client sent on a connection that it has left must not happen behind what it has been told on the next one.
func TestTakenOverSessionHearsNothingMoreOfItsOldConnection(t *testing.T) {
	lost := 0
	for seed := range seeds(200) {
		p := newPipeline(t, pipelineOptions{seed: seed + 1})
		old := p.connect(nil)
		old.call(messages.OpCreate, createRequest("/n", 0))
		for range 3 {
			old.ask(messages.OpSetData, setRequest("/n", "old", -1))
		}
		next := p.dial(old)
		for !next.Granted {
			if !p.steps.Step() {
				t.Fatalf("seed %d: no session", seed+1)
			}
			next.take()
		}
		r := next.call(messages.OpSetData, setRequest("/n", "new", -1))
		d := jute.NewDecoder(r.body)
		version := jute.DecodeStat(&d).Version
		p.settle()
		r = next.call(messages.OpGetData, getRequest("/n", false))
		d = jute.NewDecoder(r.body)
		if data := d.Buffer(); string(data) != "new" {
			t.Fatalf("seed %d: after the new connection's write was acknowledged the node holds %q", seed+1, data)
		}
		if version < 4 {
			lost++
		}
		if !old.peer.Closed() {
			t.Fatalf("seed %d: the old connection stayed open", seed+1)
		}
	}
	if lost == 0 {
		t.Error("in no run was the old connection overtaken: the test shows nothing")
	}
}

// The first read on a new connection is final: a write of the old connection is either visible or never takes effect.
func TestFirstReadAfterAReconnectIsFinal(t *testing.T) {
	for seed := range seeds(200) {
		p := newPipeline(t, pipelineOptions{seed: seed + 1})
		old := p.connect(nil)
		old.ask(messages.OpCreate, createRequest("/lock", 0))
		next := p.dial(old)
		next.ask(messages.OpExists, getRequest("/lock", seed%2 == 0))
		p.settle()
		replies := slices.DeleteFunc(next.take(), func(f frameIn) bool { return f.xid == messages.XidWatchEvent })
		later := next.call(messages.OpExists, getRequest("/lock", false))
		if len(replies) != 1 || replies[0].err != later.err {
			t.Fatalf("seed %d: the first read returned %v, and a later one %v", seed+1, replies, later)
		}
	}
}

// A wrong password costs the session's present client its connection, but not the session.
func TestWrongPasswordKicksTheHolder(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	thief := *c
	thief.Password = make([]byte, 16)
	bad := p.dial(&thief)
	p.settle()
	bad.take()
	if !bad.Rejected || !bad.peer.Closed() || !c.peer.Closed() {
		t.Errorf("rejected %v, closed %v, the holder's connection closed %v", bad.Rejected, bad.peer.Closed(), c.peer.Closed())
	}
	p.connect(c)
}

// A client that has stopped reading can't hold its connection when its session has expired.
func TestSilentReaderLosesItsConnection(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	c.peer.Window = 100
	for range 50 {
		c.ask(messages.OpGetChildren, getRequest("/", false))
	}
	p.settle()
	if c.peer.Closed() {
		t.Fatal("closed at once")
	}
	p.pass(40 * time.Second)
	if !c.peer.Closed() || p.rt.Conns.Len() != 0 {
		t.Errorf("closed %v, %d connections", c.peer.Closed(), p.rt.Conns.Len())
	}
	if n := p.rt.Outstanding(); n != 0 {
		t.Errorf("%d requests are outstanding", n)
	}
}

// A watch's events pass the filter of who the client has proved to be, whatever was on its way meanwhile.
func TestWatchKnowsTheLatestIdentities(t *testing.T) {
	for seed := range uint64(20) {
		p := newPipeline(t, pipelineOptions{seed: seed + 1})
		c, other := p.dial(nil), p.connect(nil)
		c.ask(messages.OpExists, getRequest("/secret", true))
		packet := jute.AuthPacket{Scheme: "digest", Auth: []byte("ann:pw")}
		c.ask(messages.OpAuth, packet.Append(nil))
		p.settle()
		c.Waiting = nil // auth is answered before what was asked earlier
		other.call(messages.OpAuth, packet.Append(nil))
		c.peer.Receive()
		create := jute.CreateRequest{Path: "/secret", ACL: []messages.ACL{{
			Perms: messages.PermAll, ID: messages.Identity{Scheme: "auth"},
		}}}
		if r := other.call(messages.OpCreate, create.Append(nil, messages.OpCreate)); r.err != 0 {
			t.Fatal(r)
		}
		c.Granted = true
		if got := c.take(); len(got) != 1 || got[0].event.Type != messages.EventNodeCreated {
			t.Errorf("seed %d: got %v, want the node's creation", seed+1, got)
		}
	}
}

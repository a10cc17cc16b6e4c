package actors_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

const testClientMemory = 256 << 10

func newMemoryPipeline(t *testing.T) (*pipeline, *stage.ClientMemory) {
	t.Helper()
	m := &stage.ClientMemory{Limit: testClientMemory}
	return newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.ClientMemory = m }}), m
}

func longPath(i int) string { return fmt.Sprintf("/%01000d", i) }

// noWatches returns a request with empty lists. A server rejects null ones.
func noWatches(seen messages.Zxid) jute.SetWatches {
	none := []string{}
	return jute.SetWatches{RelativeZxid: seen, Data: none, Exist: none, Child: none, Persistent: none, PersistentRecursive: none}
}

// restoreWatches sends the request of a client that has reconnected and watches missing nodes. It reports whether the connection is open.
func (c *client) restoreWatches(from, to int) bool {
	q := noWatches(max(c.Zxid, 1))
	for i := from; i < to; i++ {
		q.Exist = append(q.Exist, longPath(i))
	}
	c.ask(messages.OpSetWatches, q.Append(nil, messages.OpSetWatches))
	c.p.settle()
	for _, f := range c.take() {
		if f.err != messages.ErrOK {
			c.p.t.Errorf("a client would not notice this error: %v", f)
		}
	}
	return !c.peer.Closed()
}

func TestLeakedWatchesAreRefusedAndNamed(t *testing.T) {
	for name, leak := range map[string]func(path string) (messages.OpCode, []byte){
		"exists":     func(path string) (messages.OpCode, []byte) { return messages.OpExists, getRequest(path, true) },
		"persistent": func(path string) (messages.OpCode, []byte) { return messages.OpAddWatch, watchRequest(path) },
		"recursive": func(path string) (messages.OpCode, []byte) {
			return messages.OpAddWatch, jute.AppendInt(jute.AppendString(nil, path), int32(messages.WatchPersistentRecursive))
		},
		"setWatches": func(path string) (messages.OpCode, []byte) {
			q := noWatches(0)
			q.Persistent = []string{path}
			return messages.OpSetWatches2, q.Append(nil, messages.OpSetWatches2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, m := newMemoryPipeline(t)
			leaker := p.connect(nil)
			n := 0
			for ; leaker.call(leak(longPath(n))).err != messages.ErrBadArguments; n++ {
				if n > 1000 || m.Watches.Bytes.Load() > testClientMemory/2 {
					t.Fatalf("%d watches take %d bytes", n, m.Watches.Bytes.Load())
				}
			}
			if h := m.Watches.Largest.Load(); h == nil || !h.Full || h.Session != leaker.ID || h.Count != int64(n) {
				t.Fatalf("after %d watches the reported client is %+v", n, h)
			}
			if f := leaker.call(messages.OpExists, getRequest(longPath(0), true)); f.err != messages.ErrNoNode {
				t.Errorf("another watch on a watched path: %v", f)
			}
			other := p.connect(nil)
			for i := range 20 {
				if f := other.call(messages.OpExists, getRequest(longPath(-1-i), true)); f.err != messages.ErrNoNode {
					t.Fatalf("watch %d of another client: %v", i, f)
				}
			}
			other.mustCreate(longPath(1))
			if got := leaker.take(); len(got) != 1 || got[0].event.Path != longPath(1) {
				t.Errorf("a watch from before the limit gave %v", got)
			}
			for _, c := range []*client{leaker, other} {
				c.call(messages.OpCloseSession, nil)
			}
			if h := m.Watches.Largest.Load(); h != nil || m.Watches.Bytes.Load() != 0 || m.Sessions.Bytes.Load() != 0 {
				t.Errorf("without clients: %+v, %d and %d bytes", h, m.Watches.Bytes.Load(), m.Sessions.Bytes.Load())
			}
		})
	}
}

func TestRestoredWatchesAreKeptOrTheLargestConnectionIsClosed(t *testing.T) {
	p, m := newMemoryPipeline(t)
	large, small := p.connect(nil), p.connect(nil)
	if !large.restoreWatches(0, 230) || m.Watches.Bytes.Load() < testClientMemory {
		t.Fatalf("watches of %d bytes were not restored above the limit", m.Watches.Bytes.Load())
	}
	for i := range 10 {
		if f := small.call(messages.OpExists, getRequest(longPath(-1-i), true)); f.err != messages.ErrNoNode {
			t.Fatalf("watch %d of a small client: %v", i, f)
		}
	}
	if !small.restoreWatches(1000, 1100) || !large.peer.Closed() {
		t.Fatal("the wrong connection was closed")
	}
	if e := m.Evicted.Load(); e == nil || e.Client.Session != large.ID || e.Client.Count != 230 {
		t.Errorf("the reported connection is %+v", e)
	}
	p.connect(large).mustCreate(longPath(1099)) // the session has survived
	if got := small.take(); len(got) != 1 || got[0].event.Path != longPath(1099) {
		t.Errorf("a restored watch gave %v", got)
	}
	if small.restoreWatches(2000, 2300) || m.Watches.Bytes.Load() != 0 {
		t.Errorf("restored watches take %d bytes", m.Watches.Bytes.Load())
	}
}

func TestRestoredWatchesAboveTheCountCloseTheConnection(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.MaxWatches = 8 }}) // a long path counts four times
	c := p.connect(nil)
	first := c.restoreWatches(0, 2)
	if !first || !c.restoreWatches(0, 3) || c.restoreWatches(3, 4) {
		t.Error("the connection must be closed exactly when it exceeds its limit of two watches by more than half")
	}
}

func TestAcceptedWatchesCanBeRestored(t *testing.T) {
	for limit := 1; limit < 10; limit++ {
		p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.MaxWatches = limit }})
		c, n := p.connect(nil), 0
		for n < 10 && c.call(messages.OpExists, getRequest(longPath(n), true)).err == messages.ErrNoNode {
			n++
		}
		if n != limit/4 || !p.connect(c).restoreWatches(0, n) {
			t.Errorf("with a limit of %d, %d watches were accepted, or could not be restored", limit, n)
		}
	}
}

// restorePart sends one request of a restore as the Java client does, which takes the zxid of each reply as the last that it has seen.
// It uses an ordinary xid.
func (c *client) restorePart(seen messages.Zxid, from, to int) {
	q := noWatches(seen)
	for i := from; i < to; i++ {
		q.Exist = append(q.Exist, longPath(i))
	}
	c.peer.Send(jutetest.Request(1, messages.OpSetWatches, q.Append(nil, messages.OpSetWatches)))
	c.p.settle()
	if frame := c.peer.Receive(); len(frame) > 0 {
		d := jute.NewDecoder(frame[4:])
		c.Zxid = jute.DecodeReplyHeader(&d).Zxid
	}
}

// The next restore reports only the changes after the client's zxid, also for the watches that the closed connection has not restored.
func TestClosingAConnectionDuringItsRestoreSkipsNoChange(t *testing.T) {
	for name, parts := range map[string][]int{"first part": {60}, "second part": {10, 128}, "third part": {1, 70, 128}} {
		t.Run(name, func(t *testing.T) {
			p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.MaxWatches = 100 * len(parts) }})
			c := p.connect(nil)
			c.mustCreate("/seen")
			seen := c.Zxid
			p.connect(nil).mustCreate("/changed")
			c = p.connect(c)
			for i, n := range parts {
				c.restorePart(seen, 1000*i, 1000*i+n)
				if c.peer.Closed() != (i == len(parts)-1) {
					t.Fatalf("closed after part %d: %t", i+1, c.peer.Closed())
				}
			}
			if c.Zxid != seen {
				t.Errorf("the client has advanced from %v to %v", seen, c.Zxid)
			}
		})
	}
}

func TestConnectionIsNotClosedForAnotherAfterItsFirstPart(t *testing.T) {
	p, _ := newMemoryPipeline(t)
	first := p.connect(nil)
	first.mustCreate("/seen")
	seen := first.Zxid
	first = p.connect(first)
	first.restorePart(seen, 0, 60)
	for i := 1; i < 10; i++ {
		c := p.connect(nil)
		c.restoreWatches(1000*i, 1000*i+50)
	}
	if first.peer.Closed() {
		t.Error("the connection was closed, although the reply to its first part has advanced the client")
	}
}

// Clients take the zxid of any reply as the last that they have seen, and use it to reject a server that is behind.
func TestLargeRestoreOfWatchesDoesNotLowerTheZxid(t *testing.T) {
	p, _ := newMemoryPipeline(t)
	c := p.connect(nil)
	c.mustCreate("/a")
	part := noWatches(c.Zxid)
	for i := range 128 {
		part.Exist = append(part.Exist, longPath(i))
	}
	c.mustCreate("/b")
	newest := c.Zxid
	if f := c.call(messages.OpSetWatches, part.Append(nil, messages.OpSetWatches)); f.zxid != newest {
		t.Errorf("got %v at %v, want %v", f, f.zxid, newest)
	}
	c.restorePart(part.RelativeZxid, 0, 128)
	if c.Zxid != newest {
		t.Errorf("the client has returned from %v to %v", newest, c.Zxid)
	}
}

// The connection itself can answer a read, so the final stage may never see it.
func TestRestoreAfterAReadDoesNotLowerTheZxid(t *testing.T) {
	p, _ := newMemoryPipeline(t)
	c := p.connect(nil)
	c.mustCreate("/seen")
	seen := c.Zxid
	p.connect(nil).mustCreate("/changed")
	c = p.connect(c)
	newest := c.call(messages.OpGetData, getRequest("/changed", false)).zxid
	c.restorePart(seen, 0, 128)
	if c.Zxid != newest {
		t.Errorf("the client has returned from %v to %v", newest, c.Zxid)
	}
}

func TestFiredWatchIsRenewedWhileAnotherClientLeaks(t *testing.T) {
	p, _ := newMemoryPipeline(t)
	steady, leaker := p.connect(nil), p.connect(nil)
	watch := func(c *client, i int) messages.ErrCode {
		return c.call(messages.OpExists, getRequest(longPath(i), true)).err
	}
	for i := range 80 {
		if code := watch(steady, i); code != messages.ErrNoNode {
			t.Fatalf("watch %d: %v", i, code)
		}
	}
	for i := 1000; i < 2000; i++ {
		if watch(leaker, i) != messages.ErrNoNode {
			break
		}
	}
	leaker.mustCreate(longPath(0))
	steady.take()
	if renewed, added := watch(steady, 0), watch(steady, 80); renewed != messages.ErrOK || added != messages.ErrBadArguments {
		t.Errorf("the renewed watch: %v; a further one: %v", renewed, added)
	}
}

func TestLeakedSessionsAreRefusedAndNamed(t *testing.T) {
	p, m := newMemoryPipeline(t)
	first := p.connect(nil)
	first.peer.Hangup()
	n := 1
	for ; ; n++ {
		c := p.dial(nil)
		p.settle()
		c.take()
		if !c.Granted {
			if c.Rejected || !c.peer.Closed() {
				t.Fatal("a refusal must close the connection without reporting an expired session")
			}
			break
		}
		c.peer.Hangup()
		if p.settle(); n > 1000 || m.Sessions.Bytes.Load() > testClientMemory/2 {
			t.Fatalf("%d sessions take %d bytes", n, m.Sessions.Bytes.Load())
		}
	}
	if h := m.Sessions.Largest.Load(); h == nil || !h.Full || h.Count != int64(n) || h.Address == "" {
		t.Fatalf("after %d sessions the reported client is %+v", n, h)
	}
	p.connect(first).call(messages.OpCloseSession, nil)
	p.pass(time.Minute)
	if h := m.Sessions.Largest.Load(); h != nil || m.Sessions.Bytes.Load() != 0 {
		t.Errorf("after the sessions have expired: %+v, %d bytes", h, m.Sessions.Bytes.Load())
	}
	p.connect(nil)
}

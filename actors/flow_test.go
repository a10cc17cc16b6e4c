package actors_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const megabyte = 1_000_000

// seeOutput calls f with all output that connections receive from final.
func seeOutput(f func(*messages.Output)) func(string, actor.Actor) actor.Actor {
	return func(name string, inner actor.Actor) actor.Actor {
		if name != "connection" {
			return inner
		}
		return &panicker{Actor: inner, bad: func(msg any) bool {
			if out, ok := msg.(*messages.Output); ok {
				f(out)
			}
			return false
		}}
	}
}

// For a client that requests a lot of data and reads nothing, only a few replies are prepared. The rest wait until it reads, and other
// clients are not delayed.
func TestAnswersWaitForTheirReader(t *testing.T) {
	slowtest.Mark(t)
	const asked = 60
	for name, r := range map[string]struct {
		op   messages.OpCode
		body []byte
		size int
	}{
		"data":      {messages.OpGetData, getRequest("/big", false), megabyte},
		"children":  {messages.OpGetChildren, getRequest("/many", false), 5_000 * 24},
		"multiRead": {messages.OpMultiRead, multiRead(messages.OpGetData, "/big", 2), 2 * megabyte},
		"lists":     {messages.OpMultiRead, multiRead(messages.OpGetChildren, "/many", 5), 5 * 5_000 * 24},
		"counting":  {messages.OpGetAllChildrenNumber, pathRequest("/many"), 4},
	} {
		t.Run(name, func(t *testing.T) {
			replies := 0
			p := newPipeline(t, pipelineOptions{wrap: seeOutput(func(o *messages.Output) { replies += int(o.Replies) })})
			other, c := p.connect(nil), p.connect(nil)
			other.fillLarge()
			c.peer.Window, replies = 0, 0
			for range asked {
				c.ask(r.op, r.body)
			}
			p.settle()
			if replies == 0 || replies > 30 {
				t.Errorf("%d answers were prepared for a client that doesn't read", replies)
			}
			if f := other.call(messages.OpSetData, setRequest("/small", "y", -1)); f.err != 0 {
				t.Errorf("another client's write: %v", f)
			}
			c.peer.Open(1 << 40)
			p.settle()
			got := c.take()
			for _, f := range got {
				if f.err != 0 || len(f.body) < r.size {
					t.Fatalf("%v with %d bytes, want %d", f, len(f.body), r.size)
				}
			}
			if len(got) != asked {
				t.Errorf("%d answers came, want %d", len(got), asked)
			}
		})
	}
}

// fillLarge creates a node with a megabyte of data, a node with many children, and a small node.
func (c *client) fillLarge() {
	c.p.t.Helper()
	c.call(messages.OpCreate, createRequest("/big", 0))
	c.call(messages.OpSetData, setRequest("/big", string(make([]byte, megabyte)), -1))
	c.call(messages.OpCreate, createRequest("/small", 0))
	c.call(messages.OpCreate, createRequest("/many", 0))
	for i := range 5_000 {
		c.ask(messages.OpCreate, createRequest(fmt.Sprintf("/many/child-%014d", i), 0))
	}
	c.p.settle()
	c.take()
}

func pathRequest(path string) []byte { return jute.AppendString(nil, path) }

func multiRead(op messages.OpCode, path string, n int) []byte {
	ops := make([]jute.MultiOp, n)
	for i := range ops {
		ops[i] = jute.MultiOp{Op: op, Record: jute.PathWatch{Path: []byte(path)}}
	}
	return jute.AppendMulti(nil, ops)
}

// However slowly a client reads, its requests take effect in order. A read does not see the client's own later writes, and returns one
// consistent version of the node with the matching stat.
func TestSlowReadersSeeTheirRequestsInOrder(t *testing.T) {
	for seed := range seeds(10) {
		r := rand.New(rand.NewPCG(seed, 1))
		p := newPipeline(t, pipelineOptions{seed: seed + 1})
		clients := []*client{p.connect(nil), p.connect(nil), p.connect(nil)}
		for i, c := range clients {
			c.call(messages.OpCreate, createRequest(fmt.Sprintf("/n%d", i), 0))
			c.peer.Window = 0
		}
		want := make([][]int32, len(clients)) // per client, the version that each read of its own node must see
		version := make([]int32, len(clients))
		for range 200 {
			i := r.IntN(len(clients))
			c := clients[i]
			switch r.IntN(6) {
			case 0, 1:
				version[i]++
				c.ask(messages.OpSetData, setRequest(fmt.Sprintf("/n%d", i), content(version[i], r.IntN(150_000)), -1))
			case 2, 3, 4:
				want[i] = append(want[i], version[i])
				c.ask(messages.OpGetData, getRequest(fmt.Sprintf("/n%d", i), false))
			case 5:
				c.peer.Open(r.IntN(400_000))
			}
			for range r.IntN(50) {
				p.steps.Step()
			}
		}
		for i, c := range clients {
			c.peer.Open(1 << 40)
			p.settle()
			for _, f := range c.take() {
				if f.op != messages.OpGetData {
					continue
				}
				d := jute.NewDecoder(f.body)
				data, stat := d.Buffer(), jute.DecodeStat(&d)
				if stat.Version != want[i][0] || !consistent(data, stat) {
					t.Fatalf("seed %d: client %d reads version %d with %d bytes %.3q, want version %d", seed, i, stat.Version, len(data), data, want[i][0])
				}
				want[i] = want[i][1:]
			}
			if len(want[i]) > 0 || len(c.Waiting) > 0 {
				t.Fatalf("seed %d: client %d waits for %d answers", seed, i, len(c.Waiting))
			}
		}
	}
}

// content returns data from which its version can be recognized.
func content(version int32, size int) string {
	return string(bytes.Repeat([]byte{byte(version)}, size))
}

func consistent(data []byte, stat messages.Stat) bool {
	return int(stat.DataLength) == len(data) && (stat.Version == 0 || len(bytes.Trim(data, string([]byte{byte(stat.Version)}))) == 0)
}

// Pending output shares one budget. When it is exhausted, only the client that holds the most is disconnected.
func TestOutputHasOneBudget(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.OutputBudget = 3 << 20 }})
	writer := p.connect(nil)
	writer.fillLarge()
	greedy, modest := p.connect(nil), p.connect(nil)
	for _, c := range []*client{greedy, modest} {
		c.call(messages.OpAddWatch, watchRequest("/small"))
		c.peer.Window = 0
	}
	greedy.ask(messages.OpGetChildren, getRequest("/many", false))
	for i := 0; !greedy.peer.Closed() && i < 100_000; i++ {
		writer.ask(messages.OpSetData, setRequest("/small", "z", -1))
		if i%100 == 0 {
			p.settle()
		}
	}
	p.settle()
	if !greedy.peer.Closed() || modest.peer.Closed() || writer.peer.Closed() {
		t.Errorf("closed: the greedy client %v, the modest one %v, the one that reads %v",
			greedy.peer.Closed(), modest.peer.Closed(), writer.peer.Closed())
	}
	modest.peer.Open(1 << 40)
	p.settle()
	if events := len(modest.take()); events < 10_000 {
		t.Errorf("the modest client got %d events", events)
	}
}

func watchRequest(path string) []byte {
	return jute.AppendInt(jute.AppendString(nil, path), int32(messages.WatchPersistent))
}

// A connection at its watch limit gets an error, keeps its existing watches, and can set new ones after one has fired.
func TestWatchesOfAConnectionAreLimited(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.MaxWatches = 3 }})
	writer, c := p.connect(nil), p.connect(nil)
	writer.call(messages.OpCreate, createRequest("/n", 0))
	c.call(messages.OpAddWatch, watchRequest("/a"))
	c.call(messages.OpGetData, getRequest("/n", true))
	c.call(messages.OpExists, getRequest("/b", true))
	again := jute.SetWatches{Data: []string{"/n"}}
	for _, r := range []struct {
		op   messages.OpCode
		body []byte
	}{
		{messages.OpAddWatch, watchRequest("/c")}, {messages.OpGetData, getRequest("/n", true)}, {messages.OpExists, getRequest("/c", true)},
		{messages.OpGetChildren, getRequest("/", true)}, {messages.OpSetWatches, again.Append(nil, messages.OpSetWatches)},
	} {
		if f := c.call(r.op, r.body); f.err != messages.ErrBadArguments {
			t.Errorf("%v, want BadArguments", f)
		}
	}
	writer.call(messages.OpSetData, setRequest("/n", "x", -1))
	if got := c.take(); len(got) != 1 || got[0].event.Path != "/n" {
		t.Errorf("a watch set before the limit gave %v", got)
	}
	if f := c.call(messages.OpGetData, getRequest("/n", true)); f.err != 0 {
		t.Errorf("with room for another watch: %v", f)
	}
}

// Clients that wait for the same long list share its memory, so together they do not exhaust the budget.
func TestReadersOfOneListShareTheBudget(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.OutputBudget = 1 << 20 }})
	writer := p.connect(nil)
	writer.mustCreate("/providers")
	for i := range 200 {
		writer.mustCreate(fmt.Sprintf("/providers/%0600d", i))
	}
	readers := make([]*client, 30)
	for i := range readers {
		c := p.connect(nil)
		c.peer.Window, readers[i] = 0, c
		c.ask(messages.OpGetChildren, getRequest("/providers", i%2 == 0))
	}
	p.settle()
	for i, c := range readers {
		c.peer.Open(1 << 40)
		p.settle()
		if got := c.take(); len(got) != 1 || len(got[0].body) != 4+200*604 {
			t.Fatalf("reader %d got %d replies; closed: %v", i, len(got), c.peer.Closed())
		}
	}
}

// A rejected write is answered in the state that it was rejected in, however long the replies before it take.
func TestRejectionOfASlowReaderKeepsItsPlace(t *testing.T) {
	for name, write := range map[string]recordOf{
		"create": {messages.OpCreate, createRequest("/small", 0)},
		"multi": {messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{
			{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/small", Version: 7}},
		})},
	} {
		t.Run(name, func(t *testing.T) {
			const reads = 30
			p := newPipeline(t, pipelineOptions{})
			other, c := p.connect(nil), p.connect(nil)
			other.call(messages.OpCreate, createRequest("/big", 0))
			other.call(messages.OpSetData, setRequest("/big", string(make([]byte, megabyte)), -1))
			created := other.call(messages.OpCreate, createRequest("/small", 0))
			c.peer.Window = 0
			for range reads {
				c.ask(messages.OpGetData, getRequest("/big", false))
			}
			c.ask(messages.OpExists, getRequest("/small", true))
			c.ask(write.op, write.body)
			p.settle()
			other.call(messages.OpDelete, (&jute.PathVersion{Path: "/small", Version: -1}).Append(nil))
			c.peer.Open(1 << 40)
			p.settle()
			got := c.take()[reads:]
			if len(got) != 3 || got[0].err != messages.ErrOK || got[1].zxid != created.zxid || got[2].op != messages.OpNotification {
				t.Errorf("got %v, want the node, the rejection at %v, and the event of the delete", got, created.zxid)
			}
		})
	}
}

package actors_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// clientTimeout is the session timeout of pipeline.connect.
const clientTimeout = 10 * time.Second

// valve stands for a slow stage or disk. While it is shut, it holds all requests except pings before the request processor.
type valve struct {
	actor.Actor
	p       *pipeline
	self    *actor.PID
	shut    bool
	held    []messages.Request
	passing map[*messages.Requests]bool
}

func newValve(t *testing.T, set func(*stage.Options)) (*pipeline, *valve) {
	t.Helper()
	v := &valve{passing: map[*messages.Requests]bool{}}
	v.p = newPipeline(t, pipelineOptions{set: set, wrap: func(name string, inner actor.Actor) actor.Actor {
		if name != stage.NameRequest {
			return inner
		}
		v.Actor = inner
		return v
	}})
	return v.p, v
}

func (v *valve) Receive(ctx actor.Context) {
	v.self = ctx.Self()
	if m, ok := ctx.Message().(*messages.Requests); ok && v.shut && !v.passing[m] {
		m.Items = slices.DeleteFunc(m.Items, func(r messages.Request) bool {
			if r.Op != messages.OpPing {
				v.held = append(v.held, r)
			}
			return r.Op != messages.OpPing
		})
		if len(m.Items) == 0 {
			return
		}
	}
	v.Actor.Receive(ctx)
}

// release passes up to n of the held requests.
func (v *valve) release(n int) {
	n = min(n, len(v.held))
	for _, r := range v.held[:n] {
		m := &messages.Requests{Items: []messages.Request{r}}
		v.passing[m] = true
		v.p.rt.System.Root.Send(v.self, m)
	}
	v.held = v.held[n:]
	v.p.settle()
}

func (v *valve) open() {
	v.shut = false
	v.release(len(v.held))
}

func (c *client) askMany(n int, op messages.OpCode, body []byte) {
	for range n {
		c.ask(op, body)
	}
}

func (c *client) wantAllReplies() {
	c.p.t.Helper()
	c.p.settle()
	for _, f := range c.take() {
		if f.err != messages.ErrOK {
			c.p.t.Fatalf("got %v", f)
		}
	}
	if len(c.Waiting) > 0 {
		c.p.t.Fatalf("%d requests have no reply; closed: %v", len(c.Waiting), c.peer.Closed())
	}
}

func (c *client) createValue(path string, size int) {
	c.p.t.Helper()
	c.mustCreate(path)
	c.call(messages.OpSetData, setRequest(path, strings.Repeat("v", size), -1))
}

func smallLimit(o *stage.Options) { o.Conn.OutstandingLimit = 40 }

func multiOfSets(n int) []byte {
	set := jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/n", Version: -1}}
	return jute.AppendMulti(nil, slices.Repeat([]jute.MultiOp{set}, n))
}

// A client that sends everything at once has only its share in the pipeline. It gets all replies, even after it has closed its direction.
func TestBurstEntersThePipelineInParts(t *testing.T) {
	for name, x := range map[string]struct {
		op         messages.OpCode
		body       []byte
		sent, most int
	}{
		"small writes":     {messages.OpSetData, setRequest("/n", "x", -1), 2000, 40},
		"watches":          {messages.OpGetData, getRequest("/n", true), 2000, 40},
		"writes of 15 KB":  {messages.OpSetData, setRequest("/n", content(1, 15_000), -1), 60, 10},
		"above the budget": {messages.OpSetData, setRequest("/n", content(1, 300_000), -1), 6, 1},
		"short multis":     {messages.OpMulti, multiOfSets(50), 60, 8},
		"long multis":      {messages.OpMulti, multiOfSets(200), 10, 1},
	} {
		for _, halfClose := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, half-close %v", name, halfClose), func(t *testing.T) {
				p, v := newValve(t, smallLimit)
				c := p.connect(nil)
				c.mustCreate("/n")
				v.shut = true
				c.askMany(x.sent, x.op, x.body)
				if halfClose {
					c.peer.Hangup()
				}
				p.settle()
				if n := len(v.held); n == 0 || n > x.most {
					t.Errorf("%d requests are in the pipeline, want 1 to %d", n, x.most)
				}
				v.open()
				c.wantAllReplies()
				if c.peer.Closed() != halfClose {
					t.Errorf("closed: %v", c.peer.Closed())
				}
			})
		}
	}
}

// Whatever throttles a client, its session lasts while it pings. Without pings, it ends within the bound of L9.
func TestThrottledSessionLivesAsLongAsItsClient(t *testing.T) {
	for name, x := range map[string]struct {
		op                   messages.OpCode
		body                 []byte
		sent, passed, window int // passed and window are per second
	}{
		"slow stage":             {messages.OpSetData, setRequest("/n", "x", -1), 6000, 2, megabyte},
		"slow stage, long queue": {messages.OpSetData, setRequest("/n", "x", -1), 12_000, 2, megabyte},
		"stalled stage":          {messages.OpSetData, setRequest("/n", "x", -1), 6000, 0, megabyte},
		"stalled, large writes":  {messages.OpSetData, setRequest("/n", content(1, 100_000), -1), 60, 0, megabyte},
		"slow reader":            {messages.OpGetData, getRequest("/n", false), 300, 1000, 100_000},
		"stalled reader":         {messages.OpGetData, getRequest("/n", false), 300, 1000, 0},
	} {
		for _, alive := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, alive %v", name, alive), func(t *testing.T) {
				p, v := newValve(t, smallLimit)
				c := p.connect(nil)
				c.createValue("/n", 50_000)
				v.shut, c.peer.Window = true, 0
				c.askMany(x.sent, x.op, x.body)
				silent := 0
				for second := range int(4 * clientTimeout.Seconds()) {
					if alive && second%3 == 2 {
						c.ask(messages.OpPing, nil)
					}
					if alive || x.op.IsWrite() { // the kernel of a frozen client accepts small replies
						c.peer.Open(x.window)
					}
					v.release(x.passed)
					p.pass(time.Second)
					silent++
					if len(c.take()) > 0 {
						silent = 0
					}
					if alive && x.window > 0 && silent > 6 {
						t.Fatalf("no reply for two thirds of the timeout, after %d seconds", second)
					}
				}
				if got := p.sessions() == 1; got != alive {
					t.Fatalf("the session exists: %v", got)
				}
				if alive {
					c.peer.Open(1 << 40)
					v.open()
					c.wantAllReplies()
				}
			})
		}
	}
}

// Kazoo sends no ping while it receives replies, so it looks like a frozen client until its backlog ends. That must neither cost it the
// session nor take as long as its share would need.
func TestBacklogOfASilentClientEndsBeforeItsSession(t *testing.T) {
	for name, x := range map[string]struct{ perSecond, seconds int }{"slow disk": {1 << 30, 20}, "slow stage": {200, 75}} {
		t.Run(name, func(t *testing.T) {
			p, v := newValve(t, smallLimit)
			c := p.connect(nil)
			c.mustCreate("/n")
			v.shut = true
			c.askMany(10_000, messages.OpSetData, setRequest("/n", "x", -1))
			for range x.seconds {
				v.release(x.perSecond)
				p.pass(time.Second)
			}
			c.wantAllReplies()
			p.pass(2 * clientTimeout)
			if p.sessions() != 0 {
				t.Error("the session has outlived its backlog")
			}
		})
	}
}

func TestSilentClientKeepsItsSessionWhileWritesWaitForReplies(t *testing.T) {
	p, v := newValve(t, nil)
	c := p.connect(nil)
	c.mustCreate("/n")
	c.mustCreate("/n/" + strings.Repeat("c", 400_000))
	v.shut = true
	for range 120 {
		c.ask(messages.OpGetChildren, getRequest("/n", false))
		c.ask(messages.OpSetData, setRequest("/n", "x", -1))
	}
	for p.settle(); len(v.held) > 0; p.pass(time.Second) {
		v.release(len(v.held))
	}
	c.wantAllReplies()
}

func TestStalledClientLeavesTheBudgetOfLargeRequestsToOthers(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.LargeRequest, o.Conn.LargeRequests = 50_000, 2_100_000 }})
	stalled, other := p.connect(nil), p.connect(nil)
	stalled.createValue("/n", 500_000)
	stalled.peer.Window = 0
	stalled.askMany(40, messages.OpGetData, getRequest("/n", false))
	p.settle()
	stalled.askMany(20, messages.OpSetData, setRequest("/n", content(1, 100_000), -1))
	p.pass(5 * time.Second)
	other.ask(messages.OpSetData, setRequest("/n", content(1, 500_000), -1))
	other.wantAllReplies()
}

func TestListingsThatOutgrowTheirPredictionAreBounded(t *testing.T) {
	p, v := newValve(t, nil)
	c := p.connect(nil)
	c.mustCreate("/n")
	v.shut, c.peer.Window = true, 0
	c.ask(messages.OpCreate, createRequest("/n/"+strings.Repeat("c", 900_000), 0))
	c.askMany(400, messages.OpGetChildren, getRequest("/n", false))
	c.ask(messages.OpSetData, setRequest("/n", "x", -1))
	p.settle()
	v.open()
	if got := p.rt.Metrics.PacketsSent.Load(); got > 350 {
		t.Errorf("the write has forced %d replies of 900 KB", got)
	}
}

// Clients that keep reading get all replies, however small the budget is. Their writes wait meanwhile.
func TestReadingClientsAreNotClosed(t *testing.T) {
	for name, read := range map[string]recordOf{
		"values":    {messages.OpGetData, getRequest("/n", false)},
		"watches":   {messages.OpGetData, getRequest("/n", true)},
		"lists":     {messages.OpGetChildren, getRequest("/n", false)},
		"multiRead": {messages.OpMultiRead, multiRead(messages.OpGetData, "/n", 1)},
	} {
		for _, budget := range []int64{1 << 20, 64 << 20} {
			t.Run(fmt.Sprintf("%s, budget %d", name, budget), func(t *testing.T) {
				p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.OutputBudget = budget }})
				readers := []*client{p.connect(nil), p.connect(nil), p.connect(nil)}
				readers[0].createValue("/n", 12_000)
				readers[0].mustCreate("/n/" + strings.Repeat("c", 12_000))
				readers[0].mustCreate("/up")
				for i, c := range readers {
					c.peer.Window = 0
					c.askMany(i, messages.OpSetData, setRequest("/up", "", -1))
					c.askMany(450, read.op, read.body)
					c.ask(messages.OpCreate, createRequest(fmt.Sprint("/up/", i), 0))
				}
				p.settle()
				if f := p.connect(nil).call(messages.OpGetChildren, getRequest("/up", false)); len(f.body) != 4 {
					t.Error("a write has forced megabytes of replies to be encoded")
				}
				for range 30 {
					for _, c := range readers {
						c.peer.Open(200_000)
					}
					p.pass(time.Second / 2)
				}
				for _, c := range readers {
					c.wantAllReplies()
				}
			})
		}
	}
}

// Small reads do not separate the writes around them into different commits.
func TestSmallReadsDoNotDelayWrites(t *testing.T) {
	for _, read := range []recordOf{
		{messages.OpGetData, getRequest("/n", false)}, {messages.OpExists, getRequest("/n", true)},
		{messages.OpGetChildren2, getRequest("/", false)}, {messages.OpGetACL, pathRequest("/n")}, {messages.OpSync, pathRequest("/n")},
		{messages.OpMultiRead, multiRead(messages.OpGetData, "/n", 3)},
		{messages.OpListRecursive, jute.AppendInt(pathRequest("/"), 100)},
		{messages.OpFilteredListWithStats, append(pathRequest("/"), 0, 0, 1, 1)},
		{messages.OpChildrenPage, (&jute.ChildrenPageRequest{Path: "/"}).Append(nil)},
		{messages.OpWalk, (&jute.WalkRequest{Path: "/"}).Append(nil)},
	} {
		p, v := newValve(t, func(o *stage.Options) { o.SetKeeper(stage.NewKeeper(true)) })
		c := p.connect(nil)
		c.mustCreate("/n")
		v.shut = true
		for range 200 {
			c.ask(messages.OpSetData, setRequest("/n", "x", -1))
			c.ask(read.op, read.body)
		}
		p.settle()
		if len(v.held) != 400 {
			t.Errorf("%v: %d of 400 requests are in the pipeline", read.op, len(v.held))
		}
	}
}

func TestClientsThatStopReadingAreClosedWithAWarning(t *testing.T) {
	p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.OutputBudget = 1 << 20 }})
	var log bytes.Buffer
	p.rt.Log = zerolog.New(&log).Level(zerolog.WarnLevel)
	clients := []*client{p.connect(nil), p.connect(nil), p.connect(nil)}
	clients[0].createValue("/n", 12_000)
	for _, c := range clients {
		c.peer.Window = 0
		c.askMany(200, messages.OpGetData, getRequest("/n", false))
	}
	p.settle()
	p.pass(7 * time.Second)
	if !slices.ContainsFunc(clients, func(c *client) bool { return c.peer.Closed() }) || !strings.Contains(log.String(), "maxUnreadBytes") {
		t.Errorf("no client was closed, or no warning names the limit: %s", &log)
	}
}

// Final only refers to large values, so they need no bound even if they have outgrown their prediction.
func TestValuesThatOutgrowTheirPredictionAreServed(t *testing.T) {
	p, v := newValve(t, nil)
	c := p.connect(nil)
	c.mustCreate("/n")
	v.shut, c.peer.Window = true, 0
	c.ask(messages.OpSetData, setRequest("/n", strings.Repeat("v", 1_000_000), -1))
	c.askMany(300, messages.OpGetData, getRequest("/n", false))
	c.ask(messages.OpSync, pathRequest("/n"))
	c.ask(messages.OpGetChildren, getRequest("/n", false))
	c.ask(messages.OpSetData, setRequest("/n", "x", -1))
	p.settle()
	before := p.rt.Metrics.PacketsSent.Load()
	v.open()
	if got := p.rt.Metrics.PacketsSent.Load() - before; got != 304 {
		t.Errorf("%d of 304 requests were answered", got)
	}
}

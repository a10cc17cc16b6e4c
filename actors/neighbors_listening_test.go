package actors_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

func TestFewLargeRequestsKeepPingsReadableWhileQueuesAreFull(t *testing.T) {
	p, v := newValve(t, func(o *stage.Options) { o.Conn.OutstandingLimit, o.Conn.RequestBudget = 40, 2<<20 })
	flood, c := p.connect(nil), p.connect(nil)
	c.mustCreate("/n")
	v.shut = true
	flood.askMany(15_000, messages.OpSetData, setRequest("/n", "x", -1))
	p.pass(clientTimeout / 2)
	c.askMany(4, messages.OpSetData, setRequest("/n", content(1, 600_000), -1))
	p.pass(clientTimeout / 3)
	c.ask(messages.OpPing, nil)
	p.settle()
	if len(c.take()) != 1 {
		t.Error("the ping has no reply")
	}
	v.open()
	c.wantAllReplies()
}

func TestSessionLivesWhileFlowControlAndALimitHoldRequests(t *testing.T) {
	p, v := newValve(t, smallLimit)
	c := p.connect(nil)
	c.mustCreate("/n")
	connection.SetLimiter(p.rt, func(_ []messages.Identity, _ messages.OpCode, body []byte, _ func(bool)) *connection.Delay {
		if jute.PeekPath(body) != "/blocked" {
			return nil
		}
		return &connection.Delay{Blocked: true, Cancel: func() bool { return true }}
	})
	v.shut = true
	c.askMany(3000, messages.OpSetData, setRequest("/n", "x", -1))
	c.ask(messages.OpSetData, setRequest("/blocked", "x", -1))
	for range 20 {
		c.ask(messages.OpPing, nil)
		for range 3 {
			v.release(40)
			p.pass(time.Second)
		}
	}
	if p.sessions() != 1 {
		t.Error("the session has expired")
	}
}

// Troupe's client gives up its locks if a probe takes a third of the session timeout.
func TestProbesOfALeaseOvertakeHeldRequestsOneAtATime(t *testing.T) {
	const firstProbe = -1 << 16
	p, v := newValve(t, smallLimit)
	peer := p.net.Dial()
	send := func(xid int32, op messages.OpCode, body []byte) {
		peer.Send(jutetest.Request(xid, op, body))
	}
	probes := func() int {
		p.settle()
		return len(slices.DeleteFunc(slices.Clone(v.held), func(r messages.Request) bool { return r.Op != messages.OpSync }))
	}
	peer.Send(jutetest.Frame(jute.ConnectRequest{Timeout: 10_000, HasReadOnly: true}.AppendWantingReasons(nil)))
	send(firstProbe, messages.OpSync, pathRequest("/"))
	p.settle()
	v.shut = true
	for xid := range int32(20_000) {
		send(1+xid, messages.OpSetData, setRequest("/", "x", -1))
	}
	for i := range int32(3) {
		send(firstProbe-1-i, messages.OpSync, pathRequest("/"))
		if n := probes(); n != 1 || len(v.held) > 8*40+1 {
			t.Fatalf("after probe %d, the pipeline has %d probes among %d requests", i, n, len(v.held))
		}
		if i == 0 {
			v.release(len(v.held))
		}
	}
}

func TestListeningEndsForAClientThatOnlySendsPings(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	c := p.connect(nil)
	c.peer.Window = 0
	ping := jutetest.Ping()
	c.peer.Send(bytes.Repeat(ping, 300_000))
	for range 8 {
		p.pass(time.Second)
	}
	if got := p.rt.Metrics.PacketsReceived.Load(); got > 150_000 {
		t.Errorf("the server has answered %d pings, although the client reads no reply", got)
	}
}

// Kazoo reads no reply while a send is blocked, so the server must take its requests without a pause, as far as their budget allows.
func TestRequestsAreReadWhileRepliesAreNot(t *testing.T) {
	const size, budget = 100_000, 4 << 20
	for writes, warnings := range map[int]int{35: 0, 100: 1} {
		p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.Conn.RequestBudget = budget }})
		var log bytes.Buffer
		p.rt.Log = zerolog.New(&log).Level(zerolog.WarnLevel)
		c := p.connect(nil)
		other := p.connect(nil)
		c.createValue("/n", size)
		c.peer.Window = 0
		c.askMany(100, messages.OpGetData, getRequest("/n", false))
		p.settle()
		before := p.rt.Metrics.BytesReceived.Load()
		for range writes {
			c.ask(messages.OpSetData, setRequest("/n", content(1, size), -1))
			p.settle()
		}
		if got := p.rt.Metrics.BytesReceived.Load() - before; got < min(int64(writes*size), budget-size) || got > budget+4*size {
			t.Errorf("the server has read %d bytes of %d writes", got, writes)
		}
		other.askMany(20, messages.OpSetData, setRequest("/n", content(1, size), -1))
		other.wantAllReplies()

		// A second copy gets at least half of the budget.
		other.peer.Window = 0
		other.askMany(100, messages.OpGetData, getRequest("/n", false))
		p.settle()
		before = p.rt.Metrics.BytesReceived.Load()
		for range 18 {
			other.ask(messages.OpSetData, setRequest("/n", content(1, size), -1))
			p.settle()
		}
		if got := p.rt.Metrics.BytesReceived.Load() - before; got < 18*size {
			t.Errorf("beside %d unread writes, the server has read only %d bytes of another client", writes, got)
		}
		other.peer.Open(1 << 40)
		other.wantAllReplies()
		if log.Len() > 0 {
			t.Errorf("a client that has only just stopped reading is reported: %s", &log)
		}
		p.pass(2 * time.Second)
		c.peer.Open(1 << 40)
		c.wantAllReplies()
		if strings.Count(log.String(), "request queue full") != warnings {
			t.Errorf("%d writes: want %d warnings in %s", writes, warnings, &log)
		}
	}
}

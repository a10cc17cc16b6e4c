package actors_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// allocatedBytes returns the number of bytes that were produced for an output, excluding referenced data.
func allocatedBytes(o *messages.Output) int {
	n := len(o.Frames)
	for _, p := range o.Pieces {
		if p.Own {
			n += len(p.Data)
		}
	}
	return n
}

// For any mix of valid requests, and whether or not clients read the replies, no actor panics, the server holds little memory for the
// clients, another client is still served, and the state can be recovered from disk.
func TestNoMixtureOfRequestsHurtsOthers(t *testing.T) {
	slowtest.Mark(t)
	const (
		clients  = 4
		requests = 1500
		longest  = 200_000
		// Another client has to wait for at most this much output: one window and one additional reply per busy client, plus the replies
		// that precede their writes.
		between = clients * 5 << 20
	)
	for seed := range seeds(6) {
		r := rand.New(rand.NewPCG(seed, 2))
		work := 0
		p := newPipeline(t, pipelineOptions{
			seed: seed + 1,
			wrap: seeOutput(func(o *messages.Output) { work += allocatedBytes(o) }),
			set: func(o *stage.Options) {
				o.Conn.MaxFrame = longest + 8
				o.SetKeeper(stage.NewKeeper(seed%2 == 0))
			},
		})
		source, probe := actortest.NewRequests(seed, longest).WithKeeper(), p.connect(nil)
		crowd := make([]*client, clients)
		for i := range requests {
			c := crowd[i%clients]
			if c == nil || c.peer.Closed() {
				c = p.connect(nil)
				c.peer.Window = 0
				crowd[i%clients] = c
			}
			op, body := source.Next()
			frame := jutetest.Request(int32(i), op, body)
			for range 1 + r.IntN(40)/39*200 { // occasionally a client repeats the same request many times
				c.peer.Send(frame)
			}
			if r.IntN(3) == 0 {
				c.peer.Open(r.IntN(300_000))
				c.peer.Receive()
			}
			for range r.IntN(30) {
				p.steps.Step()
			}
			if i%50 == 0 {
				work = 0
				if f := probe.call(messages.OpExists, getRequest("/", false)); f.err != 0 || work > between {
					t.Fatalf("seed %d, request %d: another client got %v after %d bytes for others, want at most %d", seed, i, f, work, between)
				}
				wantLittleKept(t, p)
			}
		}
		if p.rt.Panics() > 0 || p.view.Load().Generation != 1 {
			t.Fatalf("seed %d: %d panics, generation %d", seed, p.rt.Panics(), p.view.Load().Generation)
		}
		for _, c := range crowd {
			c.peer.Hangup()
		}
		p.pass(time.Minute)
		wantRestart(t, p)
	}
}

// wantLittleKept checks that the output held for clients that are not reading stays within the budget.
func wantLittleKept(t *testing.T, p *pipeline) {
	t.Helper()
	kept := int64(0)
	for _, e := range p.rt.Conns.All() {
		kept += e.Stats.Unwritten.Load()
	}
	if limit := p.options.Conn.OutputBudget; kept > limit {
		t.Fatalf("%d bytes of output wait, want at most %d", kept, limit)
	}
}

// wantRestart checks that the server has the same tree after a restart.
func wantRestart(t *testing.T, p *pipeline) {
	t.Helper()
	before := p.digest()
	p.stop()
	if err := p.store.Close(); err != nil {
		t.Fatal(err)
	}
	if after := newPipeline(t, pipelineOptions{disk: p.disk}).digest(); after != before {
		t.Fatalf("the tree has the digest %x after a restart, want %x", after, before)
	}
}

func (p *pipeline) digest() (d uint64) {
	p.view.Load().Tree.Read(func(t *tree.Tree) { d = t.Digest() })
	return d
}

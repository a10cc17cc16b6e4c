package actors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// stepsRun mixes long reads, large writes and small requests in a seeded order. Each client checks the order of its replies.
type stepsRun struct {
	*pipeline
	rand    *rand.Rand
	clients []*client
	reads   map[sentRequest]string
	results map[string]string // by read and zxid
}

type sentRequest struct {
	by  *client
	xid int32
}

var stepsParents = []string{"/a", "/b", "/c"}

func TestLongReadsAndLargeWritesTogether(t *testing.T) {
	slowtest.Mark(t)
	for seed := range seeds(150) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := newStepsRun(t, seed+1)
			view := r.view.Load()
			for range 300 {
				r.send()
				for range r.rand.IntN(3*int(seed) + 2) {
					r.steps.Step()
				}
				r.compareResults()
			}
			r.settle()
			r.compareResults()
			if slices.ContainsFunc(r.clients, func(c *client) bool { return len(c.Waiting) > 0 }) || r.view.Load() != view {
				t.Fatal("a request has no reply, or the pipeline was restarted")
			}
		})
	}
}

func newStepsRun(t *testing.T, seed uint64) *stepsRun {
	r := &stepsRun{rand: rand.New(rand.NewPCG(seed, 1)), reads: map[sentRequest]string{}, results: map[string]string{}}
	r.pipeline = newPipeline(t, pipelineOptions{seed: seed, set: func(o *stage.Options) {
		o.StepSize = 2
		o.SetKeeper(stage.NewKeeper(true))
	}})
	for range 14 {
		r.clients = append(r.clients, r.connect(nil))
	}
	r.clients[0].call(messages.OpCreate, createRequest("/calm", 0)) // the form of an error in a multiRead depends on the client
	for _, parent := range stepsParents {
		r.clients[0].call(messages.OpCreate, createRequest(parent, 0))
		r.clients[0].call(messages.OpMulti, jute.AppendMulti(nil, createsBelow(parent+"/child-with-a-long-name-", 130, 0)))
	}
	return r
}

func (r *stepsRun) send() {
	i := r.rand.IntN(len(r.clients))
	c, path := r.clients[i], stepsParents[r.rand.IntN(len(stepsParents))]
	switch kind := r.rand.IntN(24); {
	case kind < 2:
		c.ask(messages.OpMulti, jute.AppendMulti(nil, createsBelow(path+"/s", 5, stage.FlagEphemeralSequential)))
	case kind < 4:
		c.ask(messages.OpSetData, setRequest(path, "x", []int32{-1, 999}[kind%2]))
	case kind == 4:
		c.ask(messages.OpSync, jute.AppendString(nil, path))
	case kind == 5:
		c.ask(messages.OpPing, nil)
	case kind == 6 && len(r.clients) > 10:
		if r.clients = slices.Delete(r.clients, i, i+1); i%2 == 0 {
			c.ask(messages.OpCloseSession, nil)
		} else {
			c.peer.Hangup()
		}
	default:
		reads := readsOf(path)
		read := reads[r.rand.IntN(len(reads))]
		r.reads[sentRequest{c, c.ask(read.op, read.body)}] = fmt.Sprintf("%v %q", read.op, read.body)
	}
}

// compareResults checks that equal reads with the same zxid have the same result.
func (r *stepsRun) compareResults() {
	for _, c := range r.clients {
		for _, f := range c.take() {
			read, isRead := r.reads[sentRequest{c, f.xid}]
			key, result := fmt.Sprint(read, " at ", f.zxid), fmt.Sprint(f.err, string(f.body))
			if earlier, seen := r.results[key]; isRead && seen && earlier != result {
				r.t.Fatalf("%s has two results", key)
			}
			r.results[key] = result
		}
	}
}

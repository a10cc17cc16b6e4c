package actors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

func filtered(s custom.Spec, ops []messages.OpCode, paths ...string) custom.Spec {
	s.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Ops: ops, Paths: paths} }
	return s
}

// holder is a stage that holds all items until `release` is called.
type holder struct {
	env  *custom.Env
	held []custom.Item
}

func (h *holder) spec(place custom.Place) custom.Spec {
	return handling("holder", place, custom.Refuse, func(env *custom.Env, batch []custom.Item) []custom.Item {
		h.env, h.held = env, append(h.held, batch...)
		return nil
	})
}

func (h *holder) release() {
	h.env.Run(func() []custom.Item {
		held := h.held
		h.held = nil
		return held
	})
}

func TestReadsAreDirectUnlessAStageNeedsThem(t *testing.T) {
	for _, place := range allPlaces {
		seesReads := place == custom.BeforeRequest || place == custom.BeforeReply
		for name, c := range map[string]struct {
			filter custom.Filter
			needed bool
		}{
			"no filter":  {custom.Filter{}, seesReads},
			"writes":     {custom.Filter{Ops: custom.WriteOps()}, false},
			"other path": {custom.Filter{Paths: []string{"/b"}}, false},
			"this read":  {custom.Filter{Ops: []messages.OpCode{messages.OpGetData}, Paths: []string{"/a"}}, seesReads},
		} {
			seen, delivered := false, false
			s := handling("s", place, custom.Refuse, func(_ *custom.Env, batch []custom.Item) []custom.Item {
				seen = seen || batch[0].Op() == messages.OpGetData
				return batch
			})
			p := newPipeline(t, pipelineOptions{
				set: running(t, filtered(s, c.filter.Ops, c.filter.Paths...)),
				wrap: func(_ string, inner actor.Actor) actor.Actor {
					return &panicker{Actor: inner, bad: func(msg any) bool {
						if m, ok := msg.(*messages.Deliveries); ok && m.Items[0].Request.Op == messages.OpGetData {
							delivered = true
						}
						return false
					}}
				},
			})
			client := p.connect(nil)
			client.call(messages.OpCreate, createRequest("/a", 0))
			client.call(messages.OpGetData, getRequest("/a", false))
			if seen != c.needed || delivered != c.needed {
				t.Errorf("%v, %s: the stage received the read: %v; it took the pipeline: %v; want %v", place, name, seen, delivered, c.needed)
			}
			p.stop()
		}
	}
}

func TestItemsOutsideTheFilterWaitOnlyForTheirSession(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeReply} {
		h := &holder{}
		p := newPipeline(t, pipelineOptions{set: running(t, filtered(h.spec(place), nil, "/held"))})
		slow, other := p.connect(nil), p.connect(nil)
		slow.ask(messages.OpCreate, createRequest("/held", 0))
		p.settle()
		slow.ask(messages.OpGetData, getRequest("/free", false))
		slow.ask(messages.OpCreate, createRequest("/free", 0))
		p.settle()
		other.call(messages.OpCreate, createRequest("/other", 0))
		if got := slow.take(); len(got) > 0 || len(h.held) != 1 {
			t.Fatalf("%v: the stage holds %d items, and the session has received %v; want 1 item and no reply", place, len(h.held), got)
		}
		item := h.held[0]
		h.release()
		p.settle()
		if got, want := fmt.Sprint(slow.take()), "[create: 0 getData: -101 create: 0]"; got != want {
			t.Errorf("%v: replies %s, want %s", place, got, want)
		}
		other.call(messages.OpSetData, setRequest("/other", "x", -1))
		if r := item.Request(); r.Op != messages.OpCreate || r.Session != slow.ID {
			t.Errorf("%v: the request of a retained item was reused: %+v", place, r)
		}
		p.stop()
	}
}

func TestFailurePolicyAppliesOnlyInsideTheFilter(t *testing.T) {
	for _, place := range append(slices.Clone(places), custom.BeforeReply) {
		s := handling("s", place, custom.Refuse, func(*custom.Env, []custom.Item) []custom.Item { panic("always") })
		p := newPipeline(t, pipelineOptions{set: running(t, filtered(s, nil, "/rule"))})
		other := p.connect(nil)
		for range 2 { // the first request fails the stage, and the second arrives while it is down
			c := p.connect(nil)
			c.ask(messages.OpCreate, createRequest("/rule", stage.FlagEphemeral))
			p.settle()
			if got := c.take(); len(got) == 0 && !c.peer.Closed() || len(got) > 0 && got[0].err != messages.ErrSystemError {
				t.Errorf("%v: a write inside the filter got %v", place, got)
			}
			if got := other.call(messages.OpCreate, createRequest("/other", stage.FlagSequential)); got.err != messages.ErrOK {
				t.Errorf("%v: a write outside the filter got %v", place, got)
			}
		}
		p.stop()
	}
}

// delayedOutput imitates a wrapper that falls behind: from the first watch event on, it leaves all output unprocessed.
type delayedOutput struct {
	actor.Actor
	self    *actor.PID
	delayed []any
	resumed bool
}

func (d *delayedOutput) Receive(ctx actor.Context) {
	if m, ok := ctx.Message().(*messages.Output); ok && !d.resumed && (m.Replies == 0 || len(d.delayed) > 0) {
		d.self, d.delayed = ctx.Self(), append(d.delayed, m)
		return
	}
	d.Actor.Receive(ctx)
}

func TestReadDoesNotOvertakeAnEventInAReplyStage(t *testing.T) {
	h, wrapper := &holder{}, &delayedOutput{}
	p := newPipeline(t, pipelineOptions{
		set: running(t, filtered(h.spec(custom.BeforeReply), nil, "/held")),
		wrap: func(name string, inner actor.Actor) actor.Actor {
			if name != "stage-holder" {
				return inner
			}
			wrapper.Actor = inner
			return wrapper
		},
	})
	reader, writer := p.connect(nil), p.connect(nil)
	writer.call(messages.OpCreate, createRequest("/a", 0))
	reader.call(messages.OpGetData, getRequest("/a", true))
	reader.ask(messages.OpCreate, createRequest("/held", 0))
	p.settle()
	writer.call(messages.OpSetData, setRequest("/a", "new", -1))
	h.release()
	p.settle()
	reader.ask(messages.OpGetData, getRequest("/a", false))
	p.settle()
	wrapper.resumed = true
	for _, m := range wrapper.delayed {
		p.rt.System.Root.Send(wrapper.self, m)
	}
	p.settle()
	if got, want := fmt.Sprint(reader.take()), "[create: 0 event 3 /a getData: 0]"; got != want {
		t.Errorf("the client received %s, want %s", got, want)
	}
	p.stop()
}

type skipper struct {
	custom.Stage
	position *messages.Zxid
}

func (s skipper) Skip(to messages.Zxid) { *s.position = to }

func TestPositionAdvancesOverSkippedTransactions(t *testing.T) {
	h := &holder{}
	var position messages.Zxid
	s := filtered(h.spec(custom.AfterCommit), nil, "/held")
	build := s.New
	s.New = func(env *custom.Env) (custom.Stage, error) {
		inner, err := build(env)
		return skipper{inner, &position}, err
	}
	p := newPipeline(t, pipelineOptions{set: running(t, s)})
	c := p.connect(nil)
	held := c.call(messages.OpCreate, createRequest("/held", 0)).zxid
	last := c.call(messages.OpCreate, createRequest("/other", 0)).zxid
	p.pass(3 * time.Second)
	if len(h.held) != 1 || position >= held {
		t.Fatalf("the stage holds %d items from %v on, and its position is %v", len(h.held), held, position)
	}
	h.release()
	p.settle()
	p.pass(3 * time.Second)
	if position != last {
		t.Errorf("the position is %v, want %v", position, last)
	}
	p.stop()
}

// The guarantees of TestRandomRuns also hold when only some items pass stages that hold them and fail at random.
func TestRandomRunsWithFilters(t *testing.T) {
	for seed := uint64(1); seed <= seeds(60) && !t.Failed(); seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		var stages []custom.Spec
		for n, place := range append(slices.Clone(allPlaces), allPlaces...) {
			s := custom.Spec{
				ID: fmt.Sprintf("s%d", n), Place: place, Policy: custom.PassOn,
				New: func(env *custom.Env) (custom.Stage, error) {
					return &keeper{env: env, rand: rand.New(rand.NewPCG(seed, uint64(n))), rejects: slices.Contains(places, place)}, nil
				},
			}
			ops := [][]messages.OpCode{nil, custom.WriteOps(), {messages.OpSetData}, {messages.OpGetData}}[random.IntN(4)]
			stages = append(stages, filtered(s, ops, []string{"/p0", "/p1", "/p2/c0"}[random.IntN(3)]))
		}
		simulate(t, seed, running(t, stages...))
	}
}

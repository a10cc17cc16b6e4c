package actors_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var poison actortest.Poison

// poisonedMulti changes prep's overlay before it panics.
func poisonedMulti(path string) []byte {
	return jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path, ACL: actortest.OpenACL(), Flags: stage.FlagEphemeral}},
		{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/counter", Version: -1}},
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path + "-2", ACL: poison.ACL("write")}},
	})
}

// mixWithPoison lets three clients send bursts of writes, of which sendPoison sends about a quarter. The others increment the version of
// one node, so each depends on the writes before it. Exactly the poisoned requests must fail, and no client may be disconnected.
func (p *pipeline) mixWithPoison(seed uint64, sendPoison func(c *client, path string)) (poisoned int64) {
	p.t.Helper()
	r := rand.New(rand.NewPCG(seed, 0))
	clients := []*client{p.connect(nil), p.connect(nil), p.connect(nil)}
	clients[0].call(messages.OpCreate, createRequest("/counter", 0))
	want, sets := map[*client][]messages.ErrCode{}, int32(0)
	for i := range 120 {
		c, code := clients[r.IntN(len(clients))], messages.ErrOK
		if r.IntN(4) == 0 {
			sendPoison(c, fmt.Sprintf("/poison%d", i))
			code = messages.ErrSystemError
			poisoned++
		} else {
			c.ask(messages.OpSetData, setRequest("/counter", "x", -1))
			sets++
		}
		want[c] = append(want[c], code)
		for range r.IntN(3) * r.IntN(4) {
			p.steps.Step()
		}
	}
	p.pass(time.Second)
	for i, c := range clients {
		var got []messages.ErrCode
		for _, f := range c.take() {
			got = append(got, f.err)
		}
		if !slices.Equal(got, want[c]) || c.peer.Closed() {
			p.t.Fatalf("seed %d, client %d: closed: %v, replies %d, want %d", seed, i, c.peer.Closed(), got, want[c])
		}
	}
	p.view.Load().Tree.Read(func(t *tree.Tree) {
		root, _ := t.LookupString("/")
		if n, _ := t.LookupString("/counter"); n.Stat().Version != sets || root.NumChildren() != 2 {
			p.t.Fatalf("seed %d: version %d after %d writes, and the root has %d children", seed, n.Stat().Version, sets, root.NumChildren())
		}
	})
	if v := p.view.Load(); v.Generation != 1 {
		p.t.Fatalf("seed %d: the pipeline was rebuilt", seed)
	}
	return poisoned
}

func TestAWriteThatPanicsInPrepFailsAlone(t *testing.T) {
	// This stage makes prep withdraw speculations, including some in which the panic has happened.
	endsBatches := handling("rule", custom.BeforeProposal, custom.Refuse, func(_ *custom.Env, batch []custom.Item) []custom.Item {
		batch[0].EndBatch()
		return batch
	})
	for name, stages := range map[string][]custom.Spec{"plain": nil, "speculating": {endsBatches}} {
		t.Run(name, func(t *testing.T) {
			for seed := range seeds(50) {
				p := newPipeline(t, pipelineOptions{seed: seed + 1, set: running(t, stages...)})
				poisoned := p.mixWithPoison(seed, func(c *client, path string) { c.ask(messages.OpMulti, poisonedMulti(path)) })
				if p.rt.Panics() < poisoned {
					t.Errorf("seed %d: %d panics were counted for %d requests", seed, p.rt.Panics(), poisoned)
				}
				p.stop()
			}
		})
	}
}

func panicOnPoison(items ...custom.Item) {
	for i := range items {
		if strings.HasPrefix(items[i].Path(), "/poison") {
			panic("poisoned item")
		}
	}
}

// poisonableStages returns a stage of each form that panics on the paths that start with /poison.
func poisonableStages(place custom.Place, class engine.FailureClass) map[string]custom.Spec {
	stages := map[string]custom.Spec{
		"function": handling("s", place, custom.Refuse, func(_ *custom.Env, batch []custom.Item) []custom.Item {
			panicOnPoison(batch...)
			return batch
		}),
		"callback": handling("s", place, custom.Refuse, func(env *custom.Env, batch []custom.Item) []custom.Item {
			env.Run(func() []custom.Item {
				panicOnPoison(batch...)
				return batch
			})
			return nil
		}),
		"actor": {ID: "s", Place: place, Actor: func(env *custom.Env) (actor.Actor, error) {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if batch, ok := ctx.Message().(*custom.Batch); ok {
					for _, item := range slices.Backward(batch.Items) {
						panicOnPoison(item)
						env.Release(item)
					}
				}
			}), nil
		}},
	}
	for form, s := range stages {
		s.Class = class
		stages[form] = s
	}
	return stages
}

func eachPoisonableStage(t *testing.T, places []custom.Place, test func(t *testing.T, s custom.Spec)) {
	for _, place := range places {
		for _, class := range []engine.FailureClass{engine.Rebuildable, engine.Ordered} {
			for form, s := range poisonableStages(place, class) {
				t.Run(fmt.Sprintf("%v/%v/%s", place, class, form), func(t *testing.T) { test(t, s) })
			}
		}
	}
}

func TestARequestThatPanicsInAStageFailsAlone(t *testing.T) {
	slowtest.Mark(t)
	eachPoisonableStage(t, places, func(t *testing.T, s custom.Spec) {
		for seed := range seeds(10) {
			p := newPipeline(t, pipelineOptions{seed: seed + 1, set: running(t, s)})
			p.mixWithPoison(seed, func(c *client, path string) { c.ask(messages.OpCreate, createRequest(path, 0)) })
			p.stop()
		}
	})
}

// After the commit, a panic cannot fail the write. At BeforeReply it costs the connection of that reply, and at AfterCommit nothing.
func TestACommittedWriteThatPanicsInAStage(t *testing.T) {
	eachPoisonableStage(t, []custom.Place{custom.BeforeReply, custom.AfterCommit}, func(t *testing.T, s custom.Spec) {
		p := newPipeline(t, pipelineOptions{set: running(t, s)})
		other := p.connect(nil)
		for range 8 {
			c := p.connect(nil)
			other.ask(messages.OpCreate, createRequest("/a", stage.FlagSequential))
			c.ask(messages.OpCreate, createRequest("/poison", stage.FlagSequential))
			other.ask(messages.OpCreate, createRequest("/b", stage.FlagSequential))
			p.pass(200 * time.Millisecond)
			if got := other.take(); len(got) != 2 || got[0].err != messages.ErrOK || got[1].err != messages.ErrOK {
				t.Fatalf("the other client got %v", got)
			}
			if closes := s.Place == custom.BeforeReply; c.peer.Closed() != closes || (len(c.take()) == 0) != closes {
				t.Fatalf("the connection with the poisoned write is closed: %v", c.peer.Closed())
			}
			if n := p.rt.Metrics.ConnsClosed[messages.EndStage].Load(); (n > 0) != c.peer.Closed() {
				t.Fatalf("%d connections were closed because of a stage", n)
			}
		}
		if _, stats := p.status("s"); stats.Failures.Load() == 0 || p.view.Load().Generation != 1 {
			t.Errorf("%d failures, generation %d", stats.Failures.Load(), p.view.Load().Generation)
		}
		p.stop()
	})
}

// The search for the cause of a panic must not delay requests indefinitely.
func TestABrokenStageThatStartsSlowlyFailsByItsPolicy(t *testing.T) {
	var p *pipeline
	s := handling("s", custom.BeforeRequest, custom.Refuse, func(*custom.Env, []custom.Item) []custom.Item { panic("always") })
	create := s.New
	s.Limit, s.New = time.Second, func(env *custom.Env) (custom.Stage, error) {
		if p != nil {
			p.clock.Advance(100*time.Millisecond, func() {})
		}
		return create(env)
	}
	p = newPipeline(t, pipelineOptions{set: running(t, s)})
	c := p.connect(nil)
	for range 100 {
		c.ask(messages.OpCreate, createRequest("/a", 0))
	}
	p.settle()
	if _, stats := p.status("s"); len(c.take()) != 100 || stats.Failures.Load() > 12 {
		t.Errorf("%d requests wait after %d failures", len(c.Waiting), stats.Failures.Load())
	}
}

// poisonedReader returns a client whose permission checks of /node panic.
func (p *pipeline) poisonedReader() *client {
	c := p.connect(nil)
	c.peer.Send(jutetest.Auth(poison.Scheme(), "reader"))
	p.settle()
	c.take()
	return c
}

func TestAReadThatPanicsFailsAlone(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	other, c := p.connect(nil), p.poisonedReader()
	other.call(messages.OpCreate, actortest.CreateRequest("/node", poison.ACL("read"), 0))
	multiRead := jute.AppendMulti(nil, []jute.MultiOp{ // it panics in the middle of its reply
		{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/")}},
		{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte("/node")}},
	})
	for name, send := range map[string]func(){
		"direct":    func() { c.ask(messages.OpGetData, getRequest("/node", false)) },
		"watch":     func() { c.ask(messages.OpGetData, getRequest("/node", true)) },
		"multiRead": func() { c.ask(messages.OpMultiRead, multiRead) },
	} {
		for range 8 {
			c.ask(messages.OpExists, getRequest("/", false))
			send()
			c.ask(messages.OpExists, getRequest("/", false))
			p.settle()
			if got := c.take(); len(got) != 3 || got[0].err != 0 || got[1].err != messages.ErrSystemError || got[2].err != 0 {
				t.Fatalf("%s: got %v", name, got)
			}
		}
	}
	if got := other.call(messages.OpGetData, getRequest("/node", false)); got.err != 0 || p.rt.Panics() != 24 {
		t.Errorf("the other client got %v after %d panics", got, p.rt.Panics())
	}
}

func TestAWatchEventThatPanicsClosesOnlyItsConnection(t *testing.T) {
	p := newPipeline(t, pipelineOptions{})
	other, c := p.connect(nil), p.poisonedReader()
	c.call(messages.OpExists, getRequest("/node", true))
	other.call(messages.OpExists, getRequest("/node", true))
	other.ask(messages.OpCreate, actortest.CreateRequest("/node", poison.ACL("read"), 0))
	p.settle()
	if got := other.take(); len(got) != 2 || got[1].err != 0 || other.peer.Closed() || !c.peer.Closed() {
		t.Errorf("the other client got %v; the watcher's connection is closed: %v", got, c.peer.Closed())
	}
	if n := p.rt.Metrics.ConnsClosed[messages.EndServerError].Load(); n != 1 {
		t.Errorf("%d connections were closed for a server error", n)
	}
}

// A client can make an actor without a parent fail again and again. It must neither stay stopped nor end the process.
func TestListenerRestartsAfterAnyNumberOfPanics(t *testing.T) {
	type poke struct{}
	p := newPipeline(t, pipelineOptions{wrap: panicOn("listener", func(msg any) bool { return msg == poke{} })})
	p.connect(nil)
	for range 30 {
		p.rt.System.Root.Send(p.rt.System.NewLocalPID("listener"), poke{})
		p.settle()
	}
	if n := p.rt.Metrics.ConnsClosed[messages.EndStopped].Load(); n != 1 {
		t.Errorf("%d connections were stopped with the listener", n)
	}
	p.connect(nil).call(messages.OpPing, nil)
}

func TestListenerThatCannotStartEndsTheProcess(t *testing.T) {
	broken := false
	p := newPipeline(t, pipelineOptions{wrap: panicOn("listener", func(msg any) bool {
		_, started := msg.(*actor.Started)
		return broken && started || msg == "poke"
	})})
	broken = true
	p.rt.System.Root.Send(p.rt.System.NewLocalPID("listener"), "poke")
	for range 1000 {
		p.steps.Step()
	}
	if p.fatal == nil || !strings.Contains(p.fatal.Error(), "keeps failing at its start") {
		t.Errorf("the process ends with %v", p.fatal)
	}
}

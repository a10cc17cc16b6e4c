package stagetest_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

var (
	seeds   = flag.Uint64("seeds", 6, "number of seeds for TestGuaranteesHoldUnderFaults")
	logging = flag.Bool("log", false, "print the servers' log in TestGuaranteesHoldUnderFaults")
)

// pool is an actor whose children release items after random delays. They reject the nodes below /guarded whose names end in "bad".
type pool struct {
	env     *custom.Env
	rand    *rand.Rand
	faulty  *bool
	workers []*actor.PID
}

func poolSpec(id string, place custom.Place, r *rand.Rand, faulty *bool) custom.Spec {
	return custom.Spec{ID: id, Place: place, Limit: time.Second, Actor: func(env *custom.Env) (actor.Actor, error) {
		return &pool{env: env, rand: r, faulty: faulty}, nil
	}}
}

func (p *pool) fault() bool { return *p.faulty && p.rand.IntN(150) == 0 }

func (p *pool) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		for range 3 {
			p.workers = append(p.workers, ctx.Spawn(actor.PropsFromFunc(p.work)))
		}
	case *custom.Batch:
		if p.fault() {
			panic("injected failure of the root")
		}
		if p.fault() {
			ctx.Stop(ctx.Self())
		}
		for _, item := range m.Items {
			p.env.SendAfter(time.Duration(p.rand.IntN(4))*time.Millisecond, p.workers[p.rand.IntN(len(p.workers))], item)
		}
	}
}

func (p *pool) work(ctx actor.Context) {
	item, ok := ctx.Message().(custom.Item)
	if !ok || p.fault() {
		return
	}
	if p.fault() {
		panic("injected failure of a worker")
	}
	for _, c := range item.Changes() {
		if p.env.ID == "guard" && forbidden(c.Path) {
			item.Reject(messages.ErrBadArguments, c.Path)
		}
	}
	p.env.Release(item)
	if p.fault() {
		item.Reject(messages.ErrNoAuth, "second release")
		p.env.Release(item)
	}
}

func forbidden(path string) bool {
	return strings.HasPrefix(path, "/guarded/") && strings.HasSuffix(path, "bad")
}

func TestAnActorWithChildrenAndTimersPasses(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for _, place := range []custom.Place{custom.BeforePrep, custom.AfterCommit} {
		t.Run(place.String(), func(t *testing.T) {
			stagetest.Run(t, stagetest.Options{}, poolSpec("pool", place, rand.New(rand.NewPCG(1, 1)), new(bool)))
		})
	}
}

func TestAConsumerPasses(t *testing.T) {
	t.Parallel()
	calls, processed := 0, 0
	spec := custom.Consumer{ID: "hook", Path: "/app/orders", Process: func(_ context.Context, commits []custom.Commit) error {
		if calls++; calls%3 == 0 {
			return errors.New("the receiver is unavailable")
		}
		processed += len(commits)
		return nil
	}}.Spec()
	stagetest.Run(t, stagetest.Options{}, spec)
	if processed < 100 {
		t.Errorf("the consumer processed only %d commits: the suite does not write to its subtree", processed)
	}
}

// writer is a client that creates nodes without waiting for the replies.
type writer struct {
	*stagetest.Client
	sent []string
}

// faultRun is an ensemble with unreliable actors at all hook points, and a consumer with an unreliable receiver.
type faultRun struct {
	t        *testing.T
	e        *stagetest.Ensemble
	rand     *rand.Rand
	faulty   bool
	writers  []*writer
	ids      []string // of the stages
	consumed map[string]messages.Zxid
	newest   messages.Zxid
	repair   func() // undoes the last kill or partition
}

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	for seed := uint64(1); seed <= *seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			f := &faultRun{t: t, rand: rand.New(rand.NewPCG(seed, 0)), consumed: map[string]messages.Zxid{}}
			o := stagetest.Options{Seed: seed}
			if *logging {
				o.Log = t.Output()
			}
			f.e = stagetest.NewEnsemble(t, o, f.stages()...)
			client := f.e.Leader().Connect()
			wantCode(t, "setup", client.Multi(stagetest.CreateOp("/guarded", ""), stagetest.CreateOp("/free", "")), messages.ErrOK)
			f.faulty = true
			for n := range 300 {
				f.move(n)
			}
			f.faulty = false
			f.heal()
			f.e.Pass(5 * time.Second)
			f.verify()
		})
	}
}

func (f *faultRun) stages() []custom.Spec {
	guarded := func(custom.Settings) custom.Filter {
		return custom.Filter{Ops: custom.WriteOps(), Paths: []string{"/guarded"}}
	}
	guard := poolSpec("guard", places[f.rand.IntN(3)], f.rand, &f.faulty)
	guard.Filter = guarded
	specs := []custom.Spec{guard, custom.Consumer{ID: "consumer", Process: f.consume}.Spec()}
	for _, place := range places {
		spec := poolSpec(place.String(), place, f.rand, &f.faulty)
		spec.Policy = custom.FailurePolicy(f.rand.IntN(2))
		if f.rand.IntN(2) == 0 {
			spec.Filter = guarded
		}
		if f.rand.IntN(2) == 0 {
			specs = append(specs, spec)
		}
	}
	f.rand.Shuffle(len(specs), func(i, j int) { specs[i], specs[j] = specs[j], specs[i] })
	for _, spec := range specs {
		f.ids = append(f.ids, spec.ID)
	}
	return specs
}

func (f *faultRun) consume(_ context.Context, commits []custom.Commit) error {
	if f.faulty && f.rand.IntN(40) == 0 {
		panic("injected failure of the consumer")
	}
	if f.faulty && f.rand.IntN(4) == 0 {
		return errors.New("the receiver is unavailable")
	}
	for _, c := range commits {
		if c.Gap != nil {
			f.t.Errorf("the consumer received the gap %+v", *c.Gap)
		}
		for _, change := range c.Changes {
			if _, repeated := f.consumed[change.Path]; !repeated && c.Zxid < f.newest {
				f.t.Errorf("the consumer received %s at %v after %v", change.Path, c.Zxid, f.newest)
			}
			f.consumed[change.Path], f.newest = c.Zxid, max(f.newest, c.Zxid)
		}
	}
	return nil
}

func (f *faultRun) heal() {
	if f.repair != nil {
		f.repair()
		f.repair = nil
	}
}

func (f *faultRun) move(n int) {
	victim := f.e.Members()[f.rand.IntN(3)]
	switch choice := f.rand.IntN(100); {
	case choice < 2:
		f.e.TransferLeadership(f.e.Followers()[0])
	case choice < 4:
		f.heal()
		f.e.Kill(victim)
		f.repair = func() { f.e.Restart(victim) }
	case choice < 5:
		f.heal()
		f.e.Partition(victim)
		f.repair = f.e.Heal
	case choice < 7:
		f.heal()
	case choice < 35:
		f.e.Pass(time.Duration(f.rand.IntN(5)) * time.Millisecond)
	case choice < 38:
		f.e.Pass(time.Duration(f.rand.IntN(1500)) * time.Millisecond)
	default:
		w := f.writer()
		path := fmt.Sprintf("%s/%d%s", []string{"/guarded", "/free"}[f.rand.IntN(2)], n, []string{"", "", "bad"}[f.rand.IntN(3)])
		w.sent = append(w.sent, path)
		if op := stagetest.CreateOp(path, ""); f.rand.IntN(3) == 0 {
			w.Ask(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{stagetest.CheckOp("/free", 0), op}))
		} else if r, ok := op.Record.(jute.CreateRequest); ok {
			w.Ask(messages.OpCreate, r.Append(nil, messages.OpCreate))
		}
	}
}

// writer returns one of three connected writers.
func (f *faultRun) writer() *writer {
	var open []*writer
	for _, w := range f.writers {
		if !w.Closed() {
			open = append(open, w)
		}
	}
	if i := f.rand.IntN(3); i < len(open) {
		return open[i]
	}
	servers := append(f.e.Followers(), f.e.Leader())
	w := &writer{Client: servers[f.rand.IntN(len(servers))].Dial()}
	f.writers = append(f.writers, w)
	return w
}

func (f *faultRun) verify() {
	t := f.t
	f.e.Await("the consumer has caught up", func() bool {
		status, _ := f.e.Leader().Status("consumer")
		return status.State == "up" && status.Consumer.LagTransactions == 0
	})
	f.e.Await("the stages have recovered", func() bool {
		for _, s := range f.e.Members() {
			for _, id := range f.ids {
				if status, _ := s.Status(id); status.State == "failed" {
					return false
				}
			}
		}
		return true
	})
	committed := f.committed()
	for _, w := range f.writers {
		replies := w.Take()
		if !w.Closed() && len(replies) != len(w.sent) {
			t.Errorf("a connected client got %d replies to %d requests", len(replies), len(w.sent))
		}
		for i, r := range replies {
			f.verifyReply(w.sent[i], r, committed[w.sent[i]])
		}
		var last messages.Zxid
		for _, path := range w.sent {
			if committed[path] && f.consumed[path] < last {
				t.Errorf("%s was committed before an earlier write of its session", path)
			}
			last = max(last, f.consumed[path])
		}
	}
	for path := range f.consumed {
		if strings.Count(path, "/") == 2 && path != messages.ConfigPath && !committed[path] {
			t.Errorf("the consumer received %s, which is not in the tree", path)
		}
	}
	for path := range committed {
		if forbidden(path) || f.consumed[path] == 0 {
			t.Errorf("%s is in the tree: forbidden %v, consumed at %v", path, forbidden(path), f.consumed[path])
		}
	}
}

func (f *faultRun) verifyReply(path string, r stagetest.Reply, committed bool) {
	switch {
	case (r.Err == messages.ErrOK) != committed:
		f.t.Errorf("%s: the reply is %v, but committed is %v", path, r.Err, committed)
	case r.Err == messages.ErrOK:
	case r.Rejection == nil:
		f.t.Errorf("%s: the reply %v names no stage", path, r.Err)
	case r.Err == messages.ErrSystemError:
	case r.Err != messages.ErrBadArguments || r.Rejection.Stage != "guard" || r.Rejection.Reason != path:
		f.t.Errorf("%s: got %v with %+v", path, r.Err, *r.Rejection)
	}
}

// committed returns the paths of the nodes that the writers have created, and checks that all members agree on them.
func (f *faultRun) committed() map[string]bool {
	paths, count := map[string]bool{}, 0
	for _, s := range f.e.Members() {
		client := s.Connect()
		for _, parent := range []string{"/guarded", "/free"} {
			names, code := client.Children(parent)
			wantCode(f.t, "children", code, messages.ErrOK)
			for _, name := range names {
				paths[parent+"/"+name] = true
			}
			count += len(names)
		}
	}
	if count != 3*len(paths) || count == 0 {
		f.t.Errorf("the three members have %d nodes together, of which %d are distinct", count, len(paths))
	}
	return paths
}

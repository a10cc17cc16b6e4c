package tests_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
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

const (
	poolLimit = time.Second
	poolDelay = 100 * time.Millisecond
)

// slowPool simulates four workers that get items in turn and need poolDelay for each. They reject every write, so a request that succeeds
// has not been checked. The path decides about faults: /hang blocks its worker, /late takes more than the limit, /panic panics.
type slowPool struct {
	instances, maxOpen, maxBytes int
	finished                     []string
}

func (p *slowPool) spec(place custom.Place, policy custom.FailurePolicy, concurrency int) custom.Spec {
	return custom.Spec{
		ID: "test", Place: place, Policy: policy, Limit: poolLimit, Concurrency: concurrency, Actor: p.start,
		Filter: func(custom.Settings) custom.Filter {
			return custom.Filter{Ops: []messages.OpCode{messages.OpCreate, messages.OpSetData, messages.OpDelete}}
		},
	}
}

func (p *slowPool) start(env *custom.Env) (actor.Actor, error) {
	p.instances++
	var freeAt [4]time.Duration
	next, open, bytes := 0, 0, 0
	size := func(item custom.Item) (n int) {
		for _, c := range item.Changes() {
			n += len(c.Data)
		}
		return n
	}
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *custom.Batch:
			now := time.Duration(env.Clock.MonoUs()) * time.Microsecond
			for _, item := range m.Items {
				work := poolDelay
				switch path := item.Path(); {
				case strings.HasPrefix(path, "/hang"):
					work = time.Hour
				case strings.HasPrefix(path, "/late"):
					work = poolLimit * 3 / 2
				case strings.HasPrefix(path, "/panic"):
					panic("bug")
				}
				next = (next + 1) % len(freeAt)
				freeAt[next] = max(freeAt[next], now) + work
				env.SendAfter(freeAt[next]-now, ctx.Self(), item)
				open, bytes = open+1, bytes+size(item)
			}
			p.maxOpen, p.maxBytes = max(p.maxOpen, open), max(p.maxBytes, bytes)
		case custom.Item:
			open, bytes, p.finished = open-1, bytes-size(m), append(p.finished, m.Path())
			m.Refuse(messages.ErrNoAuth)
			env.Release(m)
		}
	}), nil
}

func numbered(prefix string, n int) (paths []string) {
	for i := range n {
		paths = append(paths, fmt.Sprint(prefix, i))
	}
	return paths
}

func policyCode(policy custom.FailurePolicy) messages.ErrCode {
	if policy == custom.Refuse {
		return messages.ErrSystemError
	}
	return messages.ErrOK
}

// eachPool runs a test for the hook points that can reject writes, both policies, and several values of Concurrency.
func eachPool(t *testing.T, test func(t *testing.T, p *slowPool, spec custom.Spec, s *stagetest.Server)) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal} {
		for _, policy := range []custom.FailurePolicy{custom.Refuse, custom.PassOn} {
			for _, concurrency := range []int{0, 1, 4} {
				t.Run(fmt.Sprint(place, "/", policy, "/", concurrency), func(t *testing.T) {
					p := &slowPool{}
					spec := p.spec(place, policy, concurrency)
					test(t, p, spec, stagetest.New(t, stagetest.Options{}, spec))
				})
			}
		}
	}
}

// awaitCodes returns the codes of the client's next n replies.
func awaitCodes(t *testing.T, s *stagetest.Server, c *stagetest.Client, n int, within time.Duration) (codes []messages.ErrCode) {
	t.Helper()
	for passed := time.Duration(0); len(codes) < n; passed += poolDelay {
		if passed >= within {
			t.Fatalf("%d of %d replies after %v", len(codes), n, within)
		}
		s.Pass(poolDelay)
		for _, r := range c.Take() {
			codes = append(codes, r.Err)
		}
	}
	return codes
}

func TestABurstWaitsForASlowStage(t *testing.T) {
	eachPool(t, func(t *testing.T, p *slowPool, spec custom.Spec, s *stagetest.Server) {
		c, paths := s.Connect(), numbered("/n", 120)
		startCreates(s, c, paths...)
		for i, code := range awaitCodes(t, s, c, len(paths), 20*time.Second) {
			if code != messages.ErrNoAuth {
				t.Fatalf("write %d: %v, want the stage's rejection", i, code)
			}
		}
		expectStage(t, s, "test", "up", "")
		if spec.Concurrency > 0 && p.maxOpen != spec.Concurrency {
			t.Errorf("the stage had up to %d items, want %d", p.maxOpen, spec.Concurrency)
		}
	})
}

func TestAFaultCostsOnlyItsItem(t *testing.T) {
	for _, fault := range []string{"/hang", "/late", "/panic"} {
		t.Run(fault[1:], func(t *testing.T) {
			eachPool(t, func(t *testing.T, _ *slowPool, spec custom.Spec, s *stagetest.Server) {
				c, paths := s.Connect(), numbered("/n", 80)
				paths[0], paths[21], paths[70] = fault+"1", fault+"2", fault+"3"
				startCreates(s, c, paths...)
				for i, code := range awaitCodes(t, s, c, len(paths), 20*time.Second) {
					want := messages.ErrNoAuth
					faulty := strings.HasPrefix(paths[i], fault)
					if faulty && (fault != "/late" || code != want) { // a late result counts while the stage releases earlier items
						want = policyCode(spec.Policy)
					}
					if code != want {
						t.Errorf("%s: %v, want %v", paths[i], code, want)
					}
				}
			})
		})
	}
}

func TestAStageThatHangsSettlesAllItemsInBoundedTime(t *testing.T) {
	eachPool(t, func(t *testing.T, _ *slowPool, spec custom.Spec, s *stagetest.Server) {
		c, paths := s.Connect(), numbered("/hang", 100)
		startCreates(s, c, paths...)
		for i, code := range awaitCodes(t, s, c, len(paths), 3*poolLimit) {
			if code != policyCode(spec.Policy) {
				t.Fatalf("write %d: %v", i, code)
			}
		}
		if status, _ := s.Status("test"); !strings.Contains(status.LastFailure, "stuck") {
			t.Errorf("the last failure is %q", status.LastFailure)
		}
	})
}

func TestOtherTrafficDoesNotHideLostItems(t *testing.T) {
	spec := onCreate(func(env *custom.Env, _ actor.Context, item custom.Item) {
		if !strings.HasPrefix(item.Path(), "/lost") {
			env.Release(item)
		}
	})
	spec.Limit = poolLimit
	s := stagetest.New(t, stagetest.Options{}, spec)
	victim, other := s.Connect(), s.Connect()
	startCreates(s, victim, numbered("/lost", 20)...)
	for _, path := range numbered("/n", 30) {
		if code := other.Create(path, ""); code != messages.ErrOK {
			t.Fatalf("create %s: %v", path, code)
		}
		s.Pass(poolLimit / 10)
	}
	expectReplies(t, s, victim, slices.Repeat([]messages.ErrCode{messages.ErrSystemError}, 20)...)
}

func TestALateWorkerDoesNotRestartAStageWithConcurrency(t *testing.T) {
	t.Parallel()
	p := &slowPool{}
	s := stagetest.New(t, stagetest.Options{}, p.spec(custom.BeforePrep, custom.Refuse, 4))
	if code := s.Connect().Create("/late", ""); code != messages.ErrSystemError {
		t.Errorf("create: %v, want a system error", code)
	}
	s.Pass(3 * poolLimit)
	expectStage(t, s, "test", "up", "")
	if status, _ := s.Status("test"); p.instances != 1 || status.Counters["items_timed_out"] != 1 {
		t.Errorf("%d instances, counters %v", p.instances, status.Counters)
	}
	s.Connect().Create("/hang", "")
	if s.Pass(3 * poolLimit); p.instances != 2 {
		t.Errorf("%d instances, want the one with the blocked worker to be replaced", p.instances)
	}
}

func TestSessionsTakeTurns(t *testing.T) {
	p := &slowPool{}
	s := stagetest.New(t, stagetest.Options{}, p.spec(custom.BeforePrep, custom.Refuse, 2))
	burst, other := s.Connect(), s.Connect()
	startCreates(s, burst, numbered("/n", 100)...)
	other.Create("/other", "")
	if at := slices.Index(p.finished, "/other"); at < 0 || at > 3 {
		t.Errorf("the stage finished %v", p.finished)
	}
}

func TestTheEndOfASessionDoesNotWaitForASlowStage(t *testing.T) {
	eachPool(t, func(t *testing.T, p *slowPool, spec custom.Spec, s *stagetest.Server) {
		if spec.Place == custom.BeforeProposal {
			t.Skip("transactions keep their order")
		}
		idle, busy := s.Connect(), s.Connect()
		startCreates(s, busy, numbered("/n", 40)...)
		busy.Ask(messages.OpCloseSession, nil)
		idle.Ask(messages.OpCloseSession, nil)
		s.Pass(poolDelay)
		expectReplies(t, s, idle, messages.ErrOK)
		want := append(slices.Repeat([]messages.ErrCode{messages.ErrNoAuth}, 40), messages.ErrOK)
		if got := awaitCodes(t, s, busy, len(want), 10*time.Second); !slices.Equal(got, want) {
			t.Errorf("the session with requests in the stage got %v", got)
		}
		if s.Pass(poolLimit); len(p.finished) != 42 {
			t.Errorf("the stage finished %d items, want the writes and the ends of both sessions", len(p.finished))
		}
	})
}

func TestAStageHoldsALimitedNumberOfBytes(t *testing.T) {
	slowtest.Mark(t)
	const writes, size = 70, 1_000_000
	for _, place := range []custom.Place{custom.BeforePrep, custom.AfterCommit} {
		p := &slowPool{}
		s := stagetest.New(t, stagetest.Options{}, p.spec(place, custom.Refuse, 0))
		var clients []*stagetest.Client
		for range writes {
			clients = append(clients, s.Connect())
		}
		for i, c := range clients {
			r := jute.CreateRequest{Path: fmt.Sprint("/n", i), Data: make([]byte, size), ACL: messages.WorldACL(messages.PermAll)}
			c.Ask(messages.OpCreate, r.Append(nil, messages.OpCreate))
		}
		s.Settle()
		if _, stats := s.Status("test"); place == custom.AfterCommit && stats.Load(0).Waiting > 55 {
			t.Errorf("%d transactions are in memory", stats.Load(0).Waiting)
		}
		s.Await("the stage has finished all writes", func() bool { return len(p.finished) == writes })
		if p.maxBytes > 32<<20+size {
			t.Errorf("%v: the stage held %d bytes", place, p.maxBytes)
		}
		if place == custom.AfterCommit && !slices.Equal(p.finished, numbered("/n", writes)) {
			t.Errorf("the stage finished %v", p.finished)
		}
	}
}

func TestAFaultAtAfterCommitSkipsOnlyItsTransaction(t *testing.T) {
	for _, fault := range []string{"/hang", "/panic"} {
		p := &slowPool{}
		s := stagetest.New(t, stagetest.Options{}, p.spec(custom.AfterCommit, custom.PassOn, 0))
		paths := numbered("/n", 20)
		startCreates(s, s.Connect(), slices.Insert(slices.Clone(paths), 5, fault)...)
		s.Pass(5 * poolLimit)
		if slices.Sort(paths); !slices.Equal(slices.Compact(slices.Sorted(slices.Values(p.finished))), paths) {
			t.Errorf("%s: the stage finished %v", fault, p.finished)
		}
	}
}

func TestAStageMayCollectItemsBeforeItAnswers(t *testing.T) {
	var held []custom.Item
	s := stagetest.New(t, stagetest.Options{}, custom.Spec{ID: "test", Place: custom.BeforePrep,
		Filter: func(custom.Settings) custom.Filter { return custom.Filter{Ops: []messages.OpCode{messages.OpCreate}} },
		New: func(*custom.Env) (custom.Stage, error) {
			return custom.StageFunc(func(batch []custom.Item) []custom.Item {
				if held = append(held, batch...); len(held) < 500 {
					return nil
				}
				return held
			}), nil
		}})
	c := s.Connect()
	startCreates(s, c, numbered("/n", 500)...)
	expectReplies(t, s, c, make([]messages.ErrCode, 500)...)
}

func TestTheContextOfAnItemEndsAtItsDeadline(t *testing.T) {
	var env *custom.Env
	var held custom.Item
	spec := onCreate(func(e *custom.Env, _ actor.Context, item custom.Item) { env, held = e, item })
	spec.Limit, spec.Concurrency = poolLimit, 2
	s := stagetest.New(t, stagetest.Options{}, spec)
	c := s.Connect()
	startCreates(s, c, "/a")
	s.Pass(poolLimit / 4)
	ctx, cancel := env.Context(held)
	defer cancel()
	if left := env.TimeLeft(held); left != poolLimit*3/4 || ctx.Err() != nil {
		t.Fatalf("%v left, error %v", left, ctx.Err())
	}
	if s.Pass(poolLimit * 3 / 4); !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		t.Fatalf("the context's error is %v", ctx.Err())
	}
	held.Refuse(messages.ErrNoAuth)
	env.Release(held)
	expectReplies(t, s, c, messages.ErrNoAuth)
}

func TestABurstOfRepliesWaitsForASlowStage(t *testing.T) {
	open, maxOpen := 0, 0
	spec := receiver("test", custom.BeforeReply, func(env *custom.Env, ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *custom.Batch:
			for _, item := range m.Items {
				open++
				env.SendAfter(poolDelay, ctx.Self(), item)
			}
			maxOpen = max(maxOpen, open)
		case custom.Item:
			open--
			env.Release(m)
		}
	})
	spec.Limit, spec.Concurrency = poolLimit, 2
	s := stagetest.New(t, stagetest.Options{}, spec)
	burst, other := s.Connect(), s.Connect()
	startCreates(s, burst, numbered("/n", 60)...)
	startCreates(s, other, "/other")
	awaitCodes(t, s, other, 1, 4*poolDelay)
	if codes := awaitCodes(t, s, burst, 60, 5*time.Second); slices.Min(codes) != messages.ErrOK || maxOpen != 2 {
		t.Errorf("replies %v, with up to %d items in the stage", codes, maxOpen)
	}
	expectStage(t, s, "test", "up", "")
}

func TestAStageWithConcurrencyConformsAtEachHookPoint(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	places := []custom.Place{custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply}
	for _, place := range places {
		spec := receiver("test", place, func(env *custom.Env, ctx actor.Context) {
			if batch, ok := ctx.Message().(*custom.Batch); ok {
				env.Release(batch.Items...)
			}
		})
		spec.Concurrency = 2
		t.Run(place.String(), func(t *testing.T) { stagetest.Run(t, stagetest.Options{}, spec) })
	}
}

package tests_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func askCreate(c *stagetest.Client, path string, size int) {
	r := jute.CreateRequest{Path: path, Data: make([]byte, size), ACL: messages.WorldACL(messages.PermAll)}
	c.Ask(messages.OpCreate, r.Append(nil, messages.OpCreate))
}

func TestAStageMayWaitForItsOwnWrites(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforePrep, custom.BeforeReply} {
		for _, load := range []struct{ concurrency, clients, size int }{{4, 8, 1}, {1, 3, 1}, {0, 40, 1_000_000}} {
			panicked := false
			spec := onCreate(func(env *custom.Env, _ actor.Context, item custom.Item) {
				switch path := item.Path(); {
				case strings.HasPrefix(path, "/journal"):
					env.Release(item)
				case path == "/n2" && load.concurrency == 4 && !panicked: // the search for the cause limits the stage further
					panicked = true
					panic("bug")
				default:
					env.Create("/journal"+path[1:], nil, 0, func(custom.Answer) []custom.Item { return []custom.Item{item} })
				}
			})
			spec.Place, spec.Concurrency = place, load.concurrency
			s := stagetest.New(t, stagetest.Options{}, spec)
			var clients []*stagetest.Client
			for range load.clients {
				clients = append(clients, s.Connect())
			}
			for i, c := range clients {
				askCreate(c, fmt.Sprint("/n", i), load.size)
			}
			for i, c := range clients {
				if !(i == 2 && load.concurrency == 4) && awaitCodes(t, s, c, 1, time.Second)[0] != messages.ErrOK {
					t.Errorf("%v, %+v: write %d failed", place, load, i)
				}
			}
		}
	}
}

func TestOneSessionGetsOnlyAShareOfTheStage(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{}, onCreate(func(env *custom.Env, _ actor.Context, item custom.Item) {
		if item.Path() == "/other" {
			env.Release(item)
		} else {
			env.After(time.Second, func() []custom.Item { return []custom.Item{item} })
		}
	}))
	burst, other := s.Connect(), s.Connect()
	for _, path := range numbered("/n", 40) {
		askCreate(burst, path, 1_000_000)
	}
	s.Settle()
	startCreates(s, other, "/other")
	expectReplies(t, s, other, messages.ErrOK)
	if codes := awaitCodes(t, s, burst, 40, 10*time.Second); slices.Min(codes) != messages.ErrOK {
		t.Errorf("replies %v", codes)
	}
}

func TestAStageThatAlwaysPanicsBacksOff(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforePrep, custom.AfterCommit} {
		p := &slowPool{}
		s := stagetest.New(t, stagetest.Options{}, p.spec(place, custom.PassOn, 0))
		c := s.Connect()
		startCreates(s, c, numbered("/panic", 500)...)
		expectReplies(t, s, c, make([]messages.ErrCode, 500)...)
		if expectStage(t, s, "test", "failed", "bug"); p.instances > 30 {
			t.Errorf("%v: %d instances", place, p.instances)
		}
	}
}

func TestOtherSessionsDoNotWaitBehindABurstOfPanics(t *testing.T) {
	p := &slowPool{}
	s := stagetest.New(t, stagetest.Options{}, p.spec(custom.BeforePrep, custom.Refuse, 0))
	burst, other := s.Connect(), s.Connect()
	for i := range 100 {
		askCreate(burst, fmt.Sprint("/panic", i), 0)
		askCreate(burst, fmt.Sprint("/n", i), 0)
	}
	s.Settle()
	startCreates(s, other, "/other")
	if code := awaitCodes(t, s, other, 1, 5*poolDelay)[0]; code != messages.ErrNoAuth {
		t.Errorf("%v, want the stage's rejection", code)
	}
}

func TestAPanicOnALateItemIsNotBlamedOnAnother(t *testing.T) {
	spec := onCreate(func(env *custom.Env, _ actor.Context, item custom.Item) {
		if item.Path() == "/late" {
			env.After(poolLimit*3/2, func() []custom.Item { panic("bug") })
			return
		}
		item.Refuse(messages.ErrNoAuth)
		env.After(poolLimit/2, func() []custom.Item { return []custom.Item{item} })
	})
	spec.Limit, spec.Concurrency, spec.Policy = poolLimit, 2, custom.PassOn
	s := stagetest.New(t, stagetest.Options{}, spec)
	late, other := s.Connect(), s.Connect()
	startCreates(s, late, "/late")
	s.Pass(poolLimit * 13 / 10)
	startCreates(s, other, "/other")
	if code := awaitCodes(t, s, other, 1, 2*poolLimit)[0]; code != messages.ErrNoAuth {
		t.Errorf("%v, want the stage's rejection", code)
	}
}

func TestPartsAreCreatedAsTheStageReleasesThem(t *testing.T) {
	const watches = 5000
	var seen []string
	spec := receiver("test", custom.BeforeRequest, func(env *custom.Env, ctx actor.Context) {
		if batch, ok := ctx.Message().(*custom.Batch); ok {
			for _, item := range batch.Items {
				if item.Part() || item.Op() == messages.OpCreate {
					seen = append(seen, item.Path())
				}
			}
			env.After(poolDelay, func() []custom.Item { return batch.Items })
		}
	})
	s := stagetest.New(t, stagetest.Options{}, spec)
	c, paths := s.Connect(), numbered("/n", watches)
	for range 2 {
		c.Ask(messages.OpSetWatches, (&jute.SetWatches{Exist: paths}).Append(nil, messages.OpSetWatches))
	}
	startCreates(s, c, "/last")
	if _, stats := s.Status("test"); stats.Load(0).Waiting > watches/2 {
		t.Errorf("%d items are in memory", stats.Load(0).Waiting)
	}
	awaitCodes(t, s, c, 3, 5*time.Second)
	if !slices.Equal(seen, slices.Concat(paths, paths, []string{"/last"})) {
		t.Errorf("the stage received %d paths, or not in order", len(seen))
	}
}

// Each rejection makes prep validate the later writes again, so the hanging one may time out several times.
func TestAHangingWriteAtBeforeProposalCostsOnlyItself(t *testing.T) {
	p := &slowPool{}
	s := stagetest.New(t, stagetest.Options{}, p.spec(custom.BeforeProposal, custom.PassOn, 4))
	c := s.Connect()
	startCreates(s, c, "/n0", "/n1", "/n2", "/hang", "/n3")
	denied := messages.ErrNoAuth
	if got := awaitCodes(t, s, c, 5, 10*poolLimit); !slices.Equal(got, []messages.ErrCode{denied, denied, denied, messages.ErrOK, denied}) {
		t.Errorf("replies %v", got)
	}
}

package probes

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature"
)

func TestText(t *testing.T) {
	checks := []Check{{Name: "request"}, {"final", errors.New("hangs")}}
	if got, want := Text("livez", checks), "[+]request ok\n[-]final hangs\nlivez check failed\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got, want := Text("livez", checks[:1]), "[+]request ok\nlivez check passed\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestLive checks that a stage that processes its messages is alive, that a hung stage is named, and that a recovery that makes
// progress is alive.
func TestLive(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	rt := engine.NewRuntime(engine.World{Clock: engine.RealClock(), Dispatchers: loops, Log: zerolog.Nop()})
	t.Cleanup(func() { rt.System.Shutdown(); stop() })
	hangs := make(chan struct{})
	release := sync.OnceFunc(func() { close(hangs) })
	t.Cleanup(release)
	spawn := func(name string) *actor.PID {
		return rt.System.Root.Spawn(rt.PinnedProps(name, func() actor.Actor {
			return actor.ReceiveFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(string); ok {
					<-hangs
				}
			})
		}))
	}
	links := stage.Links{Request: spawn("request"), Commit: spawn("commit"), Final: spawn("final")}
	view := &actors.View{Role: stage.RoleFollower, Links: links}
	progress := int64(0)
	env := &feature.Env{
		Config: config.Default(), Runtime: rt, View: func() *actors.View { return view },
	}
	p := New(env, Controls{RecoveryUs: func() int64 { return progress }})
	if checks := p.Live(); Failed(checks) || len(checks) != 3 {
		t.Errorf("a pipeline that works: %v", checks)
	}
	transferring := &actors.View{Role: stage.RoleLeader, Links: links}
	transferring.Writes = rt.System.NewLocalPID("stopped")
	if checks := p.stageChecks(transferring, p.timeout); Failed(checks) || len(checks) != 4 {
		t.Errorf("prep has stopped for a leadership transfer: %v", checks)
	}
	p.timeout = 20 * time.Millisecond
	rt.System.Root.Send(view.Final, "hang")
	// The other stages may also miss such a short timeout, but not every time.
	for deadline := time.Now().Add(time.Minute); ; {
		checks := p.Live()
		if checks[2].Err == nil || time.Now().After(deadline) {
			t.Fatalf("final hangs: %v", checks)
		}
		if checks[0].Err == nil && checks[1].Err == nil {
			break
		}
	}
	release()
	view = nil
	role := rt.PinnedProps("role", func() actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); ok {
				<-t.Context().Done() // simulates reading the disk
			}
		})
	})
	if _, err := rt.System.Root.SpawnNamed(role, engine.StandaloneActor); err != nil {
		t.Fatal(err)
	}
	if checks := p.Live(); !Failed(checks) {
		t.Errorf("no progress: %v", checks)
	}
	progress = rt.Clock.MonoUs()
	if checks := p.Live(); Failed(checks) {
		t.Errorf("a recovery makes progress: %v", checks)
	}
}

// A member whose peer responds is not alive if the peer's disk actor is stuck while the disk is not.
func TestLiveChecksThePeersDiskActor(t *testing.T) {
	loops, stop := engine.NewLoops(0)
	rt := engine.NewRuntime(engine.World{Clock: engine.RealClock(), Dispatchers: loops, Log: zerolog.Nop()})
	t.Cleanup(func() { rt.System.Shutdown(); stop() })
	started := make(chan *actor.PID, 1)
	disk := rt.PinnedProps("peerdisk", func() actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *actor.Started:
				started <- ctx.Self()
			case string:
				<-t.Context().Done()
			}
		})
	})
	if _, err := rt.System.Root.SpawnNamed(disk, peerDiskActor); err != nil {
		t.Fatal(err)
	}
	noView := func() *actors.View { return nil }
	p := New(&feature.Env{Config: config.Default(), Runtime: rt, View: noView, Board: &cluster.StatusBoard{}}, Controls{})
	if checks := p.Live(); Failed(checks) {
		t.Errorf("an idle disk actor: %v", checks)
	}
	rt.System.Root.Send(<-started, "hang")
	p.timeout = 20 * time.Millisecond
	if checks := p.Live(); !Failed(checks) {
		t.Errorf("a stuck disk actor: %v", checks)
	}
}

// TestShared checks that all callers that arrive during one run share the next run.
func TestShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s shared[int]
		n := 0
		find := func() int { n++; found := n; <-time.After(time.Second); return found }
		var all sync.WaitGroup
		for i := range 11 {
			all.Go(func() {
				if got, want := s.get(find), min(i, 1)+1; got != want {
					t.Errorf("the answer of search %d, want %d", got, want)
				}
			})
			synctest.Wait()
		}
		all.Wait()
	})
}

func TestReadyLeaderNeedsFollowersThatLog(t *testing.T) {
	m, err := messages.ParseMembership("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		state    messages.ServerState
		learners []zab.LearnerStatus
		want     error
	}{
		"a follower":        {messages.Following, nil, nil},
		"one stalled disk":  {messages.Leading, []zab.LearnerStatus{{ID: 2}, {ID: 3, Synced: true}}, nil},
		"two stalled disks": {messages.Leading, []zab.LearnerStatus{{ID: 2}, {ID: 3}}, errFollowersStalled},
		"a full disk":       {messages.Leading, []zab.LearnerStatus{{ID: 2, Synced: true, DiskFull: true}}, errFollowersFull},
	} {
		s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: c.state, Members: m}}
		s.Learners = c.learners
		if got := followersProblem(s); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

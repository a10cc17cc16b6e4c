//go:build full && unix

package scenario

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

// configFor returns the configuration of a short run against a server.
func configFor(m *servertest.Member) load.Config {
	cfg := benchtest.Config(m.Address())
	cfg.Sessions, cfg.Keys = 4, keyspace.Keyspace{Root: "/bench/troupe", Count: 1500, ValueBytes: 20}
	return cfg
}

// A server that goes away midway ends a run of any scenario, which says so.
func TestAServerStoppedMidwayIsReported(t *testing.T) {
	t.Parallel()
	multi, err := Multi(3)
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range []load.Scenario{ProdMix(), multi, List(), CreateDeleteOf(wire.EphemeralSequential), Lock(), Queue(), Barrier()} {
		t.Run(scenario.Name, func(t *testing.T) {
			t.Parallel()
			m := servertest.Standalone(t)
			cfg, stop := configFor(m), sync.OnceFunc(m.Stop)
			defer stop() // waits for the goroutine below
			cfg.Duration = time.Minute
			cfg.Progress = func(p load.Progress) {
				if p.Scenario == scenario.Name && p.Phase == "measuring" && p.Answers > 0 {
					go stop()
				}
			}
			r := benchtest.Run(t, cfg, scenario)
			if r.Lost == 0 || r.Wrong > 0 || r.Err() == nil || r.Seconds > 50 {
				t.Errorf("%d answers, %d lost, %d wrong in %.1f s, %v %+v", r.Answers, r.Lost, r.Wrong, r.Seconds, r.Err(), r.Messages)
			}
		})
	}
}

// runRequests runs until that many requests were answered, all correctly.
func runRequests(t *testing.T, cfg load.Config, scenario load.Scenario, requests int64) *load.Result {
	t.Helper()
	cfg.Requests = requests
	r := benchtest.Run(t, cfg, scenario)
	if err := r.Err(); err != nil {
		t.Errorf("%s: %v %+v", scenario.Name, err, r.Messages)
	}
	return r
}

// Every scenario must get along with a server that does what it should.
func TestScenariosOnAServer(t *testing.T) {
	t.Parallel()
	cfg := configFor(servertest.Standalone(t))
	multi, err := Multi(5)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		scenario load.Scenario
		want     wire.Op
	}{
		{Read(), wire.OpGet}, {Write(), wire.OpSet}, {multi, wire.OpMulti}, {List(), wire.OpChildren}, {ProdMix(), wire.OpGet},
		{CreateDeleteOf(wire.Persistent), wire.OpCreate}, {CreateDeleteOf(wire.Sequential), wire.OpCreateSequential},
		{CreateDeleteOf(wire.Ephemeral), wire.OpCreate}, {CreateDeleteOf(wire.EphemeralSequential), wire.OpCreateSequential},
		{Lock(), wire.OpHandOver}, {Queue(), wire.OpTake}, {Barrier(), wire.OpBarrier},
	} {
		r := runRequests(t, cfg, c.scenario, 400)
		if r.Of(c.want).Count == 0 {
			t.Errorf("%s: no %s in %+v", c.scenario.Name, c.want, r.Latency)
		}
		if r.Answers != 400 {
			t.Errorf("%s: %d answers, want the 400 asked for", r.Scenario, r.Answers)
		}
	}
	r := runRequests(t, cfg, Churn(), 50)
	if got := r.Of(wire.OpClose).Count; got != 50 {
		t.Errorf("churn: %d sessions closed, want 50", got)
	}
	if err := Clean(context.Background(), cfg); err != nil {
		t.Error(err)
	}
}

// Every request of the mix must occur, and sets must fire watches.
func TestProdMixHasEveryKind(t *testing.T) {
	t.Parallel()
	cfg := configFor(servertest.Standalone(t))
	cfg.Distribution.Name = "zipf"
	r := runRequests(t, cfg, ProdMix(), 3000)
	for _, op := range []wire.Op{
		wire.OpGet, wire.OpWatch, wire.OpExists, wire.OpChildren, wire.OpSet, wire.OpCreateSequential, wire.OpDelete, wire.OpMulti,
	} {
		if r.Of(op).Count == 0 {
			t.Errorf("no %s among %+v", op, r.Latency)
		}
	}
}

// One directory may hold all keys.
func TestListOfAllKeys(t *testing.T) {
	t.Parallel()
	cfg := configFor(servertest.Standalone(t))
	cfg.Keys.PerDir = 2000
	r := runRequests(t, cfg, List(), 20)
	if r.Answers != 20 {
		t.Errorf("%d answers, want 20", r.Answers)
	}
}

// An open loop sends at its rate, however fast the answers come.
func TestOpenLoop(t *testing.T) {
	t.Parallel()
	cfg := configFor(servertest.Standalone(t))
	cfg.Rate = 1000
	began := time.Now()
	r := runRequests(t, cfg, Read(), 200)
	if r.Answers != 200 || r.Rate != 1000 {
		t.Errorf("%d answers at a rate of %v", r.Answers, r.Rate)
	}
	if took := time.Since(began); took < 199*time.Millisecond {
		t.Errorf("200 requests at 1000/s took only %v", took)
	}
	if r := runRequests(t, cfg, CreateDeleteOf(wire.Persistent), 100); r.Of(wire.OpDelete).Count == 0 {
		t.Errorf("nothing was deleted: %+v", r.Latency)
	}
	if _, err := load.Run(context.Background(), cfg, Lock()); err == nil {
		t.Error("an open loop of a recipe was accepted")
	}
}

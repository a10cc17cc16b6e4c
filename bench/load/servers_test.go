//go:build unix

package load_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A server of several that is killed costs the run its sessions, and the run
// ends in time and says so, whatever it does.
func TestAServerKilledMidwayIsReported(t *testing.T) {
	t.Parallel()
	mixed, err := scenario.Mixed(50)
	if err != nil {
		t.Fatal(err)
	}
	for _, scenario := range []load.Scenario{
		scenario.Read(), mixed, scenario.Fill(), scenario.CreateDeleteOf(wire.Persistent), scenario.Churn(), scenario.Idle(), scenario.Storm(),
	} {
		t.Run(scenario.Name, func(t *testing.T) {
			t.Parallel()
			var r *load.Result
			servertest.RetrySlower(t, 800*time.Millisecond, func(d time.Duration) (err error) {
				r, err = runAndKill(t, scenario, d)
				return err
			})
			if r.Lost == 0 || r.Wrong > 0 || r.Err() == nil {
				t.Errorf("%d answers, %d lost, %d wrong, %v %+v", r.Answers, r.Lost, r.Wrong, r.Err(), r.Messages)
			}
		})
	}
}

// runAndKill kills one of three servers during a run. It returns an error if the kill came too late for the run to notice it.
func runAndKill(t *testing.T, scenario load.Scenario, duration time.Duration) (*load.Result, error) {
	t.Helper()
	f := benchtest.StartFake(t, nil)
	second, shut := f.Listen(t)
	third, _ := f.Listen(t)
	cfg := f.Config()
	cfg.Servers = append(cfg.Servers, second.Addr().String(), third.Addr().String())
	cfg.Sessions, cfg.Keys.Count = 6, 3000
	if scenario.Name == "fill" {
		cfg.Keys.Count = 20_000
	} else {
		cfg.Duration = duration
	}
	if scenario.Prepare != nil {
		if err := scenario.Prepare(context.Background(), cfg); err != nil {
			t.Fatal(err)
		}
	}
	cfg.SkipPrepare = true
	// After some answers, or after some time for the scenario that hardly
	// sends anything.
	began, inTime := time.Now(), false
	kill := sync.OnceFunc(func() {
		shut()
		inTime = cfg.Duration == 0 || time.Since(began) < duration*2/3
	})
	f.Mu.Lock()
	last := f.Requests + 500
	f.Spoil = func(n int, _ int32, b []byte) []byte {
		if n == last {
			kill()
		}
		return b
	}
	f.Mu.Unlock()
	cfg.Progress = func(p load.Progress) {
		if p.Phase == "measuring" {
			kill()
		}
	}
	r := benchtest.Run(t, cfg, scenario)
	kill() // makes inTime visible to this goroutine
	if !inTime && r.Lost == 0 && r.Wrong == 0 {
		return nil, fmt.Errorf("%w: the server was killed too late", servertest.ErrTooSlow)
	}
	return r, nil
}

func TestSessionsAreDealtOutToAllServers(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	second, _ := f.Listen(t)
	cfg := f.Config()
	// The first server is not there, which the steps that are not measured have
	// to get along with; the load itself has not.
	gone := benchtest.Nobody(t)
	cfg.Servers = []string{gone, second.Addr().String()}
	if err := scenario.MakeDirs(cfg); err != nil || f.Paths("/bench/fake/") != 2 {
		t.Errorf("%v, %d directories", err, f.Paths("/bench/fake/"))
	}
	if _, err := load.Run(context.Background(), cfg, scenario.Read()); err == nil || !strings.Contains(err.Error(), gone) {
		t.Errorf("got %v, want an error that names %s", err, gone)
	}
}

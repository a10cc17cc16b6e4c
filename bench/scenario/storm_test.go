//go:build full && unix

package scenario

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestStormTellsEveryWatcher(t *testing.T) {
	t.Parallel()
	var r *load.Result
	servertest.RetrySlower(t, 300*time.Millisecond, func(d time.Duration) error {
		f := benchtest.StartFake(t, nil)
		second, _ := f.Listen(t)
		cfg := f.Config()
		cfg.Servers = append(cfg.Servers, second.Addr().String())
		cfg.Sessions = 21
		cfg.Duration = d
		stalls := servertest.NewStallMeter(t, d/4)
		r = benchtest.Run(t, cfg, Storm())
		if r.Refused+r.Lost+r.Wrong == 0 && r.Of(wire.OpLastEvent).Count == 0 {
			return stalls.Excuse(errors.New("no storm was completed"))
		}
		return nil
	})
	sets, events, last := r.Of(wire.OpSet).Count, r.Of(wire.OpEvent).Count, r.Of(wire.OpLastEvent).Count
	// The measured time may begin and end within a storm.
	if r.Err() != nil || events < 20*(last-1) || events > 20*(sets+1) {
		t.Errorf("%d sets, %d events, %d last ones; %v %+v", sets, events, last, r.Err(), r.Messages)
	}
	if count, _ := r.Operations(); count != events || !strings.Contains(r.Notes(), "event received and watch renewed: ") {
		t.Errorf("%d operations, want the %d events: %s", count, events, r.Notes())
	}
}

// An event that does not come is noticed in time.
func TestStormMissesAnEvent(t *testing.T) {
	t.Parallel()
	servertest.RetrySlower(t, 100*time.Millisecond, func(d time.Duration) error {
		f := benchtest.StartFake(t, nil)
		f.Spoil = func(_ int, op int32, b []byte) []byte {
			if op == wire.OpSet.Code() {
				clear(f.Watchers) // no client receives an event
			}
			return b
		}
		cfg := f.Config()
		cfg.Sessions, cfg.Duration, cfg.ReplyTimeout = 5, 4*d, d
		stalls := servertest.NewStallMeter(t, d/4)
		r, err := load.Run(t.Context(), cfg, Storm())
		switch {
		case err != nil:
			return stalls.Excuse(err)
		case r.Wrong != 0:
			return fmt.Errorf("%d wrong; %+v", r.Wrong, r.Messages)
		case r.Lost != 4 || len(r.Messages) != 1 || !strings.Contains(r.Messages[0].Text, "timed out waiting for a watch event"):
			return stalls.Excuse(fmt.Errorf("%d lost, want 4; %+v", r.Lost, r.Messages))
		}
		return nil
	})
}

// An event that tells of something else than what was done is wrong.
func TestStormToldOfSomethingElse(t *testing.T) {
	t.Parallel()
	servertest.RetrySlower(t, 200*time.Millisecond, func(d time.Duration) error {
		f := benchtest.StartFake(t, nil)
		f.EventKind = 4
		cfg := f.Config()
		cfg.Duration = d
		stalls := servertest.NewStallMeter(t, d/4)
		r := benchtest.Run(t, cfg, Storm())
		if r.Wrong == 0 {
			return stalls.Excuse(errors.New("no event was found wrong"))
		}
		if r.Wrong != 1 || !strings.Contains(r.Messages[0].Text, "type 4") {
			return fmt.Errorf("%d wrong, want 1; %+v", r.Wrong, r.Messages)
		}
		return nil
	})
}

func TestStormErrorsNameTheRange(t *testing.T) {
	for name, change := range map[string]func(*load.Config){
		"at least 2 sessions":    func(c *load.Config) { c.Sessions = 1 },
		"exactly 1 thread":       func(c *load.Config) { c.Threads = 2 },
		"a duration is required": func(c *load.Config) { c.Duration = 0 },
	} {
		cfg := load.DefaultConfig()
		change(&cfg)
		if _, err := load.Run(context.Background(), cfg, Storm()); err == nil || !strings.Contains(err.Error(), "storm: "+name) {
			t.Errorf("storm, %s: %v", name, err)
		}
	}
}

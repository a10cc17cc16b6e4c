//go:build unix

package scenario

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

func TestStormTellsEveryWatcher(t *testing.T) {
	f := benchtest.StartFake(t, nil)
	second, _ := f.Listen(t)
	cfg := f.Config()
	cfg.Servers = append(cfg.Servers, second.Addr().String())
	cfg.Sessions = 21
	cfg.Duration = 300 * time.Millisecond
	r := benchtest.Run(t, cfg, Storm())
	sets, events, last := r.Of(wire.OpSet).Count, r.Of(wire.OpEvent).Count, r.Of(wire.OpLastEvent).Count
	// The measured time may begin and end within a storm.
	if r.Err() != nil || last < 1 || events < 20*(last-1) || events > 20*(sets+1) {
		t.Errorf("%d sets, %d events, %d last ones; %v %+v", sets, events, last, r.Err(), r.Messages)
	}
	if count, _ := r.Operations(); count != events || !strings.Contains(r.Notes(), "event received and watch renewed: ") {
		t.Errorf("%d operations, want the %d events: %s", count, events, r.Notes())
	}
}

// An event that does not come is noticed in time.
func TestStormMissesAnEvent(t *testing.T) {
	f := benchtest.StartFake(t, nil)
	f.Spoil = func(_ int, op int32, b []byte) []byte {
		if op == wire.OpSet.Code() {
			clear(f.Watchers) // so that nobody will be told
		}
		return b
	}
	cfg := f.Config()
	cfg.Sessions, cfg.Duration, cfg.ReplyTimeout = 5, 400*time.Millisecond, 100*time.Millisecond
	r := benchtest.Run(t, cfg, Storm())
	if r.Lost != 4 || r.Wrong != 0 || len(r.Messages) != 1 || !strings.Contains(r.Messages[0].Text, "timed out waiting for a watch event") {
		t.Errorf("%d lost, want 4; %d wrong; %+v", r.Lost, r.Wrong, r.Messages)
	}
}

// An event that tells of something else than what was done is wrong.
func TestStormToldOfSomethingElse(t *testing.T) {
	f := benchtest.StartFake(t, nil)
	f.EventKind = 4
	cfg := f.Config()
	cfg.Duration = 200 * time.Millisecond
	r := benchtest.Run(t, cfg, Storm())
	if r.Wrong != 1 || !strings.Contains(r.Messages[0].Text, "type 4") {
		t.Errorf("%d wrong, want 1; %+v", r.Wrong, r.Messages)
	}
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

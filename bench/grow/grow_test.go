//go:build full && unix

package grow

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestMain(m *testing.M) { servertest.Main(m) }

func smallGrowth(t *testing.T, largest map[string]int) Config {
	t.Helper()
	troupe, err := subject.Troupe(servertest.Binary(t), "--set", "forceSync=no", "--set", "initLimit=30", "--set", "syncLimit=30")
	if err != nil {
		t.Fatal(err)
	}
	cfg := DefaultConfig()
	cfg.Subjects, cfg.Largest = []subject.Subject{troupe}, largest
	cfg.Warmup, cfg.Measure = 0, 50*time.Millisecond
	cfg.Dir, cfg.LogDir = t.TempDir(), t.TempDir()
	return cfg
}

// Every curve must have its figures at every point.
func TestGrow(t *testing.T) {
	t.Parallel()
	for curve, want := range map[string]struct {
		sizes   []int
		metrics []string
	}{
		"connections": {[]int{1, 10}, []string{"get", "set"}},
		"znodes":      {[]int{1000, 2000}, []string{"create", "get", "set"}},
		"value":       {[]int{10, 100, 1000}, []string{"get", "set"}},
		"children":    {[]int{1000, 2000}, []string{"create", "list, per child", "get", "set"}},
		"watches":     {[]int{1000}, []string{"watches left", "events"}},
		"servers":     {[]int{1}, []string{"get", "set", "lone set, median"}},
		"large":       {[]int{5000}, []string{"fill", "snapshot", "snapshot, file", "start after kill", "start after stop", "first sync"}},
		"observers":   {[]int{0, 1}, []string{"get", "set", "lone set, median"}},
	} {
		t.Run(curve, func(t *testing.T) {
			t.Parallel()
			g, err := Run(t.Context(), smallGrowth(t, map[string]int{curve: slices.Max(want.sizes)}))
			if err != nil || len(g.Notes) > 0 {
				t.Fatalf("%v, notes %q", err, g.Notes)
			}
			for _, metric := range want.metrics {
				var sizes []int
				for _, p := range g.Points {
					if p.Curve == curve && p.Metric == metric && p.Value > 0 && p.Unit != "" {
						sizes = append(sizes, p.Size)
					}
				}
				if !slices.Equal(sizes, want.sizes) {
					t.Errorf("%s: results at %v, want %v", metric, sizes, want.sizes)
				}
			}
		})
	}
}

func TestLargeShape(t *testing.T) {
	for _, batch := range []int{0, wideBatches, 99_999} {
		leaf := appendLeaf(nil, appendLeafParent(nil, batch), batch, batchNodes-1)
		path := string(leaf[4 : 4+be.Uint32(leaf)])
		name, value := path[strings.LastIndexByte(path, '/')+1:], leaf[4+len(path)+4:]
		if len(path) != 115 || len(name) != 24 || len(value) != 46 {
			t.Errorf("%s has %d bytes, its name %d and its value %d; want 115, 24 and 46", path, len(path), len(name), len(value))
		}
	}
	if got := wideChildren(50_000_000 / batchNodes); got != 12_000_000 {
		t.Errorf("the wide node has %d of 50 million znodes as children, want 12 million", got)
	}
}

// A server that cannot follow ends its curve, not the others.
func TestGrowNotesWhoCannotFollow(t *testing.T) {
	t.Parallel()
	cfg := smallGrowth(t, map[string]int{"value": 10, "znodes": 1000})
	broken := subject.Subject{Name: "Broken", Command: func(string, []subject.Member, int) ([]string, error) { return []string{"false"}, nil }}
	cfg.Subjects = append(cfg.Subjects, broken)
	g, err := Run(context.Background(), cfg)
	if err != nil || len(g.Notes) != 2 || g.Verdict != load.VerdictFailed ||
		!strings.Contains(g.Notes[0], "the curve for Broken ended early") {
		t.Errorf("%v, notes %q", err, g.Notes)
	}
}

// A subject for which a point takes too long ends its curve, with a note that
// names the time, and the next curve goes on.
func TestGrowIsNotPatientForEver(t *testing.T) {
	t.Parallel()
	cfg := smallGrowth(t, map[string]int{"connections": 1, "value": 10})
	cfg.Patience = time.Nanosecond
	g, err := Run(context.Background(), cfg)
	if err == nil || len(g.Notes) != 2 || !strings.Contains(g.Notes[0], "connections 1: timed out after 1ns") {
		t.Errorf("%v, notes %q", err, g.Notes)
	}
}

// An ensemble that fails once is measured again; what it gave before is dropped.
func TestGrowTriesAnEnsembleAgain(t *testing.T) {
	run := &curveRun{points: []int{3, 5}, subject: subject.Subject{Name: "A"}}
	for _, ensemble := range []bool{true, false} {
		g := &grower{cfg: DefaultConfig(), out: &Growth{}}
		run.curve = Curve{Name: "servers", ensemble: ensemble}
		tries := 0
		err := g.each(context.Background(), run, func(_ context.Context, n int) error {
			tries++
			g.add(run, n, "get", "ops/s", float64(tries), nil)
			if tries == 2 {
				return wire.ErrNoAnswer
			}
			return nil
		})
		switch {
		case !ensemble && (err == nil || tries != 2):
			t.Errorf("one server: %v after %d tries", err, tries)
		case ensemble && (err != nil || len(g.out.Points) != 2 || g.out.Points[1].Value != 3 || len(g.out.Notes) != 1):
			t.Errorf("ensemble: %v, %+v, %q", err, g.out.Points, g.out.Notes)
		}
	}
}

// Who reads the figures must know how many of them others disturbed. What took
// too short a time to tell does not count.
func TestGrowCountsWhatWasNotQuiet(t *testing.T) {
	var said strings.Builder
	g := &grower{cfg: DefaultConfig(), out: &Growth{}}
	g.cfg.Say = func(line string) { said.WriteString(line) }
	run := &curveRun{curve: Curve{Name: "value"}, subject: subject.Subject{Name: "A"}}
	for _, r := range []*load.Result{nil, {Seconds: 2, ForeignCores: 0.1}, {Seconds: 0.1, ForeignCores: 1}, {Seconds: 2, ForeignCores: -1}} {
		g.add(run, 1, "get", "ops/s", 1, r)
	}
	if g.out.NotQuiet != 0 || strings.Contains(said.String(), "may be distorted") {
		t.Errorf("%d not quiet, %s", g.out.NotQuiet, said.String())
	}
	g.add(run, 1, "set", "ops/s", 1, &load.Result{Seconds: 2, ForeignCores: 0.9})
	if g.out.NotQuiet != 1 || !strings.Contains(said.String(), "other processes used 0.9 CPU cores") {
		t.Errorf("%d not quiet, %s", g.out.NotQuiet, said.String())
	}
}

// What was measured until an interruption is kept.
func TestGrowIsInterrupted(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	cfg := smallGrowth(t, map[string]int{"value": 1_000_000})
	cfg.Say = func(line string) {
		if strings.Contains(line, "ops/s") {
			cancel()
		}
	}
	g, err := Run(ctx, cfg)
	if err == nil || len(g.Points) == 0 {
		t.Errorf("%v, %d points", err, len(g.Points))
	}
}

func TestGrowErrorsNameTheRange(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*Config){
		"one server":    func(c *Config) { c.Subjects = nil },
		"duration 0s":   func(c *Config) { c.Measure = 0 },
		"servers 10":    func(c *Config) { c.Largest["servers"] = 10 },
		"connections":   func(c *Config) { c.Largest["connections"] = -1 },
		"timeout -1ns":  func(c *Config) { c.Patience = -1 },
		"unknown curve": func(c *Config) { c.Largest["moons"] = 3 },
	} {
		cfg := smallGrowth(t, map[string]int{"znodes": 1000})
		change(&cfg)
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

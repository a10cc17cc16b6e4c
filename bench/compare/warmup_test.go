//go:build full && unix

package compare

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestWarmupIsBounded(t *testing.T) {
	for each, want := range map[time.Duration]int{time.Second: 5, 6 * time.Second: 4, time.Hour: 3} {
		runs := 0
		for !warm(runs, 5, time.Duration(runs)*each) {
			runs++
		}
		if runs != want {
			t.Errorf("%d runs of %v, want %d", runs, each, want)
		}
	}
}

func TestWorkloadRowsAreWarmAndHaveLimits(t *testing.T) {
	t.Parallel()
	troupe, err := subject.Troupe(servertest.Binary(t), "--set", "forceSync=no")
	if err != nil {
		t.Fatal(err)
	}
	cfg := DefaultConfig()
	cfg.Subjects, cfg.Dir, cfg.LogDir = []subject.Subject{troupe}, t.TempDir(), t.TempDir()
	cfg.Rounds, cfg.Warmup, cfg.Keys.Count, cfg.WorkloadsOnly, cfg.WorkloadWarmups = 1, 0, 10, true, 2
	for _, w := range [][2]string{{"plain", "get"}, {"watch", "add-watch"}, {"errors", "set, size: 2MB"}} {
		file := filepath.Join(cfg.LogDir, w[0]+".yaml")
		text := "on-error: continue\ntree: {data: {size: 10}}\nclients: {all: {count: 1}}\n" +
			"phases: [{name: work, run: [{clients: all, steps: [{op: get, tree: data}, {tree: data, op: " + w[1] + "}]}]}]\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg.Workloads = append(cfg.Workloads, file)
	}
	c, err := Run(t.Context(), cfg)
	if c == nil || err == nil || c.Verdict != load.VerdictFailed || !strings.Contains(c.Failures[0], "errors failed and has no result") {
		t.Fatalf("%v, %+v", err, c)
	}
	if rows := c.Tables()[0].Rows; len(rows) != 2 || rows[0].Limit.Rounds != 1 || rows[1].Limit.Rounds != 0 {
		t.Errorf("rows %+v, want plain with a limit and watch without", rows)
	}
	for _, s := range c.Samples {
		if s.Subject == troupe.Name && len(s.WarmupSeconds) != 2 {
			t.Errorf("%s: warm-ups %v, want 2", s.Measure, s.WarmupSeconds)
		}
	}
	text := textOf(t, c)
	for _, want := range []string{"runs of each workload: 2", "watch has no limit", ", commit " + troupe.Commit, "verdict: failed"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestFillWarmsUpWithoutAdditionalNodes(t *testing.T) {
	var creates atomic.Int64
	cfg := benchtest.StartFake(t, func(_ int, op int32, reply []byte) []byte {
		if op == wire.OpCreate.Code() {
			creates.Add(1)
		}
		return reply
	}).Config()
	cfg.Keys.Count = 400
	if err := scenario.MakeDirs(cfg); err != nil {
		t.Fatal(err)
	}
	creates.Store(0)
	c := &comparer{cfg: DefaultConfig(), out: &Comparison{}}
	if r, err := c.fill(t.Context(), cfg); err != nil || r.Answers != 300 || creates.Load() != 400 {
		t.Errorf("%v, %d creates, %+v", err, creates.Load(), r)
	}
}

func TestMissingAndBeatenLimitsAreNamed(t *testing.T) {
	c := &Comparison{Subjects: []string{"A"}}
	for _, measure := range []string{measureSets, measureStorm} {
		c.addRounds(measure, "A", 1)
		c.addRounds(measure, BareSubject, 2)
	}
	c.addRounds(measureStart, "A", 1)
	if lines := c.limitNotes(); len(lines) != 2 || !strings.HasSuffix(lines[1], "in: "+measureStorm) {
		t.Errorf("got %q", lines)
	}
}

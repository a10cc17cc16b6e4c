//go:build full && unix

package compare

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestWorkloadRowsAndGoals(t *testing.T) {
	c := &Comparison{Subjects: []string{"A", "B"}, Rounds: 1, Workloads: []string{"reconnect", "mine"}}
	phase := func(seconds, cores, foreign float64) *load.Result {
		return &load.Result{Seconds: seconds, Server: &load.ServerUsage{Cores: cores}, ForeignCores: foreign}
	}
	c.Samples = []Sample{
		{Measure: "reconnect", Subject: "A", Round: 1, Value: 4, Phases: []*load.Result{phase(3, 2, 0), phase(1, 1, 0.8)}},
		{Measure: "reconnect", Subject: "B", Round: 1, Value: 2, Phases: []*load.Result{phase(2, 0.5, 0.4)}},
	}
	c.addRounds("mine", "A", 3)
	c.addRounds("mine", "B", 2)
	wantLines(t, textOf(t, c), "reconnect s 4.00 2.00 2.00 x -", "server CPU per workload", "reconnect s 7.00 1.00 7.00 x -",
		"reconnect: B in round 1", "reconnect speed, x A 2.00 >= 2.5 missed", "mine speed, x A 1.50 >= 1 reached")
	c.Ensemble = 3
	wantLines(t, textOf(t, c), "reconnect speed, x A 2.00 >= 1 reached")
}

func TestStandardWorkloadsAreBundled(t *testing.T) {
	if all, err := loadWorkloads(StandardWorkloads()); err != nil || len(all) != 8 {
		t.Errorf("%d workloads: %v", len(all), err)
	}
}

func TestInvalidWorkloads(t *testing.T) {
	for want, sources := range map[string][]string{
		"neither a file nor a bundled workload": {"nosuch"},
		`already has a row named "multi"`:       {"multi", "multi"},
		"cannot read it from a pipe":            {"-"},
		"nothing to measure":                    nil,
	} {
		cfg := DefaultConfig()
		cfg.Subjects, cfg.Workloads, cfg.WorkloadsOnly = []subject.Subject{{}}, sources, true
		if err := cfg.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOnlyWorkloadsRunAndAFailureDoesNotStopTheOthers(t *testing.T) {
	address := servertest.Standalone(t).Address()
	cfg := DefaultConfig()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	cfg.Dir, cfg.LogDir = ".", t.TempDir() // A relative directory must work too.
	for _, w := range [][2]string{{"oversized", "2000000"}, {"small", "10"}} {
		file := filepath.Join(cfg.LogDir, w[0]+".yaml")
		text := "tree: {data: {size: " + w[1] + "}}\nclients: {readers: {count: 2}}\n" +
			"phases: [{name: read, run: [{clients: readers, repeat: 5, steps: [{op: get, tree: data}]}]}]\n"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg.Workloads = append(cfg.Workloads, file)
	}
	forwarder := func(home string, members []subject.Member, at int) ([]string, error) {
		config, err := subject.WriteConfig(home, members, at)
		return []string{self, "-test.run=^TestFakeMember$", config, address}, err
	}
	cfg.Subjects, cfg.Ensemble = []subject.Subject{{Name: "Embedded", Command: forwarder}}, 3
	cfg.Rounds, cfg.Warmup, cfg.FillKeys, cfg.Keys.Count, cfg.WorkloadsOnly = 1, 0, 0, 10, true
	c, err := Run(t.Context(), cfg)
	if err == nil || !strings.Contains(err.Error(), "oversized failed") || c == nil {
		t.Fatalf("got %v", err)
	}
	if own := slices.DeleteFunc(c.Samples, func(s Sample) bool { return s.Subject == BareSubject }); len(own) != 1 ||
		own[0].Measure != "small" || own[0].Phases[0].Answers != 10 {
		t.Errorf("samples %+v, notes %q", c.Samples, c.Notes)
	}
	if !slices.Contains(c.Notes, err.Error()) {
		t.Errorf("notes %q", c.Notes)
	}
}

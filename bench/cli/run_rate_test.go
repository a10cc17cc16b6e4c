//go:build full && unix

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/server/servertest"
)

// pacedWorkload writes a workload with two measured phases, and returns its file name. The arguments apply to the second phase.
func pacedWorkload(t *testing.T, duration, settings string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "paced.yaml")
	text := fmt.Sprintf(`tree: {t: {children: 5}}
clients: {a: {count: 2}}
phases:
  - {name: first, run: [{clients: a, steps: [{op: set, tree: t}]}]}
  - {name: second, duration: %s, run: [{clients: a, %s, mix: [{op: get, tree: t}]}]}
`, duration, settings)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestWorkloadWaitsForTheStartAndFailsOnAMissedRate(t *testing.T) {
	t.Parallel()
	address, file := servertest.Standalone(t).Address(), filepath.Join(t.TempDir(), "a.json")
	workload := pacedWorkload(t, "250ms", "rate: 10000000, window: 1") // a backlog of up to 100 ms is tolerated
	at, out, err := executeSoon(t, "run", workload, "-s", address, "--json", file)
	if err == nil || !strings.Contains(err.Error(), "paced/second: the rate was not reached") {
		t.Fatalf("%v: %s", err, out)
	}
	saved, err := readSaved(t, file)
	if err != nil {
		t.Fatal(err)
	}
	if first, second := saved.Results[0].Origins[0], saved.Results[1].Origins[0]; first.From.Before(at) || !second.StartAt.IsZero() {
		t.Errorf("the phases began as %+v and %+v, with a start time of %v", first, second, at)
	}
}

func TestFindRateVariesTheWorkloadsPacedPhase(t *testing.T) {
	t.Parallel()
	address, file := servertest.Standalone(t).Address(), filepath.Join(t.TempDir(), "a.json")
	out, err := execute("run", pacedWorkload(t, "50ms", "rate: 1500"), "-s", address, "--find-rate", "max=1us", "--json", file)
	if err == nil || !strings.Contains(err.Error(), "no rate met") {
		t.Fatalf("%v: %s", err, out)
	}
	var report findrate.Report
	data, _ := os.ReadFile(file)
	if err := json.Unmarshal(data, &report); err != nil || report.Steps[0].Rate != 1500 || report.RejectedRate != 500 {
		t.Fatalf("%v: %s", err, out)
	}
	for _, s := range report.Steps {
		if s.Result.Scenario != "paced/second" || s.Result.Rate != s.Rate {
			t.Errorf("the step at %v measured %s at %v", s.Rate, s.Result.Scenario, s.Result.Rate)
		}
	}
	if _, err := execute("run", "multi", "-s", address, "--find-rate", "5ms"); err == nil || !strings.Contains(err.Error(), "add `rate:`") {
		t.Errorf("a workload without a rate: %v", err)
	}
}

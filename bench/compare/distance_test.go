//go:build full && unix

package compare

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestEnsembleWithARoundTrip(t *testing.T) {
	t.Parallel()
	const roundTripMS = 20
	out := t.TempDir()
	cmd := compareCommand(t, "^distant|200 kB", "--ensemble=3", "--round-trip=20ms", "--out", out, "--dir", t.TempDir())
	output, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(output), "round trip between members: 20 ms") {
		t.Fatalf("%v:\n%s", err, output)
	}
	text, err := os.ReadFile(filepath.Join(out, "results.json"))
	if err != nil {
		t.Fatal(err)
	}
	var saved Comparison
	if err := json.Unmarshal(text, &saved); err != nil || saved.RoundTripMS != roundTripMS {
		t.Fatalf("the saved round trip is %v ms: %v", saved.RoundTripMS, err)
	}
	// None of these steps can complete without a reply from another member.
	for _, row := range append(distanceRows(atFollower), reportRow{measure: atLeader + "write"}) {
		if ms := saved.values(row.measure, "Troupe", sampleValue)[1]; ms < roundTripMS {
			t.Errorf("%s took %v ms, want at least a round trip", row.measure, ms)
		}
	}
	if len(saved.values(measureLargeSets, "Troupe", sampleValue)) == 0 {
		t.Errorf("%s has no result", measureLargeSets)
	}
}

// A reconnect takes longer here than the clients' default timeout, and a follower lags behind the leader's replies.
func TestLeaderKillWithALongRoundTrip(t *testing.T) {
	t.Parallel()
	cmd := compareCommand(t, "killed", "--ensemble=3", "--round-trip=200ms", "--kills=1", "--kills-only", "--out", t.TempDir(),
		"--dir", t.TempDir())
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, output)
	}
}

func TestGoalsWithARoundTrip(t *testing.T) {
	c := &Comparison{Subjects: []string{"ZooKeeper", "Troupe"}, Ensemble: 3, RoundTripMS: 20}
	for _, subject := range c.Subjects {
		for _, measure := range []string{atFollower + "write", measureSets} {
			c.Samples = append(c.Samples, Sample{Measure: measure, Subject: subject, Round: 1, Value: 42})
		}
		c.Samples = append(c.Samples, Sample{Measure: atFollower + "reconnect", Subject: subject, Round: 1, Value: 22})
	}
	want := [][]string{
		{atFollower + "reconnect", "round trips", "1.10", "<= 1.2", "reached"},
		{atFollower + "write", "round trips", "2.10", "<= 1.2", "missed"},
	}
	if got := c.GoalRows()[1:]; !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("got %q, want %q", got, want)
	}
}

//go:build unix

package diff

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/load"
)

func TestMergeKeepsVersionsAndWarnings(t *testing.T) {
	// Each generator uses half a core of the same machine, which the other one reports as a disturbance.
	part := func(version string, foreign float64) *load.Result {
		return &load.Result{
			Origins: []load.Origin{{Host: "a"}}, Seconds: 1, Answers: 1000, PerSecond: 1000, GeneratorCPUUS: 500,
			ServerVersion: version, ForeignCores: foreign, Disturbed: true, Warnings: []string{"disturbed", "saturated"},
		}
	}
	m := combine([]*load.Result{part("Troupe 1, Troupe 2", 0.5), part("Troupe 2", 0.5)})
	if m.Disturbed || !slices.Equal(m.Warnings, []string{"saturated"}) || m.ServerVersion != "Troupe 1, Troupe 2" {
		t.Errorf("only generators: disturbed %v, warnings %q, version %q", m.Disturbed, m.Warnings, m.ServerVersion)
	}
	m = combine([]*load.Result{part("", 1.5), part("Troupe 2", 0.5)})
	if !m.Disturbed || len(m.Warnings) != 2 || !strings.Contains(m.Warnings[0], "1.00 CPU cores") || m.ServerVersion != "Troupe 2" {
		t.Errorf("another process: disturbed %v, warnings %q, version %q", m.Disturbed, m.Warnings, m.ServerVersion)
	}
}

func TestMergeExplainsAMissingConclusion(t *testing.T) {
	m, err := mergeWith(func(b *load.Result) { b.Conclusion = &load.Conclusion{Text: "The run was limited by its window."} })
	if err != nil || m.Conclusion != nil || !strings.Contains(strings.Join(m.MergeNotes, "\n"), "neither a conclusion") {
		t.Errorf("got %+v, error %v", m, err)
	}
}

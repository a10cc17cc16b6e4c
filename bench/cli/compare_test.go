//go:build full && unix

package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestKillsZeroSkipsFreezesUnlessTheyAreRequested(t *testing.T) {
	for _, arguments := range [][]string{{"--kills=0"}, {"--kills=0", "--freezes=101"}} {
		c := compareCommand()
		c.SetArgs(append(arguments, "--only=troupe", "--troupe=true", "--ensemble=3", "--kills-only"))
		c.SetErr(&strings.Builder{})
		want := []string{"at least one kill or freeze", "invalid number of freezes 101"}[len(arguments)-1]
		if err := c.Execute(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", arguments, err, want)
		}
	}
}

func TestQuietSuppressesStatusLines(t *testing.T) {
	for quiet, want := range map[bool]string{false: "round 1\n", true: ""} {
		var stderr strings.Builder
		c := &cobra.Command{}
		c.SetErr(&stderr)
		c.SetContext(t.Context())
		f := &compareFlags{quiet: quiet}
		_, _, stop := f.prepare(c)
		f.cfg.Say("round 1")
		stop()
		if stderr.String() != want {
			t.Errorf("quiet %v: printed %q, want %q", quiet, stderr.String(), want)
		}
	}
}

func TestSavedGoalsDoNotAffectTheExitCode(t *testing.T) {
	for failures, want := range map[string]bool{"goal missed: get": false, "no goal was checked: x": false, "crash,goal missed: get": true} {
		var saved compare.Comparison
		saved.Verdict, saved.Failures = load.VerdictFailed, strings.Split(failures, ",")
		if got := measurementFailed(&saved); got != want {
			t.Errorf("%s: got %v, want %v", failures, got, want)
		}
	}
}

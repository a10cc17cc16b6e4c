//go:build unix

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// report prints the tables, and writes them, the raw results, the page and the
// picture into the results directory.
func (f *compareFlags) report(c *cobra.Command, comparisons []*compare.Comparison) error {
	var failed error
	for _, comparison := range comparisons {
		f.judge(comparison)
		prefix := ""
		if f.both && comparison.Ensemble > 0 {
			prefix = "ensemble-"
		}
		failed = errors.Join(failed, writeResult(c, filepath.Join(f.out, prefix+"table.txt"), userfile.Text, comparison.WriteText),
			writeJSON(c, filepath.Join(f.out, prefix+"results.json"), comparison))
	}
	html, png := filepath.Join(f.out, "results.html"), filepath.Join(f.out, "results.png")
	failed = errors.Join(failed, writePage(c, page.OfComparisons(comparisons...), html, png))
	for _, comparison := range comparisons { // last, because standard output may be closed or blocked
		failed = errors.Join(failed, comparison.WriteTextWithin(c.OutOrStdout(), screen.Width(c.OutOrStdout())))
	}
	return failed
}

// These texts start the failures that --goals adds. Saved results contain them, so do not reword them.
const (
	goalMissed    = "goal missed: "
	noGoalChecked = "no goal was checked: "
)

// measurementFailed reports whether a saved run was interrupted, or failed for another reason than its goals.
func measurementFailed(saved *compare.Comparison) bool {
	onlyGoals := len(saved.Failures) > 0 && !slices.ContainsFunc(saved.Failures, func(failure string) bool {
		return !strings.HasPrefix(failure, goalMissed) && !strings.HasPrefix(failure, noGoalChecked)
	})
	return len(saved.Unanswered) > 0 || (saved.Verdict != "" && saved.Verdict != load.VerdictPassed && !onlyGoals)
}

// judge applies --goals to a comparison. An interrupted one keeps its verdict.
func (f *compareFlags) judge(comparison *compare.Comparison) {
	comparison.HideGoals = !f.goals
	if f.goals && comparison.Verdict == load.VerdictPassed && len(comparison.Goals()) == 0 {
		comparison.Conclude(errors.New(noGoalChecked+"goals need the loads of two servers, standalone or with --ensemble 3"), false)
	}
	for _, g := range comparison.Goals() {
		if f.goals && !g.Reached() && comparison.Verdict != load.VerdictInterrupted {
			comparison.Conclude(fmt.Errorf(goalMissed+"%s: %s (%s), goal %g", g.Measure, g.Figure, g.Unit, g.Bound), false)
		}
	}
}

// printSaved prints the tables of the file in --from.
func (f *compareFlags) printSaved(c *cobra.Command) error {
	var ignored []string
	c.Flags().Visit(func(flag *pflag.Flag) {
		if !slices.Contains([]string{"from", "goals", "quiet"}, flag.Name) {
			ignored = append(ignored, "--"+flag.Name)
		}
	})
	if len(ignored) > 0 {
		return wrongUse(fmt.Errorf("--from prints a saved run, so it cannot be combined with %s", strings.Join(ignored, ", ")))
	}
	saved, err := readResults(c, f.from, func(name string, in io.Reader) (*compare.Comparison, error) {
		var saved compare.Comparison
		decoder := json.NewDecoder(in)
		if err := decoder.Decode(&saved); err != nil || len(saved.Samples) == 0 {
			return nil, errors.Join(fmt.Errorf("read %s: it holds no results of troupe bench compare", name), err)
		}
		if decoder.More() {
			return nil, fmt.Errorf("read %s: more data follows the first run, but --from prints only one", name)
		}
		return &saved, nil
	})
	if err != nil {
		return err
	}
	var failed error
	if measurementFailed(saved) {
		failed = errors.New("the saved run failed or was interrupted")
	}
	f.judge(saved)
	var s strings.Builder
	_ = saved.WriteTextWithin(&s, screen.Width(c.OutOrStdout())) // A Builder does not fail.
	_, err = io.WriteString(c.OutOrStdout(), text.PrintableLines(s.String()))
	return errors.Join(unlessPipeClosed(err), failed)
}

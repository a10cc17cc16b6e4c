//go:build unix

package cli

import (
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/diff"
	"github.com/troupekeeper/troupe/messages/text"
)

const regressionFlag = "fail-on-regression"

func diffCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "diff A.json B.json", Short: "Compare the saved results of two runs",
		Long: `Compare the saved results of two runs, such as the same load against two clusters.
The files come from --json of any scenario or workload, or from compare or grow.
Each metric is shown with its change from A to B and with its spread: between rounds or
repeated results if the file has them, otherwise between the intervals of the time series.
A change is better or worse if the two spreads do not overlap, or if it exceeds a factor of 2
and rests on enough samples. To use repeated runs, concatenate their files.

The exit code depends on which run is better only with --fail-on-regression. It is then 1 if a
metric is worse by more than the tolerance, unless the change is within the spread. Tail latencies,
rare request types and server usage count only with the verdict "worse". It is also 1 if B failed,
was interrupted, has a higher error rate or lacks metrics, or if the loads differ.`,
		Example: `  troupe bench mixed --servers old:2181 --json old.json
  troupe bench mixed --servers new:2181 --json new.json
  troupe bench diff old.json new.json --html diff.html
  troupe bench diff old.json new.json --fail-on-regression=20%`,
		Args: func(c *cobra.Command, files []string) error {
			if len(files) == 3 && c.Flags().Changed(regressionFlag) {
				return wrongUse(errors.New("expected two result files, got 3: write a tolerance as --fail-on-regression=10%"))
			}
			if len(files) != 2 {
				return wrongUse(fmt.Errorf("expected two result files, got %d: run troupe bench diff A.json B.json", len(files)))
			}
			return nil
		},
		RunE: f.diff,
	}
	set := c.Flags()
	set.StringVar(&f.json, "json", "", "write the differences as JSON to this file; - prints JSON instead of the tables")
	set.StringVar(&f.html, "html", "", "write an HTML report with tables and charts to this file")
	set.StringVar(&f.png, "png", "", "write the charts as a PNG image to this file")
	set.String(regressionFlag, "", "exit with 1 if B is worse than A by more than this `percentage`, or is not comparable")
	set.Lookup(regressionFlag).NoOptDefVal = "10%"
	return c
}

func (f *flags) diff(c *cobra.Command, files []string) error {
	tolerance, err := toleranceOf(c)
	if err := errors.Join(err, f.checkResultFiles(c), f.checkNotInput(files)); err != nil {
		return wrongUse(err)
	}
	a, errA := readResults(c, files[0], diff.Read)
	b, errB := readResults(c, files[1], diff.Read)
	if err := errors.Join(errA, errB); err != nil {
		return errors.New(text.PrintableLines(err.Error()))
	}
	d := diff.Of(a, b)
	var regression error
	if c.Flags().Changed(regressionFlag) {
		regression = d.CheckRegression(tolerance)
	}
	if len(d.Changes) == 0 {
		return errors.Join(f.output(c, d.WriteText, d, nil), writePage(c, d.Page(), f.html, ""),
			fmt.Errorf("%s and %s have no metric in common: compare two runs of the same scenario that received answers", d.A.File, d.B.File))
	}
	return errors.Join(f.output(c, d.WriteText, d, d.Page()), regression)
}

// toleranceOf returns the percentage of --fail-on-regression, or 0 without that flag.
func toleranceOf(c *cobra.Command) (float64, error) {
	flag := c.Flags().Lookup(regressionFlag)
	if !flag.Changed {
		return 0, nil
	}
	percent, err := strconv.ParseFloat(strings.TrimSuffix(flag.Value.String(), "%"), 64)
	if err != nil || percent < 0 || math.IsNaN(percent) || math.IsInf(percent, 0) {
		return 0, fmt.Errorf("invalid --%s=%q: specify a percentage of 0 or more, such as 10%%", regressionFlag, flag.Value)
	}
	return percent, nil
}

// checkNotInput rejects an output file that is one of the files to compare.
func (f *flags) checkNotInput(files []string) error {
	for _, output := range []string{f.json, f.html, f.png} {
		out, err := os.Stat(output)
		if err != nil {
			continue
		}
		for _, input := range files {
			if in, err := os.Stat(input); err == nil && in.Mode().IsRegular() && os.SameFile(in, out) {
				return fmt.Errorf("cannot write the report to %s: it is one of the files to compare; specify another name", output)
			}
		}
	}
	return nil
}

//go:build unix

package cli

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/diff"
	"github.com/troupekeeper/troupe/messages"
)

func diffCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "diff A.json B.json", Short: "Compare the saved results of two runs",
		Long: `Compare the saved results of two runs, such as the same load against two clusters.
The files come from --json of any scenario or workload, or from compare or grow.
Each metric is shown with its change from A to B and with its spread: between rounds or
repeated results if the file has them, otherwise between the intervals of the time series.
A change is better or worse only if the two spreads do not overlap. To use repeated runs,
concatenate their files. The exit code does not depend on which run is better.`,
		Example: `  troupe bench mixed --servers old:2181 --json old.json
  troupe bench mixed --servers new:2181 --json new.json
  troupe bench diff old.json new.json --html diff.html`,
		Args: func(_ *cobra.Command, files []string) error {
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
	return c
}

func (f *flags) diff(c *cobra.Command, files []string) error {
	c.SilenceUsage = true
	if err := errors.Join(f.checkResultFiles(c), f.checkNotInput(files)); err != nil {
		return wrongUse(err)
	}
	a, errA := readResults(c, files[0], diff.Read)
	b, errB := readResults(c, files[1], diff.Read)
	if err := errors.Join(errA, errB); err != nil {
		return errors.New(messages.PrintableLines(err.Error()))
	}
	d := diff.Of(a, b)
	if len(d.Changes) == 0 {
		return errors.Join(f.output(c, d.WriteText, d, nil),
			fmt.Errorf("%s and %s have no metric in common: compare two runs of the same scenario that received answers", d.A.File, d.B.File))
	}
	return f.output(c, d.WriteText, d, d.Page())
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

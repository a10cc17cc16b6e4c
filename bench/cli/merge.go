//go:build unix

package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/diff"
	"github.com/troupekeeper/troupe/messages/text"
)

func mergeCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "merge A.json B.json [MORE.json...]", Short: "Combine the saved results of generators that ran at the same time",
		Long: `Combine the saved results of generators that ran the same load at the same time.
Throughput and errors are added, and percentiles are recalculated from the latency histograms.
Start the generators together with --start-at. The exit code is 1 if the files cannot be merged,
or if one of the runs failed, for example with errors, a missed rate or a missed threshold.`,
		Example: `  troupe bench write -s zk1:2181 --start-at 14:30:00 --json a.json    # on one machine
  troupe bench write -s zk1:2181 --start-at 14:30:00 --json b.json    # on another
  troupe bench merge a.json b.json --html total.html`,
		Args: func(_ *cobra.Command, files []string) error {
			if len(files) < 2 {
				return wrongUse(fmt.Errorf("expected at least two result files, got %d: run troupe bench merge A.json B.json", len(files)))
			}
			return nil
		},
		RunE: f.merge,
	}
	set := c.Flags()
	set.StringVar(&f.json, "json", "", "write the merged results as JSON to this file; - prints JSON instead of the table")
	set.StringVar(&f.html, "html", "", "write an HTML report with results and charts to this file")
	set.StringVar(&f.png, "png", "", "write the charts as a PNG image to this file")
	return c
}

func (f *flags) merge(c *cobra.Command, names []string) error {
	if err := errors.Join(f.checkResultFiles(c), f.checkNotInput(names)); err != nil {
		return wrongUse(err)
	}
	var files []diff.File
	for _, name := range names {
		file, err := readResults(c, name, diff.ReadFile)
		if err != nil {
			return errors.New(text.Printable(err.Error()))
		}
		files = append(files, file)
	}
	results, err := diff.Merge(files)
	if err != nil {
		return errors.New(text.Printable(err.Error()))
	}
	failed := f.write(c, results, "")
	for _, r := range results {
		if err := r.Judge(); err != nil {
			if r.Conclusion != nil {
				err = concluded(err)
			}
			failed = errors.Join(failed, errors.New(text.PrintableLines(err.Error())))
		}
	}
	return failed
}

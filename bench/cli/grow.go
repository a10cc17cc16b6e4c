//go:build unix

package cli

import (
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/grow"
	"github.com/troupekeeper/troupe/bench/page"
)

// growFlags are what the growth has beyond its configuration.
type growFlags struct {
	cfg     grow.Config
	find    compareFlags // finds the subjects
	largest map[string]*int
}

func growCommand() *cobra.Command {
	f := &growFlags{cfg: grow.DefaultConfig(), largest: make(map[string]*int)}
	c := &cobra.Command{
		Use: "grow", Short: "Measure how performance scales with connections, znodes, values, children, watches and servers", Args: cobra.NoArgs,
		Long: `Measure how the cost of operations scales with the number of connections, znodes, children of one
node, watches and ensemble members, and with the value size. Each of these parameters produces one curve,
measured at powers of ten up to the maximum that its flag sets; 0 skips the curve. ZooKeeper and Troupe
run alternately, each on fresh servers. The raw data, an HTML report and a PNG image with a chart per curve
go to --out. Ctrl-C stops the run early and saves the results so far.

--large takes a tree like ClickHouse's through fill, snapshot, restart and a follower's first sync. With it,
other curves run only if their flags are given, and there is no time limit unless --timeout is given.`,
		Example: `  troupe bench grow --troupe ./troupe
  troupe bench grow --only troupe --connections 10000 --znodes 10000000 --children 1000000 --watches 1000000 --servers 7
  troupe bench grow --only troupe --large 50000000`,
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return f.run(c) }
	set := c.Flags()
	for _, curve := range grow.Curves() {
		f.largest[curve.Name] = set.Int(curve.Name, curve.Usual, "maximum number of "+curve.Title)
	}
	set.Lookup("value").Usage = "maximum value size in bytes"
	set.IntVar(&f.cfg.LargestSync, "large-sync", 0, "maximum size at which --large includes a follower's first sync, which needs memory for "+
		"two servers (0 for all sizes)")
	f.find.bindSubjects(set)
	set.DurationVar(&f.cfg.Warmup, "warmup", f.cfg.Warmup, "how long to run the load before each measurement; 20 times as long, "+
		"up to 10s, the first time that a server receives it")
	set.DurationVar(&f.cfg.Measure, "measure", f.cfg.Measure, "duration of each measurement")
	set.DurationVar(&f.cfg.Patience, "timeout", f.cfg.Patience, "time limit for measuring one point of a curve; the curve ends at the first "+
		"point that exceeds it (0 for no limit)")
	addDirFlag(set, &f.cfg.Dir)
	set.StringVarP(&f.find.out, "out", "o", "bench-grow", "directory for the raw data, the HTML report, the PNG image and the server logs")
	return c
}

func (f *growFlags) run(c *cobra.Command) error {
	ctx, clear, stop := f.find.prepare(c)
	defer stop()
	f.cfg.Say, f.cfg.Progress = f.find.cfg.Say, f.find.cfg.Progress
	large, given := *f.largest["large"] != 0, c.Flags().Changed
	for name, largest := range f.largest {
		if f.cfg.Largest[name] = *largest; large && !given(name) {
			f.cfg.Largest[name] = 0
		}
	}
	if large && !given("timeout") && !given("patience") {
		f.cfg.Patience = 0
	}
	if err := f.find.subjects(); err != nil {
		return err
	}
	f.cfg.Subjects = f.find.cfg.Subjects
	if err := f.cfg.Validate(); err != nil {
		return wrongUse(err)
	}
	var err error
	if f.cfg.LogDir, err = f.find.folder(c, "growth.json", "growth.html", "growth.png"); err != nil {
		return err
	}
	remove, err := useScratchDir(&f.cfg.Dir)
	if err != nil {
		return err
	}
	defer remove()
	growth, failed := grow.Run(ctx, f.cfg)
	clear()
	if growth == nil {
		return failed
	}
	if failed != nil && ctx.Err() != nil {
		failed = errors.New("interrupted; the output directory contains the results so far")
	}
	in := func(name string) string { return filepath.Join(f.find.out, name) }
	err = errors.Join(writeJSON(c, in("growth.json"), growth), writePage(c, page.OfGrowth(growth), in("growth.html"), in("growth.png")))
	for _, failure := range growth.Failures {
		if f.find.quiet && (failed == nil || failure != failed.Error()) {
			fmt.Fprintln(c.ErrOrStderr(), failure)
		}
	}
	if err == nil && len(growth.Points) > 0 {
		fmt.Fprintf(c.OutOrStdout(), "%d results; see %s, and growth.png and growth.json in the same "+
			"directory\n", len(growth.Points), in("growth.html"))
	}
	return errors.Join(err, failed)
}

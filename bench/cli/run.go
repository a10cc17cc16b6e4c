//go:build unix

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/workload"
)

// runFlags are the flags of `bench run`.
type runFlags struct {
	flags
	list, print, check bool
	scale              float64
}

func runCommand() *cobra.Command {
	f := &runFlags{}
	c := &cobra.Command{
		Use: "run FILE|NAME", Short: "Run a workload from a YAML file, or a bundled workload",
		Long: `Run a workload from a YAML file (- for standard input), or a bundled workload. The run creates its
own nodes below --root and removes them afterwards. The exit code is 1 if a reply is wrong, refused or
missing or if a rate or threshold is not met, and 2 if the workload is invalid.
See "troupe help workloads".` + limitHelp + `

Bundled workloads:
  ` + strings.Join(workload.Names(), "\n  "),
		Example: `  troupe bench run --list
  troupe bench run multi
  troupe bench run --print mixed-ramp > mine.yaml
  troupe bench run mine.yaml --json mine.json`,
		Args: cobra.MaximumNArgs(1), RunE: f.run,
		ValidArgsFunction: cobra.FixedCompletions(workload.Names(), cobra.ShellCompDirectiveDefault),
	}
	f.bind(c)
	set := c.Flags()
	set.BoolVar(&f.list, "list", false, "list the bundled workloads")
	set.BoolVar(&f.print, "print", false, "print the workload's YAML instead of running it")
	set.BoolVar(&f.check, "check", false, "validate the workload without connecting to a server")
	set.Float64Var(&f.scale, "scale", 1, "multiply the numbers of clients, nodes and repetitions, the rates and the durations by this factor")
	f.bindStart(c)
	f.bindFindRate(c)
	set.DurationVarP(&f.cfg.Duration, "duration", "d", 0, "length of each step of --find-rate; by default, the duration of the phase")
	for _, unused := range []string{"keys", "size"} {
		_ = set.MarkHidden(unused) // fails only for a flag that does not exist
	}
	return c
}

func (f *runFlags) run(c *cobra.Command, args []string) error {
	c.SilenceUsage = true
	switch {
	case f.list && (len(args) > 0 || f.print || f.check), f.print && (f.check || f.scale != 1):
		return wrongUse(errors.New("--list takes no workload, and --print cannot be combined with --check or --scale"))
	case f.list:
		return listWorkloads(c.OutOrStdout())
	case len(args) == 0:
		return wrongUse(errors.New("specify a workload file or the name of a bundled workload; --list shows the names"))
	case c.Flags().Changed("duration") && !c.Flags().Changed("find-rate"):
		return wrongUse(errors.New("--duration applies only to --find-rate: edit the workload's phases, or use --scale"))
	case c.Flags().Changed("keys") || c.Flags().Changed("size"):
		return wrongUse(errors.New("--keys and --size do not apply to a workload: edit its tree, or use --scale"))
	}
	ctx, stop := interruptible(c)
	defer stop()
	w, err := workload.Read(ctx, args[0], c.InOrStdin())
	if err == nil && f.scale != 1 {
		w, err = w.Scaled(f.scale)
	}
	switch {
	case err != nil:
		return wrongUse(err)
	case f.print:
		_, err = c.OutOrStdout().Write(w.Text())
		return err
	case f.check:
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s is valid (%s)\n", w.Name, w.Summary())
		return err
	}
	if err := f.connect(c); err != nil {
		return err
	}
	if err := f.flags.check(nil); err != nil {
		return err
	}
	if c.Flags().Changed("find-rate") {
		return f.findWorkloadRate(ctx, c, w)
	}
	if err := f.schedule(c, false); err != nil { // each run of a workload has its own root
		return err
	}
	f.identifyServers(ctx) // after an interruption, the servers can no longer be queried
	return f.measure(ctx, c, w)
}

// measure runs the workload and prints its results, also after a failure.
func (f *runFlags) measure(ctx context.Context, c *cobra.Command, w *workload.Workload) error {
	clearProgress := f.progress(c.ErrOrStderr())
	report, err := workload.Run(ctx, f.cfg, w)
	clearProgress()
	for _, warning := range report.Warnings {
		_, _ = fmt.Fprintln(c.ErrOrStderr(), "warning:", warning)
	}
	if len(report.Results) == 0 {
		return err
	}
	var summary strings.Builder
	if err == nil {
		fmt.Fprintf(&summary, "%s: the measured phases took %.3f s\n", w.Name, report.Elapsed.Seconds())
	}
	for _, r := range report.Results {
		for _, t := range r.Thresholds {
			if line := "threshold met: " + t.Text + "\n"; t.Met && !strings.Contains(summary.String(), line) {
				summary.WriteString(line)
			}
		}
	}
	out := c.OutOrStdout()
	if f.stdoutTaken() {
		out = c.ErrOrStderr()
	}
	err = f.write(c, report.Results)
	if _, printErr := io.WriteString(out, summary.String()); err == nil {
		err = printErr
	}
	return errors.Join(err, report.Err())
}

func listWorkloads(out io.Writer) error {
	for _, name := range workload.Names() {
		w, err := workload.Load(name)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(out, "%-17s %s\n", name, w.Description); err != nil {
			return err
		}
	}
	return nil
}

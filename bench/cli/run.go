//go:build unix

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/workload"
)

// runFlags are the flags of `bench run`.
type runFlags struct {
	flags
	list, print, check bool
	scale              float64
	scenarios          []*cobra.Command
	scenarioFlags      []string // the names of the flags that do not apply to a workload
}

func runCommand(scenarios []*cobra.Command) *cobra.Command {
	f := &runFlags{scenarios: scenarios}
	names := workload.Names()
	for _, s := range scenarios {
		if !slices.Contains(names, s.Name()) {
			names = append(names, s.Name())
		}
	}
	c := &cobra.Command{
		Use: "run FILE|NAME", Short: "Run a workload file, a bundled workload or a built-in scenario",
		Long: `Run a workload from a YAML file (- for standard input), or a bundled workload. The run creates its
own nodes below --root and removes them afterwards. The exit code is 1 if a reply is wrong, refused or
missing or if a rate or threshold is not met, and 2 if the workload is invalid.
See "troupe help workloads".

NAME may also be a built-in scenario: "troupe bench run read -c 4" is "troupe bench read -c 4".` + limitHelp + `

Bundled workloads:
  ` + strings.Join(workload.Names(), "\n  "),
		Example: `  troupe bench run --list
  troupe bench run multi
  troupe bench run --print mixed-ramp > mine.yaml
  troupe bench run mine.yaml --rate 2000 --duration 1m --json mine.json`,
		Args: cobra.MaximumNArgs(1), RunE: f.run,
		ValidArgsFunction: cobra.FixedCompletions(names, cobra.ShellCompDirectiveDefault),
	}
	f.bind(c)
	set := c.Flags()
	set.BoolVar(&f.list, "list", false, "list the bundled workloads")
	set.BoolVar(&f.print, "print", false, "print the workload's YAML instead of running it")
	set.BoolVar(&f.check, "check", false, "validate the workload and print the memory that it needs, without connecting to a server")
	set.Float64Var(&f.scale, "scale", 1, "multiply the numbers of clients, nodes and repetitions, the rates and the durations by this factor")
	f.bindStart(c)
	f.bindFindRate(c)
	set.Float64Var(&f.cfg.Rate, "rate", 0, "operations per second in the fastest measured phase; other rates keep their proportions")
	set.DurationVarP(&f.cfg.Duration, "duration", "d", 0, "duration of each measured phase that has one, or of each step of --find-rate")
	f.bindScenarios(set)
	return c
}

func (f *runFlags) run(c *cobra.Command, args []string) error {
	switch {
	case f.list && (len(args) > 0 || f.print || f.check), f.print && (f.check || f.scale != 1 || f.cfg.Rate != 0 || f.cfg.Duration != 0):
		return wrongUse(errors.New("--list takes no workload, and --print cannot be combined with --check, --scale, --rate or --duration"))
	case f.list:
		return listWorkloads(c.OutOrStdout())
	case len(args) == 0:
		return wrongUse(errors.New("specify a workload file or the name of a bundled workload; --list shows the names"))
	case f.scenario(args[0]) != nil && !isWorkload(args[0]):
		return runScenario(c, f.scenario(args[0]))
	}
	ctx, stop := interruptible(c)
	defer stop()
	w, err := f.read(ctx, c, args[0])
	switch {
	case err != nil:
		return wrongUse(err)
	case f.print:
		_, err = c.OutOrStdout().Write(w.Text())
		return err
	case f.check:
		_, err = fmt.Fprintf(c.OutOrStdout(), "%s is valid (%s)\n%s\n", w.Name, w.Summary(), w.Needs())
		return err
	}
	if err := f.flags.check(c); err != nil {
		return err
	}
	if c.Flags().Changed("find-rate") {
		return f.findWorkloadRate(ctx, c, w)
	}
	if err := f.schedule(c, false); err != nil { // each run of a workload has its own root
		return err
	}
	return f.measure(ctx, c, w)
}

// read reads the workload and applies the flags to it.
func (f *runFlags) read(ctx context.Context, c *cobra.Command, name string) (*workload.Workload, error) {
	w, err := workload.Read(ctx, name, c.InOrStdin())
	if err == nil {
		err = f.rejectScenarioFlags(c, name)
	}
	if err == nil && f.scale != 1 {
		w, err = w.Scaled(f.scale)
	}
	set := c.Flags()
	switch {
	case err != nil || f.print || set.Changed("find-rate") && !f.check:
		return w, err
	case set.Changed("rate") && f.cfg.Rate == 0, set.Changed("duration") && f.cfg.Duration == 0:
		return nil, errors.New("--rate and --duration must be above 0 for a workload; omit them to use the values in the file")
	}
	if w, err = w.With(f.cfg.Rate, f.cfg.Duration); err != nil {
		return nil, err
	}
	return w, w.Validate()
}

// measure runs the workload and prints its results, also after a failure.
func (f *runFlags) measure(ctx context.Context, c *cobra.Command, w *workload.Workload) error {
	watcher := f.watch(ctx)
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
		watcher.Conclude(r, false)
		for _, t := range r.Thresholds {
			if line := "threshold met: " + t.Text + "\n"; t.Met && !strings.Contains(summary.String(), line) {
				summary.WriteString(line)
			}
		}
	}
	err = f.write(c, report.Results, summary.String())
	if f.stdoutTaken() {
		_, _ = io.WriteString(c.ErrOrStderr(), summary.String())
	}
	return errors.Join(err, concluded(report.Err()))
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

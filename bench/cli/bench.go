//go:build unix

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/client"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
	protocol "github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const (
	// sessionsUsage describes the flag --sessions.
	sessionsUsage = "number of connections, each with its own session; more than 60 per server need a higher maxClientCnxns there"
	// limitHelp ends the help of a scenario whose default exceeds a server's default connection limit.
	limitHelp = `

By default a server accepts only 60 connections from one address (maxClientCnxns). For more, start
Troupe with "--set maxClientCnxns=0", or add maxClientCnxns=0 to ZooKeeper's zoo.cfg.`
)

// flags are what most scenarios understand.
type flags struct {
	cfg     load.Config
	servers string
	json    string
	html    string
	png     string
	quiet   bool
	version *string // see identifyServers
	startAt string
	goal    string
	admin   string
	access  *connect.Flags // nil for a server of this process
}

// bind adds the flags that every scenario has.
func (f *flags) bind(c *cobra.Command) {
	f.cfg = load.DefaultConfig()
	set := c.Flags()
	set.StringVarP(&f.servers, "servers", "s", strings.Join(f.cfg.Servers, ","),
		"comma-separated host[:port] of the servers; --server is a synonym")
	f.access = connect.Add(set, map[string]string{"server": "servers"})
	acceptServerFlag(set)
	f.access.Named = true // see requireTarget
	f.access.Complete(c)
	set.StringVar(&f.cfg.Keys.Root, "root", f.cfg.Keys.Root, "znode under which all keys are created")
	set.IntVar(&f.cfg.Keys.Count, "keys", f.cfg.Keys.Count, "number of keys")
	set.IntVar(&f.cfg.Keys.ValueBytes, "size", f.cfg.Keys.ValueBytes, "size of each value in bytes")
	set.DurationVar(&f.cfg.SessionTimeout, "session-timeout", f.cfg.SessionTimeout, "session timeout to request")
	set.DurationVar(&f.cfg.ReplyTimeout, "reply-timeout", f.cfg.ReplyTimeout, "maximum time to wait for a reply")
	set.IntSliceVar(&f.cfg.ServerPIDs, "pid", nil, "process IDs of the servers on this machine, to measure their CPU and memory usage")
	set.StringVar(&f.json, "json", "", "write the results as JSON to this file; - prints JSON instead of the table")
	set.StringVar(&f.html, "html", "", "write an HTML report with results and charts to this file")
	set.StringVar(&f.png, "png", "", "write the charts as a PNG image to this file")
	set.BoolVarP(&f.quiet, "quiet", "q", false, "do not show progress")
}

// acceptServerFlag makes --server, the flag of the other commands, a synonym of --servers.
func acceptServerFlag(set *pflag.FlagSet) {
	normalize := set.GetNormalizeFunc()
	set.SetNormalizeFunc(func(set *pflag.FlagSet, name string) pflag.NormalizedName {
		if name == "server" {
			return "servers"
		}
		return normalize(set, name)
	})
}

// bindLoad adds the flags that shape the load.
func (f *flags) bindLoad(c *cobra.Command) {
	set := c.Flags()
	set.IntVarP(&f.cfg.Sessions, "sessions", "c", f.cfg.Sessions, sessionsUsage)
	set.IntVarP(&f.cfg.Window, "window", "w", f.cfg.Window, "outstanding requests per connection; with --rate, as many as needed by default")
	set.IntVar(&f.cfg.Threads, "threads", f.cfg.Threads, "number of load generator threads")
	set.Float64Var(&f.cfg.Rate, "rate", 0, "operations per second for an open loop; 0 runs a closed loop")
	set.StringVar(&f.cfg.Distribution.Name, "dist", "uniform", "key distribution: uniform or zipf")
	set.Float64Var(&f.cfg.Distribution.Exponent, "zipf", 0.99, "exponent of the zipf distribution")
	f.bindTime(c)
	f.bindFindRate(c)
}

// bindTime adds the flags of a run that ends by time.
func (f *flags) bindTime(c *cobra.Command) {
	c.Flags().DurationVar(&f.cfg.Warmup, "warmup", f.cfg.Warmup, "how long to run the load before measuring")
	c.Flags().DurationVarP(&f.cfg.Duration, "duration", "d", f.cfg.Duration, "how long to measure")
	c.Flags().Int64VarP(&f.cfg.Requests, "requests", "n", 0, "number of requests to measure, instead of a duration and without a warm-up")
	f.bindStart(c)
}

// runAll runs scenarios one after the other and reports on them together.
func (f *flags) runAll(c *cobra.Command, scenarios ...load.Scenario) error {
	ctx, stop := interruptible(c)
	defer stop()
	if err := f.check(c, scenarios...); err != nil {
		return err
	}
	if c.Flags().Changed("find-rate") {
		return f.findScenarioRate(ctx, c, scenarios[0])
	}
	if err := f.schedule(c, slices.ContainsFunc(scenarios, func(s load.Scenario) bool { return s.Exclusive })); err != nil {
		return err
	}
	if scenarios[0].Prepare != nil && !scenarios[0].Exclusive {
		f.shareKeys(c)
	}
	watcher := f.watch(ctx)
	clear := f.progress(c.ErrOrStderr())
	var results []*load.Result
	var failed error
	for _, scenario := range scenarios {
		r, err := load.Run(ctx, f.cfg, scenario)
		clear()
		if err != nil {
			return errors.Join(failed, f.writeFailure(c, results, scenario, err))
		}
		results = append(results, r)
		watcher.Conclude(r, false)
		failed = errors.Join(failed, concluded(r.Judge()))
		f.cfg.StartAt = time.Time{} // the next scenario follows immediately
		if r.Interrupted {
			break
		}
	}
	return errors.Join(failed, f.write(c, results, ""))
}

// writeFailure writes the results so far with the reason why a scenario could not run, and returns that reason. Without results it still
// replaces the result files, so that those of an earlier run cannot pass for this one's.
func (f *flags) writeFailure(c *cobra.Command, results []*load.Result, s load.Scenario, err error) error {
	if errors.Is(err, context.Canceled) {
		err = fmt.Errorf("%s: interrupted before the measurement", s.Name)
	}
	if len(results) > 0 {
		results[len(results)-1].Conclude(err, false)
		return errors.Join(err, f.write(c, results, ""))
	}
	results = []*load.Result{{Scenario: s.Name, Title: s.Title, Servers: f.cfg.Servers, Outcome: load.NewOutcome(err, false)}}
	return errors.Join(err, f.output(c, func(io.Writer, int) error { return nil }, results, page.OfResults(results)))
}

// connect finds out which servers are meant, and how to reach them.
func (f *flags) connect(c *cobra.Command) error {
	if err := f.checkResultFiles(c); err != nil {
		return wrongUse(err)
	}
	if f.access != nil {
		if err := requireTarget(c, f.servers); err != nil {
			return err
		}
		f.access.Ask = connect.AskAtTerminal()
		to, err := f.access.Connection()
		if err != nil {
			return wrongUse(err)
		}
		for _, note := range to.Notes {
			fmt.Fprintln(c.ErrOrStderr(), "warning:", note)
		}
		if c.Flags().Changed("context") && !c.Flags().Changed("servers") {
			return wrongUse(fmt.Errorf("the context %s has no server: pass --servers", to.Context.Name))
		}
		f.cfg.Access = client.Access{TLS: to.TLS, SASL: to.SASL, Auth: to.Auth}
	}
	servers, chroot, err := protocol.ParseServers(f.servers)
	if err != nil {
		return wrongUse(fmt.Errorf("--servers must be host:port or host, separated by commas: %w", err))
	}
	if !strings.HasPrefix(f.cfg.Keys.Root, "/") { // the chroot would hide the error
		return wrongUse(f.cfg.Keys.Validate())
	}
	f.cfg.Servers, f.cfg.Keys.Root = servers, chroot+f.cfg.Keys.Root
	if f.access != nil {
		leftoversOf(c).flags.Store(f)
	}
	return nil
}

// check resolves the servers and validates the flags, before anything is sent.
func (f *flags) check(c *cobra.Command, scenarios ...load.Scenario) error {
	f.countInstead(c)
	if err := f.connect(c); err != nil {
		return err
	}
	err := f.cfg.Validate()
	for _, s := range scenarios {
		if err == nil && s.Check != nil {
			if err = s.Check(f.cfg); err != nil {
				err = fmt.Errorf("%s: %w", s.Name, err)
			}
		}
	}
	return wrongUse(err)
}

// countInstead leaves out the times that a number of requests replaces, unless
// they were asked for.
func (f *flags) countInstead(c *cobra.Command) {
	if f.cfg.Requests == 0 {
		return
	}
	if !c.Flags().Changed("warmup") {
		f.cfg.Warmup = 0
	}
	if !c.Flags().Changed("duration") {
		f.cfg.Duration = 0
	}
}

// progress arranges for a progress line if standard error is a terminal.
func (f *flags) progress(stderr io.Writer) (clear func()) {
	if f.quiet || screen.Width(stderr) == 0 {
		return func() {}
	}
	f.cfg.Progress, clear = load.ProgressLine(stderr)
	return clear
}

// write saves the results, and prints their table, further lines of notes and the conclusion.
func (f *flags) write(c *cobra.Command, results []*load.Result, notes string) error {
	version := f.identifyServers(c.Context())
	for _, r := range results {
		r.ServerVersion = cmp.Or(r.ServerVersion, version)
	}
	table := func(w io.Writer, width int) error {
		if err := load.WriteTextWithin(w, results, width); err != nil {
			return err
		}
		_, err := io.WriteString(w, notes+load.ConclusionOf(results).Format(width))
		return err
	}
	return f.output(c, table, results, page.OfResults(results))
}

// second is the unit of the figures that start-up prints.
const second = float64(time.Second)

//go:build unix

package cli

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/internal/baseline"
	"github.com/troupekeeper/troupe/bench/internal/diff"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/text"
)

// steadyCommand is a scenario with the usual flags and nothing else.
func steadyCommand(use, short string, scenario load.Scenario) *cobra.Command {
	return shapedCommand(use, short, func(*pflag.FlagSet) {}, func() (load.Scenario, error) { return scenario, nil })
}

// shapedCommand is a scenario with the usual flags and one that shapes it.
func shapedCommand(use, short string, shape func(*pflag.FlagSet), scenario func() (load.Scenario, error)) *cobra.Command {
	f := &flags{}
	c := &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs}
	c.RunE = func(c *cobra.Command, _ []string) error {
		s, err := scenario()
		if err != nil {
			return wrongUse(err)
		}
		return f.runAll(c, s)
	}
	f.bind(c)
	f.bindLoad(c)
	shape(c.Flags())
	return c
}

func mixedCommand() *cobra.Command {
	var reads int
	return shapedCommand("mixed", "Get and set random keys",
		func(set *pflag.FlagSet) { set.IntVar(&reads, "reads", 70, "percentage of reads") },
		func() (load.Scenario, error) { return scenario.Mixed(reads) })
}

func prodMixCommand() *cobra.Command {
	c := steadyCommand("prod-mix", "Simulate a production workload: mostly reads, with some of every other operation", scenario.ProdMix())
	c.Long = c.Short + `. The mix is:

  65%  get
   5%  get that sets a watch
  10%  exists
   5%  list children
   7%  set, which fires the watches
   3%  create an ephemeral sequential node
   3%  delete such a node
   2%  multi of 4 sets`
	return c
}

func createCommand() *cobra.Command {
	var kind string
	return shapedCommand("create", "Create new keys and delete each one afterwards",
		func(set *pflag.FlagSet) {
			set.StringVar(&kind, "kind", "plain", "node type: plain, sequential, ephemeral or ephemeral-sequential")
		},
		func() (load.Scenario, error) {
			parsed, err := wire.ParseCreateKind(kind)
			return scenario.CreateDeleteOf(parsed), err
		})
}

func multiCommand() *cobra.Command {
	var sets int
	return shapedCommand("multi", "Set several keys in each transaction",
		func(set *pflag.FlagSet) { set.IntVar(&sets, "sets", 10, "number of sets per transaction") },
		func() (load.Scenario, error) { return scenario.Multi(sets) })
}

// bigCommand is the mix with values that do not fit into one read call.
func bigCommand() *cobra.Command {
	var reads int
	c := shapedCommand("big", "Get and set large values (256 KiB by default)",
		func(set *pflag.FlagSet) { set.IntVar(&reads, "reads", 50, "percentage of reads") },
		func() (load.Scenario, error) {
			s, err := scenario.Mixed(reads)
			s.Name = "big"
			return s, err
		})
	const keys, size = 64, 256 << 10
	setDefault(c, "keys", keys)
	setDefault(c, "size", size)
	return c
}

// recipeCommand is a recipe, in which the sessions wait for each other.
func recipeCommand(use, short string, sessions int, scenario load.Scenario) *cobra.Command {
	f := &flags{}
	c := &cobra.Command{Use: use, Short: short, Args: cobra.NoArgs}
	c.RunE = func(c *cobra.Command, _ []string) error { return f.runAll(c, scenario) }
	f.bind(c)
	c.Flags().IntVarP(&f.cfg.Sessions, "sessions", "c", sessions, sessionsUsage)
	if use == "queue" {
		c.Flags().IntVarP(&f.cfg.Window, "window", "w", f.cfg.Window, "outstanding requests per connection")
	}
	f.bindTime(c)
	return c
}

// setDefault gives a flag another default, in the help too.
func setDefault(c *cobra.Command, name string, value int) {
	flag := c.Flags().Lookup(name)
	flag.DefValue = strconv.Itoa(value)
	if err := flag.Value.Set(flag.DefValue); err != nil {
		panic(err) // a number
	}
}

func idleCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "idle", Short: "Hold sessions that do nothing but ping", Args: cobra.NoArgs,
		Long: "Hold sessions that do nothing but ping. With --pid, report how much the server's memory grew per session.\n" +
			"That understates the cost of a session if the server reuses free memory." + limitHelp,
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return f.runAll(c, scenario.Idle()) }
	f.bind(c)
	f.cfg.Sessions, f.cfg.Warmup = 5000, 0
	c.Flags().IntVarP(&f.cfg.Sessions, "sessions", "c", f.cfg.Sessions, "number of sessions to hold")
	f.bindTime(c)
	return c
}

func stormCommand() *cobra.Command {
	f := &flags{}
	watchers := 1000
	c := &cobra.Command{
		Use: "storm", Short: "Set a key that many sessions watch and time the notifications", Args: cobra.NoArgs,
		Long: `Set a key that many sessions watch. Measure the latency of each watch event, and the time until the
last watcher is notified. Watchers immediately read the key again to renew their watch. The key is
set again when all watches have been renewed.` + limitHelp,
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		f.cfg.Sessions = watchers + 1
		return f.runAll(c, scenario.Storm())
	}
	f.bind(c)
	c.Flags().IntVar(&watchers, "watchers", watchers, "number of watching sessions")
	f.bindTime(c)
	return c
}

func fillCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "fill", Short: "Create every key once, as fast as possible", Args: cobra.NoArgs,
		Long: "Create every key once, as fast as possible. The keys must not exist yet; `troupe bench clean` removes them.",
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return f.runAll(c, scenario.Fill()) }
	f.bind(c)
	f.cfg.Window, f.cfg.Warmup, f.cfg.Duration = 64, 0, 0
	f.bindStart(c)
	c.Flags().IntVarP(&f.cfg.Sessions, "sessions", "c", f.cfg.Sessions, sessionsUsage)
	c.Flags().IntVarP(&f.cfg.Window, "window", "w", f.cfg.Window, "outstanding requests per connection")
	return c
}

func loneCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{Use: "lone", Short: "Measure the latency of a single client that waits for each reply", Args: cobra.NoArgs}
	c.RunE = func(c *cobra.Command, _ []string) error {
		return f.runAll(c, scenario.Read(), scenario.Write())
	}
	f.bind(c)
	f.cfg.Sessions, f.cfg.Window = 1, 1
	f.bindTime(c)
	return c
}

func echoCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "echo", Short: "Measure this machine's upper limit with an in-process echo server", Args: cobra.NoArgs,
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		server, err := baseline.StartEcho()
		if err != nil {
			return err
		}
		defer server.Stop()
		f.servers, f.cfg.ServerInside, f.access = server.Address(), true, nil
		return f.runAll(c, scenario.Echo())
	}
	f.bind(c)
	f.bindLoad(c)
	f.access.Hide()
	for _, unused := range []string{"servers", "pid", "root"} {
		_ = c.Flags().MarkHidden(unused) // fails only for a flag that does not exist
	}
	return c
}

func startCommand() *cobra.Command {
	f := &flags{}
	var key uint32
	var limit time.Duration
	var logPath string
	c := &cobra.Command{
		Use: "start [flags] -- COMMAND [ARGUMENT...]", Short: "Measure the time from starting a server to the first successful read",
		Example: "  troupe bench start --keys 1000000 --key 999999 -- troupe serve zoo.cfg", Args: cobra.MinimumNArgs(1),
	}
	c.RunE = func(c *cobra.Command, argv []string) error {
		ctx, stop := interruptible(c)
		defer stop()
		if err := f.connect(c); err != nil {
			return err
		}
		if int(key) >= f.cfg.Keys.Count {
			return wrongUse(fmt.Errorf("invalid key %d: must be 0 to %d", key, f.cfg.Keys.Count-1))
		}
		s, err := timeStart(ctx, f.cfg, key, limit, argv, logPath)
		if err != nil {
			return err
		}
		if f.json != "-" {
			line := fmt.Sprintf("first read of %s after %.2f s", s.Key, s.Seconds)
			if s.RSSBytes > 0 {
				line += ", server memory " + text.FormatSize(s.RSSBytes)
			}
			if _, err := fmt.Fprintln(c.OutOrStdout(), line); err != nil {
				return err
			}
		}
		return writeJSON(c, f.json, s)
	}
	f.bind(c)
	ignoreFlags(c, "html", "png", "pid")
	c.Flags().Uint32Var(&key, "key", 0, "index of the key to read")
	c.Flags().DurationVar(&limit, "limit", 5*time.Minute, "maximum time to wait for the read")
	c.Flags().StringVar(&logPath, "log", os.DevNull, "file for the server's output")
	return c
}

// timeStart starts the server, waits for the first read and stops it again.
func timeStart(
	ctx context.Context, cfg load.Config, key uint32, limit time.Duration, argv []string, logPath string,
) (*diff.Startup, error) {
	p, took, err := subject.TimeStart(ctx, cfg, key, limit, argv, "", logPath)
	if err != nil {
		return nil, err
	}
	used, _ := machine.Read(p.PID()) // zero if the system has no /proc
	if err := p.Stop(); err != nil {
		return nil, err
	}
	return &diff.Startup{
		Command: argv, Key: cfg.Keys.Path(key), Seconds: float64(took) / second, RSSBytes: used.RSSBytes,
	}, nil
}

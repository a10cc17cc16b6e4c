//go:build unix

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/internal/owned"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/server/tool/orphan"
	"github.com/troupekeeper/troupe/server/tool/screen"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

// compareFlags are what the comparison has beyond its configuration.
type compareFlags struct {
	cfg       compare.Config
	troupe    string
	arguments []string
	baseline  string
	zooKeeper string
	from      string
	tls       bool
	only      string
	out       string
	noInstall bool
	both      bool
	goals     bool
	quiet     bool
}

func compareCommand() *cobra.Command {
	f := &compareFlags{cfg: compare.DefaultConfig()}
	c := &cobra.Command{
		Use: "compare", Short: "Compare Troupe with ZooKeeper on this machine", Args: noResultFiles,
		Long: `Compare Troupe with ZooKeeper on this machine. The two servers run alternately, one
at a time, with the same configuration file. The report shows ratios and their spread.
Without --zookeeper, Debian's ZooKeeper is used; as root, it is installed with apt-get if missing.
With --ensemble 3, each runs as three servers on this machine, with clients on all of them.
The fill is then smaller, startup is not measured, and the leader is killed a few times.
It is also frozen a few times, which looks like a failed machine to the other members.
The report then shows the pauses, the disconnected clients and the failed requests.
--round-trip delays the links between the members, but not the clients' connections. It needs no root.
It adds rows such as "distant follower: write": the median time of each step of a session.
With --both, standalone servers are compared first, then ensembles.
Eight bundled workloads of troupe bench run are measured too; --workloads selects others.
A --rows pattern that contains "neighbor" times a quiet client during floods: 1 writer, 20 writers,
55 writers, large writes, large reads, large mix, listings, watches and churn. A failed request of
the quiet client counts as 15s. Failure counts are totals of all rounds and do not change the exit code.
A pattern that contains "200 kB" selects the row "set of 200 kB w32 c8", which writes gigabytes.
Both servers are warmed up with each load before it is measured. The column "limit" is a
baseline, not a bound: the result of a bare server that does the least possible work.
The raw results, the table, an HTML report, a PNG image and the server logs go to --out.
To compare two saved runs or two existing clusters, use troupe bench diff.`,
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		if c.Flags().Changed("from") {
			return f.printSaved(c)
		}
		f.forEnsemble(c)
		return f.run(c)
	}
	set := c.Flags()
	f.bindSubjects(set)
	set.IntVar(&f.cfg.Rounds, "rounds", f.cfg.Rounds, "number of rounds; each server runs once per round")
	set.DurationVar(&f.cfg.Warmup, "warmup", f.cfg.Warmup, "how long to warm up each server first, 30s for ensembles; a JVM needs this")
	set.DurationVar(&f.cfg.MeasureWarmup, "load-warmup", f.cfg.MeasureWarmup, "how long to run each load before measuring it")
	set.IntVar(&f.cfg.WorkloadWarmups, "workload-warmups", f.cfg.WorkloadWarmups,
		"unmeasured runs of each workload; fewer, but at least 3, once they have taken 20s")
	set.DurationVar(&f.cfg.Measure, "measure", f.cfg.Measure, "duration of each measurement")
	set.IntVar(&f.cfg.IdleSessions, "idle", f.cfg.IdleSessions, "number of idle sessions to hold; 0 skips this measurement")
	set.DurationVar(&f.cfg.IdleHold, "idle-hold", f.cfg.IdleHold, "how long to hold the idle sessions")
	set.IntVar(&f.cfg.FillKeys, "fill", f.cfg.FillKeys,
		"number of znodes for the fill and startup measurements, 400000 for ensembles; 0 skips them")
	set.IntVar(&f.cfg.Ensemble, "ensemble", 0, "ensemble size, 3 or more; 0 for standalone servers")
	set.DurationVar(&f.cfg.RoundTrip, "round-trip", 0, "round trip to add between members, 1ms to 400ms; requires --ensemble")
	set.BoolVar(&f.both, "both", false, "compare standalone servers, then ensembles, in one report")
	set.IntVar(&f.cfg.Watchers, "watchers", f.cfg.Watchers, "number of sessions that watch one key; 0 skips this measurement")
	set.IntVar(&f.cfg.Kills, "kills", f.cfg.Kills, "how many times to kill the leader per round (ensembles only); 0 for never")
	set.IntVar(&f.cfg.Freezes, "freezes", f.cfg.Freezes,
		"how many times to freeze the leader per round (ensembles only); --kills 0 changes the default to 0")
	set.BoolVar(&f.cfg.KillsOnly, "kills-only", false, "run only the warm-up and the leader kills and freezes; requires --ensemble")
	set.StringVar(&f.baseline, "baseline", "", "another troupe binary to measure in the same rounds, such as the version in production")
	set.StringSliceVar(&f.cfg.Workloads, "workloads", compare.StandardWorkloads(),
		"comma-separated names of bundled workloads or workload files, or none")
	set.BoolVar(&f.cfg.WorkloadsOnly, "workloads-only", false, "run only the warm-up and the workloads")
	set.StringVar(&f.cfg.Rows, "rows", "", "measure only the rows whose names match this regular expression")
	set.BoolVar(&f.tls, "tls", false, "use TLS on the client, quorum and election ports, with certificates from troupe init")
	set.StringVar(&f.from, "from", "", "print the tables of this saved results.json instead of measuring; only --goals applies")
	set.BoolVar(&f.goals, "goals", false, "also show the Troupe project's own performance goals and whether they are reached")
	addDirFlag(set, &f.cfg.Dir)
	set.StringVarP(&f.out, "out", "o", "bench-compare", "directory for the raw results, the table and the server logs")
	return c
}

// noResultFiles rejects arguments, which are most likely files that were meant for diff.
func noResultFiles(_ *cobra.Command, arguments []string) error {
	if len(arguments) == 0 {
		return nil
	}
	return wrongUse(fmt.Errorf("unexpected argument %q: compare starts and measures servers; to compare two saved runs, "+
		"run troupe bench diff A.json B.json", arguments[0]))
}

// bindSubjects adds the flags that say what is measured.
func (f *compareFlags) bindSubjects(set *pflag.FlagSet) {
	self, err := os.Executable()
	if err != nil {
		self = "troupe"
	}
	set.StringVar(&f.troupe, "troupe", self, "troupe binary to measure (default: this one)")
	set.Lookup("troupe").DefValue = "" // keeps the path out of generated documentation
	set.StringSliceVar(&f.arguments, "troupe-arg", nil, "additional arguments for troupe serve, such as --set=KEY=VALUE; not for --baseline")
	set.StringVar(&f.only, "only", "", "measure only one server: zookeeper or troupe")
	set.StringVar(&f.zooKeeper, "zookeeper", "", "directory with the jars of a ZooKeeper release and its dependencies (default: Debian's)")
	set.BoolVar(&f.noInstall, "no-install", false, "do not install ZooKeeper if it is missing")
	set.BoolVarP(&f.quiet, "quiet", "q", false, "do not show progress")
}

// ensembleWarmup is how long ensembles are loaded first, unless a flag says
// otherwise: several JVMs share the processors, so each warms up more slowly.
const ensembleWarmup = 30 * time.Second

// ensembleFill is the default number of creates per round for an ensemble.
const ensembleFill = 400_000

// bothEnsemble is the number of servers when nobody asks for another.
const bothEnsemble = 3

// forEnsemble sets what is another default for ensembles.
func (f *compareFlags) forEnsemble(c *cobra.Command) {
	if f.cfg.Kills == 0 && !c.Flags().Changed("freezes") {
		f.cfg.Freezes = 0
	}
	if f.cfg.Ensemble <= 1 || f.both {
		return
	}
	if !c.Flags().Changed("warmup") {
		f.cfg.Warmup = ensembleWarmup
	}
	if !c.Flags().Changed("fill") {
		f.cfg.FillKeys = ensembleFill
	}
}

func (f *compareFlags) run(c *cobra.Command) error {
	ctx, clear, stop := f.prepare(c)
	defer stop()
	if slices.Equal(f.cfg.Workloads, []string{"none"}) {
		f.cfg.Workloads = nil
	}
	if f.both && f.cfg.KillsOnly {
		return wrongUse(errors.New("--kills-only cannot be combined with --both, because a standalone server has no leader"))
	}
	if err := f.subjects(); err != nil {
		return err
	}
	if err := f.cfg.Validate(); err != nil {
		return wrongUse(err)
	}
	files := []string{"table.txt", "results.json", "results.html", "results.png"}
	if f.both {
		files = append(files, "ensemble-table.txt", "ensemble-results.json")
	}
	var err error
	if f.cfg.LogDir, err = f.folder(c, files...); err != nil {
		return err
	}
	remove, err := useScratchDir(&f.cfg.Dir)
	if err != nil {
		return err
	}
	defer remove()
	if f.tls {
		if f.cfg.TLS, err = subject.NewTLS(f.troupe, filepath.Join(f.cfg.Dir, "tls")); err != nil {
			return err
		}
	}
	comparisons, failed := f.compare(ctx)
	clear()
	if len(comparisons) == 0 {
		return failed
	}
	if failed != nil && ctx.Err() != nil {
		failed = errors.New("interrupted; the table contains the results so far")
	}
	return errors.Join(f.report(c, comparisons), failed)
}

// prepare sets up signal handling, the progress line and the status lines. The context also ends if standard error is a closed pipe.
// Further signals have no effect until stop is called, because the servers and their directories must be removed first.
func (f *compareFlags) prepare(c *cobra.Command) (ctx context.Context, clear, stop func()) {
	ctx, cancel := interruptible(c)
	ctx = owned.WithTrail(ctx, &owned.Trail{}) // The nodes disappear with the servers, so none are reported as remaining.
	discarded := make(chan os.Signal, 1)
	signal.Notify(discarded, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	stop = func() {
		cancel()
		signal.Stop(discarded)
	}
	clear = func() {}
	if f.quiet {
		f.cfg.Say = func(string) {}
		return ctx, clear, stop
	}
	if screen.Width(c.ErrOrStderr()) > 0 {
		f.cfg.Progress, clear = load.ProgressLine(c.ErrOrStderr())
	}
	f.cfg.Say = func(line string) {
		clear()
		if _, err := fmt.Fprintln(c.ErrOrStderr(), line); errors.Is(err, syscall.EPIPE) {
			cancel()
		}
	}
	return ctx, clear, stop
}

// folder creates the results directory, checks that the named files can be written there, and returns its absolute path.
func (f *compareFlags) folder(c *cobra.Command, files ...string) (string, error) {
	if err := os.MkdirAll(f.out, 0o755); err != nil {
		return "", fmt.Errorf("create the results directory: %w", err)
	}
	kinds := map[string]userfile.Kind{".txt": userfile.Text, ".json": userfile.JSON, ".html": userfile.HTML, ".png": userfile.PNG}
	for _, name := range files {
		if err := resultFile(c, filepath.Join(f.out, name), kinds[filepath.Ext(name)]).Check(); err != nil {
			return "", err
		}
	}
	path, err := filepath.Abs(f.out)
	if err != nil {
		return "", fmt.Errorf("resolve the results directory: %w", err)
	}
	return path, nil
}

// compare compares servers alone, ensembles, or one after the other both.
func (f *compareFlags) compare(ctx context.Context) ([]*compare.Comparison, error) {
	runs := []compare.Config{f.cfg}
	if f.both {
		alone, several := f.cfg, f.cfg
		alone.Ensemble = 0
		alone.RoundTrip = 0
		several.Ensemble, several.FillKeys = max(bothEnsemble, f.cfg.Ensemble), min(ensembleFill, f.cfg.FillKeys)
		several.Warmup = max(ensembleWarmup, f.cfg.Warmup)
		runs = []compare.Config{alone, several}
	}
	var all []*compare.Comparison
	for _, cfg := range runs {
		comparison, err := compare.Run(ctx, cfg)
		if comparison != nil {
			all = append(all, comparison)
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// findZooKeeper installs Debian's ZooKeeper if necessary.
func (f *compareFlags) findZooKeeper() (subject.Subject, error) {
	if f.zooKeeper != "" {
		return subject.ZooKeeperIn(f.zooKeeper)
	}
	peer, err := subject.ZooKeeper()
	if errors.Is(err, subject.ErrNoZooKeeper) && !f.noInstall {
		if err = subject.InstallZooKeeper(f.cfg.Say); err == nil {
			peer, err = subject.ZooKeeper()
		}
	}
	return peer, err
}

// subjects finds the servers.
func (f *compareFlags) subjects() error {
	only := strings.ToLower(f.only)
	if only != "" && only != "troupe" && only != "zookeeper" {
		return wrongUse(fmt.Errorf("invalid --only %q: must be zookeeper or troupe", f.only))
	}
	if only != "troupe" {
		peer, err := f.findZooKeeper()
		if err != nil {
			return err
		}
		f.cfg.Subjects = append(f.cfg.Subjects, peer)
	}
	if f.baseline != "" {
		baseline, err := subject.Troupe(f.baseline)
		if err != nil {
			return err
		}
		baseline.Name = "Baseline"
		f.cfg.Subjects = append(f.cfg.Subjects, baseline)
	}
	if only != "zookeeper" {
		own, err := subject.Troupe(f.troupe, f.arguments...)
		if err != nil {
			return err
		}
		f.cfg.Subjects = append(f.cfg.Subjects, own)
	}
	return nil
}

func addDirFlag(set *pflag.FlagSet, dir *string) {
	set.StringVar(dir, "dir", os.TempDir(), "directory for the servers' data, on the disk that you want to measure (default: $TMPDIR or /tmp)")
	set.Lookup("dir").DefValue = "" // keeps the path out of generated documentation
}

// useScratchDir replaces *dir with the absolute path of a new subdirectory, which is removed even if this process is killed.
func useScratchDir(dir *string) (remove func(), err error) {
	scratch, err := filepath.Abs(*dir)
	if err == nil {
		scratch, err = os.MkdirTemp(scratch, "troupe-bench-*")
	}
	if err != nil {
		return nil, fmt.Errorf("create a directory for the servers' data: %w", err)
	}
	*dir = scratch
	dismiss := orphan.GuardDir(scratch)
	return func() {
		_ = os.RemoveAll(scratch)
		dismiss()
	}, nil
}

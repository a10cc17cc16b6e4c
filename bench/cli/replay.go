//go:build unix

package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/internal/replay"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/tool/userfile"
)

const maxCopies = 1000

type replayFlags struct {
	flags
	speed  string
	copies int
	keep   bool
}

func replayCommand() *cobra.Command {
	f := &replayFlags{}
	c := &cobra.Command{
		Use: "replay FILE", Short: "Play recorded traffic against a server and report results that differ", Args: cobra.ExactArgs(1),
		Long: `Play a recording from "troupe bench record" against a server, measure it, and compare
each result with the recorded one. The replay works below a new znode, which it deletes
afterwards, so it does not touch existing data. The exit code is 1 if a result differs,
most requests are skipped, or the replay does not finish. See "troupe help replay".` + limitHelp,
		Example: `  troupe bench replay traffic.jsonl --servers troupe1,troupe2,troupe3
  troupe bench replay traffic.jsonl --speed max --copies 10 --json replay.json`,
		RunE: func(c *cobra.Command, args []string) error { return f.run(c, args[0]) },
	}
	// The recording determines the keys, their sizes and the session timeouts.
	f.bindExcept(c, "keys", "size", "session-timeout", "root")
	set := c.Flags()
	set.StringVar(&f.cfg.Keys.Root, "root", "", "new znode under which the recording is played (default /troupe-replay-RANDOM)")
	set.StringVar(&f.speed, "speed", "1", "factor by which to speed up the recording, such as 0.5 or 10; max or 0 plays it without pauses")
	set.IntVar(&f.copies, "copies", 1, "number of copies to play concurrently, each under its own root")
	set.BoolVar(&f.keep, "keep", false, "do not delete the znodes afterwards")
	return c
}

// bindExcept is like bind, but omits the named flags.
func (f *flags) bindExcept(c *cobra.Command, omitted ...string) {
	f.bind(c)
	all := c.Flags()
	c.ResetFlags()
	all.VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains(omitted, flag.Name) {
			c.Flags().AddFlag(flag)
		}
	})
	c.Flags().SetNormalizeFunc(all.GetNormalizeFunc())
}

func (f *replayFlags) config(c *cobra.Command) (cfg replay.Config, err error) {
	if f.speed != "max" {
		cfg.Speed, err = strconv.ParseFloat(strings.TrimSuffix(f.speed, "x"), 64)
	}
	if !c.Flags().Changed("root") {
		f.cfg.Keys.Root = "/troupe-replay-" + strings.ToLower(rand.Text()[:8])
	}
	switch root := f.cfg.Keys.Root; {
	case err != nil || cfg.Speed < 0 || math.IsNaN(cfg.Speed) || math.IsInf(cfg.Speed, 0):
		return cfg, wrongUse(fmt.Errorf("invalid --speed %q: use a positive factor, such as 0.5 or 10, or max", f.speed))
	case f.copies < 1 || f.copies > maxCopies:
		return cfg, wrongUse(fmt.Errorf("invalid --copies %d: must be 1 to %d", f.copies, maxCopies))
	case f.cfg.ReplyTimeout <= 0:
		return cfg, wrongUse(fmt.Errorf("invalid --reply-timeout %v: must be positive", f.cfg.ReplyTimeout))
	case !messages.ValidPath(root) || root == messages.RootPath:
		return cfg, wrongUse(fmt.Errorf("invalid --root %q: name a znode that does not exist yet, such as /replay", root))
	}
	if err := f.connect(c); err != nil {
		return cfg, err
	}
	cfg.Servers, cfg.Access, cfg.Root, cfg.ReplyTimeout = f.cfg.Servers, f.cfg.Access, f.cfg.Keys.Root, f.cfg.ReplyTimeout
	cfg.Copies, cfg.Keep, cfg.ServerPIDs, cfg.Progress = f.copies, f.keep, f.cfg.ServerPIDs, progressOf(c, f.quiet)
	return cfg, nil
}

func (f *replayFlags) run(c *cobra.Command, name string) error {
	cfg, err := f.config(c)
	if err != nil {
		return err
	}
	ctx, stop := interruptible(c)
	defer stop()
	in, err := userfile.Source{Name: name, Stdin: c.InOrStdin(), Truncated: func() { cfg.Truncated = true }}.Open(ctx, userfile.JSON)
	if err != nil {
		return f.writeFailure(c, nil, load.Scenario{Name: "replay"}, fmt.Errorf("open the recording: %w", err))
	}
	defer in.Close()
	watcher := f.watch(ctx)
	cfg.Observe = f.cfg.Observe
	report, err := replay.Run(ctx, cfg, func() io.Reader { return in.Reader(ctx) })
	if report == nil {
		return f.writeFailure(c, nil, load.Scenario{Name: "replay"}, err)
	}
	watcher.Conclude(report.Result, false)
	report.Title, report.ServerVersion = "replay of "+filepath.Base(name), f.identifyServers(c.Context())
	err = nil // it is one of the report's failures
	for _, failure := range report.Failures {
		err = errors.Join(err, errors.New(failure))
	}
	if report.Interrupted {
		err = errors.Join(err, errors.New("the replay was interrupted, so only a part of the recording was checked"))
	}
	return errors.Join(err, f.writeReport(c, report))
}

func (f *replayFlags) writeReport(c *cobra.Command, report *replay.Report) error {
	results := []*load.Result{report.Result}
	text := func(w io.Writer, width int) error {
		if err := load.WriteTextWithin(w, results, width); err != nil {
			return err
		}
		_, err := io.WriteString(w, report.Text()+report.Conclusion.Format(width))
		return err
	}
	return f.output(c, text, []*replay.Report{report}, page.OfResults(results))
}

//go:build unix

package cli

import (
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/page"
)

// failoverCommand has a report of its own, as it counts outages, not answers.
func failoverCommand() *cobra.Command {
	f := &flags{}
	clients, threshold := 0, 50*time.Millisecond
	c := &cobra.Command{
		Use: "failover", Short: "Write continuously and report outages while you kill servers", Args: cobra.NoArgs,
		Long: `Each client writes every 5 ms while you kill and restart servers. Clients resume their sessions on
the next server in the list. The report begins with the disconnected clients and the longest pause, and
counts disconnects and failed requests separately for surviving and killed servers. It then lists the
outages with a disconnect and the three longest others: how long no client could write, and how long
it took until all could. --json and --html have every outage.
The run fails if a session is lost, or if a reply shows that a write was lost, repeated or reordered.`,
		Example: "  troupe bench failover -s 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183 -d 2m --html failover.html",
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		ctx, stop := interruptible(c)
		defer stop()
		if err := f.check(c); err != nil {
			return err
		}
		if clients == 0 {
			clients = max(3, len(f.cfg.Servers))
		}
		version := f.identifyServers(ctx)
		clear := f.progress(c.ErrOrStderr())
		report, err := failover.Run(ctx, f.cfg, clients, threshold)
		clear()
		if report == nil {
			return f.writeOutcome(c, err)
		}
		report.ServerVersion = version
		text := func(w io.Writer, _ int) error { return report.WriteText(w) }
		return errors.Join(f.output(c, text, report, page.OfFailOver(report)), err)
	}
	f.bind(c)
	f.cfg.Duration = time.Minute
	c.Flags().DurationVarP(&f.cfg.Duration, "duration", "d", f.cfg.Duration, "how long to run")
	c.Flags().IntVarP(&clients, "clients", "c", 0, "number of writing clients; 0 means one per server, and at least 3")
	c.Flags().IntVarP(&f.cfg.Window, "window", "w", f.cfg.Window, "writes that a client sends together; above 1, their order is checked too")
	c.Flags().DurationVar(&threshold, "longer-than", threshold, "minimum gap between a client's writes that counts as an outage")
	return c
}

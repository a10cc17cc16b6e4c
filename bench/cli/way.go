//go:build unix

package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/bench/internal/bottleneck"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// latencyCommand returns the latency command. It has its own report format because it also queries the servers.
func latencyCommand() *cobra.Command {
	f := &flags{}
	c := &cobra.Command{
		Use: "latency", Args: cobra.NoArgs,
		Short: "Break down write latency by stage and show the bottleneck",
		Long: `Set random keys while polling the servers. The report shows where the median
write and the slowest writes spent their time, and each kind of actor's busy time per write.
By default a single client waits for each reply. In an ensemble, the client's server and
the leader are polled. Each server times its own part with its own clock.`,
		Example: `  troupe bench latency
  troupe bench latency -c 8 -w 32
  troupe bench latency -s zk2:2181 --sasl-user amy`,
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return f.runLatency(c) }
	f.bind(c)
	f.bindLoad(c)
	setDefault(c, "sessions", 1)
	c.Flags().StringVar(&f.admin, "admin", "", "admin ports of the servers: [https://]host:port[,host:port…]; by default the client ports "+
		"are used")
	for _, unused := range []string{"html", "png"} {
		_ = c.Flags().MarkHidden(unused) // fails only if the flag does not exist
	}
	return c
}

func (f *flags) runLatency(c *cobra.Command) error {
	ctx, stop := interruptible(c)
	defer stop()
	if err := f.check(c); err != nil {
		return err
	}
	if c.Flags().Changed("find-rate") {
		return f.findScenarioRate(ctx, c, scenario.Write())
	}
	if err := f.schedule(c, false); err != nil {
		return err
	}
	if f.html != "" || f.png != "" {
		return wrongUse(errors.New("the latency breakdown does not support --html or --png; use --json for the full results"))
	}
	if f.admin == "" && strings.HasPrefix(f.identifyServers(ctx), "ZooKeeper") { // the list is sorted, so it has no Troupe
		return f.writeOutcome(c, errors.New("ZooKeeper does not report latency by stage; measure the total with `troupe bench write`"))
	}
	ports, err := f.adminPorts(ctx, f.httpClient(), true)
	if err != nil {
		return f.writeOutcome(c, err)
	}
	f.shareKeys(c)
	version := f.identifyServers(ctx)
	clear := f.progress(c.ErrOrStderr())
	report, err := bottleneck.MeasureLatency(ctx, f.cfg, ports)
	clear()
	if err != nil {
		return f.writeOutcome(c, err)
	}
	report.Result.ServerVersion = version
	failed := concluded(report.Result.Judge())
	return errors.Join(f.output(c, report.WriteText, report, nil), failed)
}

// httpClient returns a client for operator requests, with the TLS settings and credentials of the load.
func (f *flags) httpClient() *http.Client {
	credentials := func() []client.Auth { return f.cfg.Access.Auth }
	return connect.HTTPOptions{TLS: f.cfg.Access.TLS, SASL: f.cfg.Access.SASL, Credentials: credentials, NamedAdmin: f.admin != ""}.Client()
}

// adminPorts returns the ports in --admin, or else those of the servers under test and of their leader. See [discovery] for thorough.
func (f *flags) adminPorts(ctx context.Context, operator *http.Client, thorough bool) (ports []*adminport.Port, err error) {
	o := adminport.Options{Servers: strings.Join(f.cfg.Servers, ","), HTTP: operator}
	if f.admin == "" {
		d := discovery{thorough: thorough, options: o}
		return d.memberPorts(ctx, f.cfg.Servers)
	}
	for _, o.Admin = range strings.Split(f.admin, ",") {
		if o.Admin == "" {
			return nil, wrongUse(fmt.Errorf("invalid --admin %q: the list contains an empty address", f.admin))
		}
		if err := o.Check(); err != nil {
			return nil, wrongUse(err)
		}
		port, err := adminport.Find(ctx, o)
		if err != nil {
			return nil, err
		}
		ports = append(ports, port)
	}
	return ports, nil
}

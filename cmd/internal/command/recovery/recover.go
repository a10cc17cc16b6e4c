package recovery

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Recovers an ensemble that has permanently lost a majority of its servers. The command compares the surviving servers and
reports which one has the newest data and which writes may be missing. After you confirm, the survivors become the ensemble, with that
server's data. Clients keep their sessions. The command first contacts every current and former member at every known address, from
this machine and from the survivor. If any member has a leader, if a majority can elect one, or if a running member cannot be
reached at its election port, the command changes nothing and reports why.

The lost servers cannot rejoin with their old data. A server that returns with an empty data directory copies the data and votes again.
Before you recover, make sure that the lost servers are off. If a majority of the old ensemble is still running and is only cut off from the
survivors, it continues as a separate ensemble.

The command also changes nothing if a running member may have newer data. Other running members that cannot load their files first give up
their votes, so that they cannot elect a second leader if the files return. A failed recovery does not undo that.

If a missing log may hold acknowledged writes that no survivor has, mount or restore it first. The command gives up those writes only with
--accept-loss; --yes is not sufficient.

Specify running servers with --server. For stopped servers, specify the data directory or zoo.cfg of each. If the directories are on
several machines, run the command on each machine. Then run it again on the machine with the newest data, and list the other survivors in
--with. This stores a recovery order in the data directory. At its next start, the server executes the order, unless it finds a leader,
newer data or a majority. Until then, --withdraw removes the order.

Exit codes: 0 recovered, or recovery is possible; 1 recovery is not possible; 2 usage error.`

type command struct {
	*operate.Flags
	cmd      *cobra.Command
	dryRun   bool
	withdraw bool
	loss     string
	dirs     []string
	with     []int
}

// New returns the recover command.
func New() *cobra.Command {
	c := &command{}
	c.cmd = &cobra.Command{
		Use:   "recover [zoo.cfg…]",
		Short: "Recover an ensemble that has lost its majority",
		Long:  long,
		Example: `  troupe recover --server zk1:2181,zk2:2181 --dry-run
  troupe recover --server zk1:2181,zk2:2181
  troupe recover --data-dir /var/lib/troupe --with 2
  troupe recover --data-dir /var/lib/troupe --withdraw`,
		RunE: func(_ *cobra.Command, args []string) error { return c.run(args) },
	}
	c.Flags = operate.Add(c.cmd, true)
	c.cmd.Flags().BoolVar(&c.dryRun, "dry-run", false, "only check whether recovery is possible; change nothing")
	c.cmd.Flags().StringArrayVar(&c.dirs, "data-dir", nil, "the `dataDir` of a stopped server; can be repeated")
	c.cmd.Flags().IntSliceVar(&c.with, "with", nil, "`ids` of stopped servers on other machines that still have their data")
	c.cmd.Flags().BoolVar(&c.withdraw, "withdraw", false, "remove the recovery order stored in the data directory of a stopped server")
	c.cmd.Flags().StringVar(&c.loss, "accept-loss", "", "give up the transactions in this `range` of a missing log, as --dry-run prints it")
	return c.cmd
}

func (c *command) run(args []string) error {
	ctx, cancel := operate.Context(c.cmd)
	defer cancel()
	stopped := len(args)+len(c.dirs) > 0
	switch {
	case c.withdraw && (!stopped || len(c.with) > 0 || c.dryRun || c.loss != ""):
		return cmdline.Usagef("recover: --withdraw takes only the data directory or zoo.cfg of a stopped server")
	case stopped:
		return c.stopped(ctx, args)
	case len(c.with) > 0:
		return cmdline.Usagef("recover: --with requires the data directory of a stopped server")
	}
	return c.running(ctx)
}

// running performs the recovery through a running survivor.
func (c *command) running(ctx context.Context) error {
	access, err := c.HTTP(c.cmd)
	if err != nil {
		return err
	}
	port, err := adminport.Find(ctx, access)
	if err != nil {
		return fmt.Errorf("recover: %w; if all servers are stopped, specify their data directories: troupe recover --data-dir DIR", err)
	}
	r, err := port.Call(ctx, recovery.GetReport, recovery.Consent{AcceptedLoss: c.loss})
	if err != nil {
		return err
	}
	var book recovery.AddressBook
	book.AddReport(&r)
	book.AddClients(c.namedServers())
	confirm := func() error {
		if !r.Possible {
			return nil
		}
		seen, err := survey(ctx, nil, access, book.Addresses)
		r.Confirm(seen)
		return err
	}
	agreed, err := c.agree(ctx, &r, func() string { return strings.Split(c.Servers, ",")[0] }, confirm)
	if err != nil || !agreed {
		return err
	}
	announced, err := port.Call(ctx, recovery.Recover, recovery.Consent{Agreed: r.Fingerprint(), AcceptedLoss: c.loss})
	if err != nil {
		return err
	}
	return c.await(ctx, port, &announced)
}

// namedServers returns the addresses given with --server. The default address is omitted because it may belong to an unrelated server.
func (c *command) namedServers() []string {
	if !c.cmd.Flags().Changed("server") && c.Servers == operate.DefaultServer {
		return nil
	}
	servers, _, _ := client.ParseServers(c.Servers) // an invalid list yields no addresses
	return servers
}

// agree shows the surviving servers and reports whether to proceed. The word callback returns the text that the user must type to
// confirm. The check callback queries the members and updates r. It is called again after the prompt, because the user may have taken a
// long time to answer.
func (c *command) agree(ctx context.Context, r *recovery.Report, word func() string, check func() error) (bool, error) {
	if err := check(); err != nil {
		return false, err
	}
	acts := r.Possible && !c.dryRun && (c.Yes || isatty.IsTerminal(os.Stdin.Fd()))
	if !c.JSON || !acts {
		if err := c.Print(c.cmd, r, func(w io.Writer) {
			var text strings.Builder
			show(&text, r, !acts)
			_, _ = io.WriteString(w, operate.Suggest(c.cmd, text.String())) // write errors are detected when the command ends
		}); err != nil {
			return false, err
		}
	}
	switch {
	case !r.Possible:
		return false, operate.ExitCode(1)
	case !acts, c.Yes:
		return acts, nil
	}
	shown := r.Fingerprint()
	fmt.Fprintf(c.cmd.ErrOrStderr(), "\nTo recover the ensemble, type %s: ", word())
	if strings.TrimSpace(operate.ReadLine(ctx)) != word() {
		return false, recovery.ErrImpossible
	}
	switch err := check(); {
	case err != nil:
		return false, err
	case !r.Possible:
		return false, fmt.Errorf("%w: %s", recovery.ErrImpossible, r.Obstacle)
	case r.Fingerprint() != shown:
		return false, recovery.ErrChanged
	}
	return true, nil
}

const (
	leaderTimeout      = time.Minute // time for the survivors to elect a leader
	leaderPollInterval = 200 * time.Millisecond
)

// await returns once the survivors serve the recovered data. It fails if it finds a second leader.
func (c *command) await(ctx context.Context, port *adminport.Port, announced *recovery.Report) error {
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	ticker := time.NewTicker(leaderPollInterval)
	defer ticker.Stop()
	for pending := "the survivor is not responding"; ; {
		if r, err := port.Call(ctx, recovery.GetReport, recovery.Consent{}); err == nil {
			if len(r.SecondLeaders) > 0 {
				return fmt.Errorf("the ensemble is recovered, but server %d at %s serves clients under a second leader: stop it now",
					r.SecondLeaders[0].Server, r.SecondLeaders[0].Address)
			}
			if pending = r.Pending(announced); pending == "" {
				return c.Print(c.cmd, r, func(w io.Writer) {
					_, _ = fmt.Fprintf(w, "\nServer %d is the leader, and the ensemble is serving again. To check its health, run: troupe status%s\n",
						r.Leader, operate.Target(c.cmd))
				})
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return fmt.Errorf("the recovery was performed but could not be verified within %v: %s; check the servers' logs for the "+
				"cause", leaderTimeout, pending)
		}
	}
}

package takeover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/dns"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const long = `Shuts down a ZooKeeper ensemble and lets the Troupe servers that follow it (followZookeeper) take over, keeping all
sessions, ephemeral nodes and watches. Troupe's clients see a pause of a few seconds, and ZooKeeper's clients reconnect once.

 1. Check that the Troupe servers are in sync and that the settings of both sides match. --dry-run stops here.
 2. Freeze ZooKeeper's followers. Writes are blocked from this point on.
 3. Wait for two pings from ZooKeeper's leader without a new transaction.
 4. Kill ZooKeeper's leader, then the other members.
 5. Take over.

If a step fails or you press Ctrl-C before step 4 has killed a majority, the followers are thawed and ZooKeeper resumes. If the command
fails later, or is killed, run it again to resume the takeover. Make sure that no supervisor restarts the killed ZooKeeper processes.

Without --hook, the command prints what you must run on ZooKeeper's machines, and continues as soon as it detects that you have done so.
With --hook, it runs your command in a shell, once per step and member, for several members concurrently. The hook must return when the
step is done. It receives these environment variables:

  STEP           freeze, thaw or kill
  SIGNAL         the signal for that step: STOP, CONT or KILL
  MEMBER_HOST    host of the ZooKeeper member
  MEMBER_CLIENT  its client address, as host:port
  MEMBER_ID      its id, if known

Exit codes: 0 the takeover is complete, the ensemble accepts writes and ZooKeeper is not running (with --dry-run: ready); 1 otherwise;
2 usage error.`

// command holds the state of one invocation of `troupe takeover`.
type command struct {
	*operate.Flags
	cmd       *cobra.Command
	zookeeper string
	hook      string
	zxid      string
	dryRun    bool
	force     bool
}

// New returns the takeover command.
func New() *cobra.Command {
	c := &command{}
	c.cmd = &cobra.Command{
		Use:   "takeover",
		Short: "Shut down ZooKeeper and let the servers that follow it take over",
		Long:  long,
		Example: "  troupe takeover --dry-run\n  troupe takeover --zookeeper zk1:2181,zk2:2181,zk3:2181\n" +
			`  troupe takeover --hook 'ssh "$MEMBER_HOST" sudo fuser -k -$SIGNAL 2181/tcp'`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error { return c.run() },
	}
	c.Flags = operate.Add(c.cmd, true)
	set := c.cmd.Flags()
	set.StringVar(&c.zookeeper, "zookeeper", "", "client addresses of all ZooKeeper members: host:port,…; optional if ZooKeeper (3.5 or "+
		"later) lists them in its configuration")
	set.StringVar(&c.hook, "hook", "", "shell command that freezes, thaws or kills a ZooKeeper member")
	set.BoolVar(&c.dryRun, "dry-run", false, "only check readiness; change nothing")
	set.BoolVar(&c.force, "force", false, "continue although ZooKeeper has clients")
	set.StringVar(&c.zxid, "zxid", "", "ZooKeeper's last zxid (0x…); needed only if ZooKeeper was stopped without this command")
	return c.cmd
}

func (c *command) run() error {
	var zxid takeover.Zxid
	if c.zxid != "" {
		if err := zxid.UnmarshalText([]byte(c.zxid)); err != nil {
			return cmdline.Usagef("--zxid %w", err)
		}
	}
	ctx, stop := operate.Context(c.cmd)
	defer stop()
	context.AfterFunc(ctx, stop) // a second Ctrl-C terminates the process
	out := c.cmd.OutOrStdout()
	if c.JSON {
		out = c.cmd.ErrOrStderr()
	}
	if alone, err := c.checkStandalone(ctx, out); alone || err != nil {
		return err
	}
	troupe := &followers{operate.Ensemble{Flags: c.Flags, Command: c.cmd, Sticky: true}}
	m := &migration{troupe: troupe, probe: probe, conf: settingsOf, signaler: manualSignaler{out}, out: out, force: c.force}
	if c.hook != "" {
		m.signaler = newHook(c.hook, out)
	}
	l, err := m.check(ctx, c.zookeeper, zxid)
	if err != nil {
		return err
	}
	show(out, l)
	switch {
	case l.Stage == TakenOver:
		err := m.verify(ctx, l, c.dryRun)
		return errors.Join(c.document(outcome{Look: l}), err)
	case c.dryRun && l.Stage == Ready:
		return c.document(outcome{Look: l})
	case c.dryRun, l.Stage != Ready && l.Stage != Ended:
		return errors.Join(c.document(outcome{Look: l}), operate.ExitCode(1))
	}
	if err := c.Confirm(c.cmd, question(m.members, l)); err != nil {
		return err
	}
	return c.act(ctx, m, l)
}

// act performs the steps that change state.
func (c *command) act(ctx context.Context, m *migration, l *Look) error {
	var at takeover.Zxid
	err := at.UnmarshalText([]byte(l.Zxid))
	if l.Stage == Ready {
		at, err = m.shutDownZooKeeper(ctx)
	} else if err == nil {
		err = m.killRest(ctx, m.others())
	}
	if err == nil {
		l.Troupe, err = m.finish(ctx, at)
	}
	done := outcome{Look: l, WaitedMs: m.waited().Milliseconds()}
	switch {
	case err != nil && ctx.Err() != nil:
		fmt.Fprintln(c.cmd.ErrOrStderr(), err)
		err = operate.Interrupted
	case err == nil:
		l.Stage, l.Zxid = TakenOver, at.String()
		m.printf("server %d is the leader, and the ensemble accepts writes", l.Troupe.Leader())
		printNextSteps(m.out, m.members, operate.Target(c.cmd))
		err = m.checkStaysDown(ctx)
	}
	return errors.Join(c.document(done), err)
}

// outcome is the output of --json.
type outcome struct {
	*Look
	WaitedMs int64 `json:"waited_ms"` // how long client writes were blocked; 0 if they were not
}

// document prints the outcome as JSON if --json is set.
func (c *command) document(o outcome) error {
	if !c.JSON {
		return nil
	}
	return c.Print(c.cmd, o, nil)
}

// checkStandalone detects and reports a standalone ZooKeeper, which has no quorum port to follow. It works before any Troupe server is
// running.
func (c *command) checkStandalone(ctx context.Context, out io.Writer) (bool, error) {
	if c.zookeeper == "" || strings.Contains(c.zookeeper, ",") {
		return false, nil
	}
	ctx, cancel := dns.WithTimeout(ctx, probeTimeout)
	defer cancel()
	s := probe(ctx, c.zookeeper)
	if s.Mode != "standalone" {
		return false, nil
	}
	l := &Look{Stage: Lone, Obstacles: []string{}, Notes: []string{}, ZooKeeper: []Sight{s}, Zxid: s.Zxid}
	show(out, l)
	return true, errors.Join(c.document(outcome{Look: l}), operate.ExitCode(1))
}

// followers sends requests to the Troupe ensemble through any member that responds.
type followers struct{ operate.Ensemble }

func (f *followers) report(ctx context.Context) (*takeover.Report, error) {
	r, err := f.Send(ctx, takeover.GetReport, adminport.None{})
	return cmp.Or(r, &takeover.Report{}), err
}

func (f *followers) step(ctx context.Context, step string, at takeover.Zxid) (*takeover.Report, error) {
	r, err := f.Send(ctx, takeover.RunStep, takeover.StepRequest{Step: step, Zxid: at.String()})
	return cmp.Or(r, &takeover.Report{}), err
}

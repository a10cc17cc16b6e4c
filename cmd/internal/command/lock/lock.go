package lock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

const lockLong = `Waits for the lock at PATH, runs the command, and releases the lock when the command and all its descendants have
exited. $TROUPE_FENCING_TOKEN is set to a 64-bit integer that is greater for each new holder of the lock.

If the servers are unreachable for too long, all these processes receive SIGTERM and then SIGKILL,
before another client can get the lock. The same happens if troupe itself is killed or stays stopped. Signals are
forwarded to the command.

If you know flock: -n, -x, -E and --shared mean the same here. To limit the wait for the lock, use --wait 30s.
--timeout is the session timeout, where a bare number means milliseconds, and -s and -w are connection flags.

A shared request waits for earlier exclusive ones. Do not use the path of Curator's InterProcessReadWriteLock or Go's
recipes.RWMutex. With --kazoo, Kazoo's Lock, WriteLock and ReadLock all wait for a shared holder.

The first connection is retried for the session timeout or --wait, and for at least 3 seconds. A waiting client whose
session expires joins the end of the queue. Progress and warnings appear only on a terminal or with --verbose.

Exit codes:
  the command's own, or 128+N if signal N killed it
  2         invalid arguments
  75        another client holds the lock (with --try or --wait; see --conflict-exit-code)
  76        the lock was lost; the command was stopped, unless the message reports remaining processes
  125       troupe failed, for example because no server is available
  126, 127  the command is not executable, or does not exist

See also: troupe help lock-and-register`

const lockExample = `  troupe lock /locks/migrate -- ./migrate --all
  troupe lock @prod --wait 5m /locks/deploy -- ./deploy
  troupe lock --shared /locks/migrate -- ./backup
  troupe lock --try -E 0 --min-hold 2m /cron/report -- ./report    # on one of many machines`

const (
	// graceShare divides the session timeout to give the default time between SIGTERM and SIGKILL. A longer grace period leaves less
	// time for leader elections.
	graceShare = 10
	// maxGraceShare limits --grace. With a longer grace period, the command would be stopped between two proofs of a healthy session.
	maxGraceShare = 6
	// minConnectTimeout is the time that the servers get to respond even if --timeout, or the rest of --wait, is shorter.
	minConnectTimeout = 3 * time.Second
)

// lockFlags holds the flags that only lock has.
type lockFlags struct {
	wait, minHold, grace time.Duration
	try, kazoo           bool
	shared, exclusive    bool
	leaveDaemons         bool
	conflictCode         int
	id                   string
}

// NewLock creates the lock command.
func NewLock() *cobra.Command {
	cmd := &cobra.Command{
		Use:                   "lock [@context] [flags] PATH -- COMMAND [ARGUMENT…]",
		Short:                 "Run a command while holding a lock",
		Long:                  lockLong,
		Example:               lockExample,
		DisableFlagsInUseLine: true,
	}
	f, set := &lockFlags{}, cmd.Flags()
	set.DurationVar(&f.wait, "wait", 0, "give up if the lock is not free within this time, such as 30s (default: no limit)")
	set.BoolVarP(&f.try, "try", "n", false, "give up immediately if another client holds the lock (also --nonblock)")
	for _, alias := range []string{"nonblock", "nonblocking", "nb"} {
		set.BoolVar(&f.try, alias, false, "same as --try")
		set.Lookup(alias).Hidden = true
	}
	set.BoolVar(&f.shared, "shared", false, "hold the lock together with other shared holders, but never with an exclusive one")
	set.BoolVarP(&f.exclusive, "exclusive", "x", false, "be the only holder of the lock, which is the default")
	set.BoolVar(&f.leaveDaemons, "leave-daemons", false, "if the command exits by itself, do not wait for processes outside its process group")
	set.IntVarP(&f.conflictCode, "conflict-exit-code", "E", exitBusy, "exit with this `code` when --try or --wait gives up")
	set.DurationVar(&f.minHold, "min-hold", 0, "keep the lock for at least this long, even if the command exits or fails earlier")
	set.DurationVar(&f.grace, "grace", 0, "time between SIGTERM and SIGKILL when the lock is about to be lost; at most a sixth of "+
		"the session timeout (default: a tenth)")
	set.StringVar(&f.id, "id", "", "`name` of this holder, stored in its node (default: the command, host and process ID)")
	set.BoolVar(&f.kazoo, "kazoo", false, "share the lock with Python's Kazoo instead of Java's Curator")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if err := cmp.Or(f.check(cmd.Flags().Changed), checkFlockFlags(cmd)); err != nil {
			return cmdline.Usagef("lock: %w", err)
		}
		return nil
	}
	cmd.RunE = runE(addTarget(cmd), "PATH", func(v *invocation) error { return (&locker{invocation: v, lockFlags: f}).run() })
	set.Lookup("timeout").Usage += "; to limit the wait for the lock, use --wait"
	return cmd
}

// checkFlockFlags explains the command lines that are invalid because -s and -w have other meanings than in flock(1).
func checkFlockFlags(cmd *cobra.Command) error {
	switch operands, set := cmd.ArgsLenAtDash(), cmd.Flags(); {
	case operands == 0 && strings.HasPrefix(set.Lookup("server").Value.String(), "/"),
		strings.HasPrefix(set.Lookup("server").Value.String(), "-"):
		return errors.New("-s means --server and needs an address; for a shared lock, use --shared")
	case operands == 2 && set.Changed("waitforconnection"):
		return errors.New("wrong number of arguments before --: -w means --waitforconnection and takes no value; " +
			"to limit the wait for the lock, use --wait 30s")
	}
	return nil
}

// check validates the flags, and turns --wait 0 into --try.
func (f *lockFlags) check(given func(flag string) bool) error {
	switch {
	case f.try && given("wait"):
		return errors.New("--try and --wait are mutually exclusive: choose one")
	case f.shared && f.exclusive:
		return errors.New("--shared and --exclusive are mutually exclusive: choose one")
	case f.leaveDaemons && runtime.GOOS == "windows":
		return errors.New("--leave-daemons is not supported on Windows")
	case f.wait < 0 || f.minHold < 0:
		return errors.New("--wait and --min-hold must not be negative")
	case f.grace <= 0 && given("grace"):
		return fmt.Errorf("invalid --grace %v: it must be positive", f.grace)
	case f.conflictCode < 0 || f.conflictCode > 255:
		return fmt.Errorf("invalid --conflict-exit-code %d: it must be 0 to 255", f.conflictCode)
	}
	f.try = f.try || given("wait") && f.wait == 0
	return nil
}

// locker is one run of lock.
type locker struct {
	*invocation
	*lockFlags
	conn *client.Conn
	hold *recipes.Hold
}

func (l *locker) run() error {
	if l.options.Timeout < time.Second {
		l.notice("warning: --timeout requests a session timeout of %v; to limit the wait for the lock, use --wait", l.options.Timeout)
	}
	err := l.interruptibly(l.acquire)
	defer l.disconnect(l.conn)
	if l.hold != nil {
		defer l.cleanUp(l.hold.Release)
	}
	if errors.Is(err, recipes.ErrLocked) {
		l.notice("another client holds the lock")
		return exitCode(l.conflictCode)
	}
	if err != nil {
		return err
	}
	earliestRelease := time.Now().Add(l.minHold)
	l.job.Lease, l.job.Env = sessionLease{l.hold}, []string{fmt.Sprintf("TROUPE_FENCING_TOKEN=%d", l.hold.Token())}
	l.job.LeaveDaemons = l.leaveDaemons
	l.job.OnLeftovers = func(running Processes) {
		l.notice("the command has exited; keeping the lock until the background %v have exited too", running)
	}
	l.job.OnDaemons = func(running Processes) { // not a notice, because a daemon can block all later runs of an unattended job
		l.print("the command has exited, but background %v still keep the lock; if they are daemons, pass --leave-daemons", running)
	}
	result, err := l.runJob()
	switch cause := cmp.Or(context.Cause(l.hold.Context()), errUnconfirmed); {
	case result.Revoked && err != nil:
		l.print("lock lost: %v; %v", cause, err)
		err = exitCode(exitLost)
	case result.Revoked:
		l.print("lock lost, so the command was stopped: %v", cause)
		err = exitCode(exitLost)
	case err != nil:
		err = l.exit(err)
	default:
		err = exitCode(result.Code)
	}
	if !result.Interrupted {
		l.keepUntil(earliestRelease, result.Revoked)
	}
	return err
}

// sessionLease is a hold with the deadline of its session. If an operator deletes the node, the hold's own deadline passes immediately,
// which would leave the command no grace period.
type sessionLease struct{ *recipes.Hold }

func (l sessionLease) Deadline() time.Time { return l.Session().Deadline() }

// errUnconfirmed is the reason for stopping the command while the session still exists.
var errUnconfirmed = errors.New("no server has confirmed the session in time; a longer --timeout tolerates longer outages")

// acquire connects and takes the lock. It returns recipes.ErrLocked if it gives up because of another holder.
func (l *locker) acquire(ctx context.Context) (err error) {
	giveUp, limit := time.Now().Add(l.wait), l.serverTimeout()
	if l.wait > 0 {
		limit = max(l.wait, minConnectTimeout)
	}
	if l.conn, err = l.dial(ctx, limit); err != nil {
		return err
	}
	if err := l.chooseGrace(); err != nil {
		return err
	}
	mutex := recipes.NewMutex(l.conn, l.path(), l.recipeOptions()...)
	lock, tryLock := mutex.Lock, mutex.TryLock
	if l.shared {
		lock, tryLock = mutex.RLock, mutex.TryRLock
	}
	if l.try || l.wait > 0 {
		// Only a server's reply proves a conflict. A timeout alone could hide an outage behind --conflict-exit-code 0.
		if l.wait > 0 {
			limit = max(time.Until(giveUp), minConnectTimeout)
		}
		attempt, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		if l.hold, err = tryLock(attempt); errors.Is(err, context.DeadlineExceeded) {
			return fmt.Errorf("no server at %s responded in time", l.target.Servers)
		}
		if l.try || !errors.Is(err, recipes.ErrLocked) && !leftQueue(err) {
			return err
		}
		ctx, cancel = context.WithDeadline(ctx, giveUp)
		defer cancel()
	}
	defer l.noticeLater("waiting for the lock")()
	for {
		l.hold, err = lock(ctx)
		if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return l.whyTimedOut()
		}
		if !leftQueue(err) || ctx.Err() != nil {
			return err
		}
	}
}

// leftQueue reports whether a wait has ended only because its node is gone, so that it can be repeated.
func leftQueue(err error) bool {
	return errors.Is(err, client.ErrSessionExpired) || errors.Is(err, recipes.ErrNodeDeleted)
}

// whyTimedOut returns the error for the end of --wait.
func (l *locker) whyTimedOut() error {
	ctx, cancel := context.WithTimeout(context.Background(), minConnectTimeout)
	defer cancel()
	session, err := l.conn.Session(ctx)
	if err == nil {
		err = session.WaitConnected(ctx)
	}
	if err != nil {
		return fmt.Errorf("no server at %s was available when --wait %v ended", l.target.Servers, l.wait)
	}
	return recipes.ErrLocked
}

// chooseGrace sets the grace period from the session timeout that the server has granted.
func (l *locker) chooseGrace() error {
	timeout := l.granted
	if l.grace > timeout/maxGraceShare {
		return cmdline.Usagef("lock: --grace %v needs a session timeout of at least %v, but the server granted %v; "+
			"raise --timeout, and if necessary the servers' maxSessionTimeout", l.grace, l.grace*maxGraceShare, timeout)
	}
	l.job.Grace = cmp.Or(l.grace, timeout/graceShare)
	return nil
}

func (l *locker) recipeOptions() []recipes.Option {
	host, _ := os.Hostname() // the name is only for operators
	// The command's arguments are left out, because they may contain secrets.
	id := cmp.Or(l.id, fmt.Sprintf("%s@%s (pid %d)", filepath.Base(l.job.Path), host, os.Getpid()))
	options := []recipes.Option{recipes.WithID(id)}
	if l.kazoo {
		options = append(options, recipes.WithKazooLayout())
	}
	return options
}

// keepUntil waits for the end of --min-hold, a signal, or the loss of the lock. The command's exit code stands in any case.
func (l *locker) keepUntil(earliestRelease time.Time, lossReported bool) {
	left := time.Until(earliestRelease)
	if left <= 0 {
		return
	}
	defer l.noticeLater("keeping the lock until %s, because of --min-hold", earliestRelease.Format(time.TimeOnly))()
	select {
	case <-time.After(left):
	case <-l.job.Signals:
	case <-l.hold.Context().Done():
		if !lossReported {
			l.print("the command has finished, but the lock was lost before the end of --min-hold: %v", context.Cause(l.hold.Context()))
		}
	}
}

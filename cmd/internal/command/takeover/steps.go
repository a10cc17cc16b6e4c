package takeover

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	// pollInterval is the time between checks while waiting for a change.
	pollInterval = 50 * time.Millisecond
	// effectTimeout is how long a hook's action may take to become visible at a client port.
	effectTimeout = 5 * time.Second
	// freezeDelay is how long a follower may still respond after the hook has frozen it. On a busy machine, the threads of a process
	// keep running for a moment after SIGSTOP was sent.
	freezeDelay = 500 * time.Millisecond
	// undoTimeout is how long to keep trying to thaw ZooKeeper's followers.
	undoTimeout = time.Minute
	// thawBackoff is the delay before retrying a hook that failed to thaw the followers. It doubles up to maxThawBackoff.
	thawBackoff, maxThawBackoff = 500 * time.Millisecond, 8 * time.Second
	// finishTimeout is how long the Troupe servers may take to detect that ZooKeeper's leader is gone and to start serving. If the
	// leader's machine lost power, they detect that only through a timeout.
	finishTimeout = time.Minute
	// restartWindow is how long to watch for a supervisor restarting a killed process.
	restartWindow, restartPollInterval = 3 * time.Second, 250 * time.Millisecond
	// quietPings is the number of pings without a new transaction that ZooKeeper's leader must send after the freeze. They prove that no
	// transaction is in flight.
	quietPings = 2
)

// ensemble is the Troupe ensemble that takes over.
type ensemble interface {
	report(ctx context.Context) (*takeover.Report, error)
	// step makes the members perform one of the steps defined in package server/feature/takeover.
	step(ctx context.Context, step string, at takeover.Zxid) (*takeover.Report, error)
}

// migration shuts down ZooKeeper and lets a Troupe ensemble take over. If a step fails while ZooKeeper still has a majority, the
// earlier steps are undone. If it fails after ZooKeeper has permanently lost its majority, running the command again resumes the
// takeover.
type migration struct {
	troupe   ensemble
	probe    func(ctx context.Context, address string) Sight
	conf     func(ctx context.Context, address string) map[string]int64 // see settingsOf
	signaler signaler
	members  []zkMember
	leader   zkMember
	gone     map[string]bool // members that are not running, by client address
	limit    time.Duration   // how long the followers may stay frozen before ZooKeeper's leader drops them
	force    bool            // ZooKeeper's clients are not an obstacle
	out      io.Writer

	mu           sync.Mutex
	blockedSince time.Time         // when clients became blocked; zero if they are not
	tooLong      func(cause error) // cancels the steps that are subject to the limit field
}

// printf prints a progress line. While clients are blocked, the line starts with the elapsed time.
func (m *migration) printf(format string, args ...any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.blockedSince.IsZero() {
		fmt.Fprintf(m.out, "%5.1f s  ", time.Since(m.blockedSince).Seconds())
	}
	fmt.Fprintf(m.out, format+"\n", args...)
}

// startBlocked starts measuring how long clients are blocked.
func (m *migration) startBlocked() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.blockedSince.IsZero() {
		m.blockedSince = time.Now()
		time.AfterFunc(m.limit, func() { m.tooLong(errTooLong) })
	}
}

// waited returns how long clients have been blocked so far.
func (m *migration) waited() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.blockedSince.IsZero() {
		return 0
	}
	return time.Since(m.blockedSince)
}

var errTooLong = errors.New("timed out: ZooKeeper's leader will drop its followers if they stay frozen longer")

var errInterrupted = errors.New("interrupted")

var errNotFrozen = errors.New("not frozen: it still responds")

// finalError wraps an error that the until function must return immediately instead of retrying.
type finalError struct{ error }

// The until function calls its callback repeatedly. It stops when the callback returns nil or a finalError, or when ctx is done.
func until(ctx context.Context, missing func() error) error {
	for {
		err := missing()
		if err == nil || errors.As(err, new(finalError)) {
			return err
		}
		if sleep.For(ctx, pollInterval) != nil {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// act applies a step to ZooKeeper members and waits until probes show its effect.
func (m *migration) act(ctx context.Context, step Step, members []zkMember, shows func(s Sight) bool) error {
	if len(members) == 0 || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err := m.signaler.do(ctx, step, members); err != nil {
		return err
	}
	if m.signaler.automatic() {
		limited, cancel := context.WithTimeoutCause(ctx, effectTimeout, fmt.Errorf("the %s step of --hook had no effect", step))
		defer cancel()
		ctx = limited
	}
	return until(ctx, func() error {
		var not []string
		for _, s := range m.probeAll(ctx, members, fastProbeTimeout) {
			if !shows(s) {
				not = append(not, fmt.Sprintf("%s %s", s.Client, describePresence(s.Presence)))
			}
		}
		if len(not) < len(members) && step == Freeze {
			m.startBlocked()
		}
		if len(not) > 0 {
			return errors.New(strings.Join(not, ", "))
		}
		return nil
	})
}

func describePresence(p Presence) string {
	switch p {
	case Answers:
		return "is still responding"
	case Silent:
		return "is still running but not responding"
	}
	return "is " + string(p)
}

func isGone(s Sight) bool { return s.Presence == Gone || s.Presence == Unreachable }

// shutDownZooKeeper freezes ZooKeeper, waits until the Troupe servers have all transactions, and kills it. It returns ZooKeeper's last
// zxid. If a step fails while ZooKeeper can still resume, ZooKeeper is thawed.
func (m *migration) shutDownZooKeeper(ctx context.Context) (at takeover.Zxid, err error) {
	limited, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	m.tooLong = cancel
	at, err = m.freeze(limited)
	if err == nil {
		_, err = m.troupe.step(limited, takeover.StepEnded, at)
	}
	if err == nil {
		err = m.kill(ctx, limited)
	}
	if err != nil && ctx.Err() != nil {
		err = errInterrupted
	}
	if err != nil {
		return 0, m.undo(context.WithoutCancel(ctx), err)
	}
	return at, nil
}

// freeze suspends ZooKeeper's followers, so that the leader can no longer commit. It then waits until the Troupe servers have every
// committed transaction.
func (m *migration) freeze(ctx context.Context) (at takeover.Zxid, err error) {
	var followers []zkMember
	for _, k := range m.others() {
		if k.Votes {
			followers = append(followers, k)
		}
	}
	m.printf("freeze ZooKeeper's followers, all within one second: %s", names(followers))
	if m.signaler.automatic() {
		m.startBlocked()
		err = m.signaler.do(ctx, Freeze, followers) // the effect is verified while waiting for the pings
	} else {
		err = m.act(ctx, Freeze, followers, func(s Sight) bool { return s.Presence != Answers })
	}
	if err != nil {
		return 0, err
	}
	m.printf("frozen; waiting for two pings from ZooKeeper's leader without a new transaction")
	first := map[messages.ServerID]takeover.Following{}
	deadline := time.Now().Add(freezeDelay)
	err = until(ctx, func() error {
		overdue := time.Now().After(deadline)
		if at, err = m.quiet(ctx, first); errors.Is(err, errNotFrozen) {
			if overdue {
				return finalError{err}
			}
			clear(first) // the leader could still commit, so the pings so far prove nothing
		}
		return err
	})
	if err == nil {
		m.printf("Troupe has all transactions, up to %v", at)
	}
	return at, err
}

// quiet checks whether a quorum of Troupe servers has every transaction that ZooKeeper committed. The map named first holds the
// earliest state that each server reported after the freeze.
func (m *migration) quiet(ctx context.Context, first map[messages.ServerID]takeover.Following) (at takeover.Zxid, err error) {
	var now *takeover.Report
	var theirs []Sight
	var all sync.WaitGroup
	all.Go(func() { now, err = m.troupe.report(ctx) })
	all.Go(func() { theirs = m.probeAll(ctx, m.members, fastProbeTimeout) })
	all.Wait()
	leader := ""
	for i, s := range theirs {
		m.gone[s.Client] = isGone(s)
		if s.Client == m.leader.Client {
			leader = s.Zxid
		} else if m.members[i].Votes && s.Presence == Answers && ctx.Err() == nil { // a canceled probe looks like a response
			return 0, fmt.Errorf("%s is %w", s.Client, errNotFrozen)
		}
	}
	if err != nil {
		return 0, err
	}
	at, ok := quietAt(first, now)
	switch {
	case now.Followed() == nil:
		return 0, finalError{errors.New("the Troupe servers lost ZooKeeper's leader before they received two pings from it")}
	case !ok:
		return 0, errors.New("too few Troupe servers have received two pings from ZooKeeper's leader without a transaction")
	case !sameEnd(leader, at):
		return 0, fmt.Errorf("ZooKeeper's leader is at zxid %s, but the Troupe servers are at zxid %v", leader, at)
	}
	return at, nil
}

// quietAt returns the zxid at which a quorum of Troupe servers has received quietPings pings without a new transaction. Pings are
// counted from the states in the map named first.
func quietAt(first map[messages.ServerID]takeover.Following, now *takeover.Report) (at takeover.Zxid, ok bool) {
	followed := now.Followed()
	if followed == nil {
		return 0, false
	}
	quiet := map[messages.ServerID]bool{}
	for _, m := range now.Members {
		if m.State == nil || m.State.Following == nil {
			continue
		}
		f := *m.State.Following
		old, known := first[m.ID]
		// Check whether the server lost its connection to the leader between the two reports.
		if !known || old.Leader != f.Leader || old.Epoch != f.Epoch || f.Quiet < old.Quiet && f.Zxid == old.Zxid {
			first[m.ID] = f
			continue
		}
		pings := f.Quiet
		if f.Zxid == old.Zxid {
			pings -= old.Quiet
		}
		if f.Phase == followed.Phase && f.Leader == followed.Leader && f.Epoch == followed.Epoch && pings >= quietPings {
			quiet[m.ID] = true
			at = max(at, f.Zxid)
		}
	}
	return at, now.Quorum(func(m *takeover.Member) bool { return quiet[m.ID] && m.State.Following.Zxid == at })
}

// sameEnd reports whether ZooKeeper's leader and Troupe agree on the last zxid. A leader that has committed nothing reports the first
// zxid of its epoch. If the leader reports no zxid, sameEnd returns true.
func sameEnd(leader string, at takeover.Zxid) bool {
	var z takeover.Zxid
	return z.UnmarshalText([]byte(leader)) != nil || z == at || uint32(z) == 0 && z > at
}

// kill first kills ZooKeeper's leader, which clients notice. It then kills the other members, which would otherwise elect a new leader.
// The second context, limited, applies only to the part that can still be undone.
func (m *migration) kill(ctx, limited context.Context) error {
	m.printf("kill ZooKeeper's leader: %s", names([]zkMember{m.leader}))
	if err := m.act(limited, Kill, []zkMember{m.leader}, isGone); err != nil {
		return err
	}
	m.printf("the leader is down")
	return m.killRest(ctx, m.others())
}

// others returns the running members except the leader.
func (m *migration) others() (list []zkMember) {
	for _, k := range m.members {
		if k.Client != m.leader.Client && !m.gone[k.Client] {
			list = append(list, k)
		}
	}
	return list
}

// killRest kills the members that remain after the leader. It fails only if the survivors could still form a majority.
func (m *migration) killRest(ctx context.Context, rest []zkMember) error {
	if len(rest) == 0 {
		return nil
	}
	m.printf("kill the other members: %s", names(rest))
	err := m.act(ctx, Kill, rest, isGone)
	if err != nil && len(m.liveVoters(ctx))*2 <= m.votes() {
		m.printf("%v; the remaining members cannot form a majority, so you can kill them later", err)
		return nil
	}
	return err
}

// liveVoters returns the voters whose processes are still alive.
func (m *migration) liveVoters(ctx context.Context) (list []zkMember) {
	for i, s := range m.probeAll(context.WithoutCancel(ctx), m.members, fastProbeTimeout) {
		if m.members[i].Votes && !isGone(s) {
			list = append(list, m.members[i])
		}
	}
	return list
}

func (m *migration) votes() (n int) {
	for _, k := range m.members {
		if k.Votes {
			n++
		}
	}
	return n
}

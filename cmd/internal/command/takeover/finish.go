package takeover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/feature/takeover"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

// undo lets ZooKeeper resume, provided that a majority of its voters is still alive.
func (m *migration) undo(ctx context.Context, why error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, undoTimeout, errors.New("timed out"))
	defer cancel()
	left := m.liveVoters(ctx)
	if len(left)*2 <= m.votes() {
		return fmt.Errorf("%w\nZooKeeper has lost its majority and cannot resume. Kill its remaining members (%s), then run troupe takeover "+
			"again to continue from this point", why, names(left))
	}
	left = slices.DeleteFunc(left, func(k zkMember) bool { return k.Client == m.leader.Client })
	m.printf("aborting: %v", why)
	m.printf("thawing ZooKeeper's followers: %s", names(left))
	if err := m.thaw(ctx, left); err != nil {
		text := ""
		for _, k := range left {
			text += fmt.Sprintf("\n  on %s: %s", k.host(), signal(Thaw, k))
		}
		return fmt.Errorf("%w\nZooKeeper may still be frozen (%w). Thaw it manually now:%s", why, err, text)
	}
	m.signaler.release()
	if _, err := m.troupe.step(ctx, takeover.StepUndo, 0); err != nil {
		m.printf("failed to notify the Troupe servers (%v); they will detect the change on their own", err)
	}
	m.printf("ZooKeeper has resumed")
	return fmt.Errorf("%w\nNothing has changed: ZooKeeper has resumed, and you can retry troupe takeover", why)
}

// thaw retries the thaw step until all of the members respond. It relies on probes rather than on the hook's exit status: if the hook
// always fails, it may never have frozen the members, and they need no thawing.
func (m *migration) thaw(ctx context.Context, members []zkMember) error {
	for pause := thawBackoff; ; pause = min(2*pause, maxThawBackoff) {
		err := m.act(ctx, Thaw, members, func(s Sight) bool { return s.Presence == Answers })
		if err == nil || !slices.ContainsFunc(m.probeAll(ctx, members, fastProbeTimeout), func(s Sight) bool { return s.Presence != Answers }) {
			return nil
		}
		if sleep.For(ctx, pause) != nil {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// finish waits until the Troupe servers have detected that ZooKeeper's leader is gone, and then lets them take over.
func (m *migration) finish(ctx context.Context, at takeover.Zxid) (r *takeover.Report, err error) {
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), finishTimeout, fmt.Errorf("timed out after %v", finishTimeout))
	defer cancel()
	m.printf("ZooKeeper stopped at %v: the Troupe servers are taking over", at)
	err = until(ctx, func() error {
		r, err = m.troupe.report(ctx)
		if err == nil && r.Leader() == 0 && r.Followed() != nil {
			err = fmt.Errorf("the Troupe servers are still connected to ZooKeeper's leader at %s", r.Followed().Leader)
		}
		return err
	})
	if err == nil {
		err = until(ctx, func() error {
			r, err = m.troupe.step(ctx, takeover.StepFinish, at)
			return err
		})
	}
	if err != nil {
		return r, fmt.Errorf("%w\nRun troupe takeover again to continue from this point", err)
	}
	m.signaler.release()
	return r, nil
}

// checkDown returns an error if a ZooKeeper process is running. That includes a frozen one, which can be thawed.
func checkDown(sights []Sight) error {
	for _, s := range sights {
		if !isGone(s) {
			return fmt.Errorf("after the takeover, ZooKeeper at %s %s, and clients may read stale data from it: stop it, disable its "+
				"unit, and run troupe takeover again", s.Client, describePresence(s.Presence))
		}
	}
	return nil
}

// checkStaysDown watches ZooKeeper's members briefly and returns an error if one has survived or is restarted.
func (m *migration) checkStaysDown(ctx context.Context) error {
	for begun := time.Now(); time.Since(begun) < restartWindow; {
		if err := checkDown(m.probeAll(ctx, m.members, probeTimeout)); err != nil && ctx.Err() == nil {
			return err
		}
		if sleep.For(ctx, restartPollInterval) != nil {
			fmt.Fprintln(m.out, "interrupted before verifying that ZooKeeper stays down: run troupe takeover again")
			return operate.Interrupted
		}
	}
	return nil
}

// verify repeats the final checks of a takeover, because an earlier run may not have finished them. A dry run does not write or wait.
func (m *migration) verify(ctx context.Context, l *Look, dryRun bool) error {
	if err := checkDown(l.ZooKeeper); err != nil || dryRun {
		return err
	}
	if at, known := l.Troupe.Ended(); known {
		if _, err := m.troupe.step(ctx, takeover.StepFinish, at); err != nil {
			return fmt.Errorf("failed to verify that the ensemble accepts writes: %w", err)
		}
	}
	if len(m.members) == 0 {
		return errors.New("cannot verify that ZooKeeper has stopped: specify its members with --zookeeper HOST:PORT,HOST:PORT,…")
	}
	return m.checkStaysDown(ctx)
}

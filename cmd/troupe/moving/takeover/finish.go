package takeover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/server/takeover"
)

// undo lets ZooKeeper resume, provided that a majority of its voters is still alive.
func (m *mover) undo(ctx context.Context, why error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, undoPatience, errors.New("timed out"))
	defer cancel()
	left := m.left(ctx)
	if len(left)*2 <= m.votes() {
		return fmt.Errorf("%w\nZooKeeper has lost its majority and cannot resume. Kill its remaining members (%s), then run troupe takeover "+
			"again to continue from this point", why, names(left))
	}
	left = slices.DeleteFunc(left, func(k keeper) bool { return k.Client == m.leader.Client })
	m.say("aborting: %v", why)
	m.say("thawing ZooKeeper's followers: %s", names(left))
	if err := m.thaw(ctx, left); err != nil {
		text := ""
		for _, k := range left {
			text += fmt.Sprintf("\n  on %s: %s", k.host(), signal(Thaw, k))
		}
		return fmt.Errorf("%w\nZooKeeper may still be frozen (%w). Thaw it manually now:%s", why, err, text)
	}
	m.hands.leave()
	if _, err := m.ours.step(ctx, takeover.StepUndo, 0); err != nil {
		m.say("failed to notify the Troupe servers (%v); they will detect the change on their own", err)
	}
	m.say("ZooKeeper has resumed")
	return fmt.Errorf("%w\nNothing has changed: ZooKeeper has resumed, and you can retry troupe takeover", why)
}

// thaw retries until all of the members respond. It trusts the probes rather than the hook's exit status, because a hook that fails may
// also have failed to freeze anything.
func (m *mover) thaw(ctx context.Context, members []keeper) error {
	for pause := thawPause; ; pause = min(2*pause, thawPauseMost) {
		err := m.act(ctx, Thaw, members, func(s Sight) bool { return s.Presence == Answers })
		if err == nil || !slices.ContainsFunc(m.sights(ctx, members, sightPatience), func(s Sight) bool { return s.Presence != Answers }) {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// finish lets the Troupe servers take over once they have detected that ZooKeeper's leader is gone.
func (m *mover) finish(ctx context.Context, at takeover.Zxid) (r *takeover.Report, err error) {
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), finishPatience, fmt.Errorf("timed out after %v", finishPatience))
	defer cancel()
	m.say("ZooKeeper stopped at %v: the Troupe servers are taking over", at)
	err = until(ctx, func() error {
		r, err = m.ours.report(ctx)
		if err == nil && r.Leader() == 0 && r.Followed() != nil {
			err = fmt.Errorf("the Troupe servers are still connected to ZooKeeper's leader at %s", r.Followed().Leader)
		}
		return err
	})
	if err == nil {
		err = until(ctx, func() error {
			r, err = m.ours.step(ctx, takeover.StepFinish, at)
			return err
		})
	}
	if err != nil {
		return r, fmt.Errorf("%w\nRun troupe takeover again to continue from this point", err)
	}
	m.hands.leave()
	return r, nil
}

// checkStaysDown watches ZooKeeper's members briefly and returns an error if one is restarted.
func (m *mover) staysGone(ctx context.Context) error {
	gone := map[string]bool{}
	for begun := time.Now(); time.Since(begun) < restartPatience; {
		for _, s := range m.sights(ctx, m.keepers, sightPatience) {
			if s.Presence == Answers || gone[s.Client] && !isGone(s) {
				return fmt.Errorf("%s is running again: something is restarting ZooKeeper, and clients may read stale data from it. Stop and disable "+
					"it",
					s.Client)
			}
			gone[s.Client] = isGone(s)
		}
		select {
		case <-time.After(restartPause):
		case <-ctx.Done():
			fmt.Fprintln(m.out, "interrupted before verifying that ZooKeeper stays down: run troupe takeover again")
			return operate.Interrupted
		}
	}
	return nil
}

// verify checks a takeover that an earlier run has completed. A dry run does not try a write.
func (m *mover) verify(ctx context.Context, l *Look, dryRun bool) error {
	if m.lives(l.ZooKeeper) {
		return errors.New("ZooKeeper is running again, so clients may see two different trees: stop all of its members and disable them")
	}
	at, known := l.Troupe.Ended()
	if dryRun || !known {
		return nil
	}
	if _, err := m.ours.step(ctx, takeover.StepFinish, at); err != nil {
		return fmt.Errorf("failed to verify that the ensemble accepts writes: %w", err)
	}
	return nil
}

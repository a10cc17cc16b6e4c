package restore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
)

// If the leader of a restore fails or is not elected again, the next established leader knows the outcome.

// undecidedError means that the restore may or may not have taken effect.
type undecidedError struct{ error }

func (e undecidedError) Unwrap() error { return e.error }

const (
	// outcomeTimeout is how long a member waits for a leader that knows the outcome.
	outcomeTimeout = 20 * time.Second
	// sessionsTimeout replaces outcomeTimeout once the data is known to be restored.
	sessionsTimeout = 2 * time.Minute
)

// Restored reports whether the restore with the given zxid is part of the ensemble's history.
func (s *Service) Restored(ctx context.Context, zxid messages.Zxid) (bool, error) {
	leader, ok := s.env.Leader()
	if !ok {
		return false, problem(http.StatusServiceUnavailable, backup.ErrNoLeader)
	}
	return members.Ask[bool](ctx, s.env.Members, leader, callRestored, zxid)
}

// serveRestored handles callRestored. Only a serving leader responds, because its history is committed.
func (s *Service) serveRestored(ctx context.Context, zxid messages.Zxid) (bool, error) {
	if s.current.Load().mayTakeEffect(zxid) {
		return false, errors.New("that restore is still in progress")
	}
	if !s.leads() {
		return false, backup.ErrNoLeader
	}
	restored, err := s.env.Store.Replaced(zxid)
	switch {
	case err != nil:
	case restored && s.sessionDelay() > 0:
		err = s.trySession(ctx, reportInterval)
	case !restored && s.trySession(ctx, 2*reportInterval) != nil: // a deposed leader would not know of the restore
		err = backup.ErrNoLeader
	}
	return restored, err
}

// resolve queries all members for the outcome of a restore whose leader has not reported it. The argument sum holds that leader's
// reports.
func (s *Service) resolve(ctx context.Context, sum *Report, cause error, onReport func(*Report)) (*Report, error) {
	zxid, err := strconv.ParseUint(sum.Zxid, 0, 64)
	if err != nil { // the leader did not get as far as to choose a zxid
		return nil, cause
	}
	began := s.env.Runtime.Clock.MonoUs()
	timeout := outcomeTimeout
	for {
		onReport(&Report{Heartbeats: true})
		for _, a := range askAll[bool](ctx, s, callRestored, zxid) {
			switch {
			case errors.Is(a.Err, errcode.AwaitsSessions):
				timeout = sessionsTimeout
			case a.Err != nil:
			case !a.Value:
				return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("nothing was restored, and the ensemble continues with its previous "+
					"data; try again: %s", cause.Error()))
			default:
				last := &Report{Outcome: sum.KnownOutcome()}
				onReport(last)
				return last, nil
			}
		}
		if s.env.Runtime.Clock.MonoUs()-began >= timeout.Microseconds() || !s.sleep(ctx) {
			break
		}
	}
	if timeout == sessionsTimeout {
		return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("the data was restored at %s, but %w", sum.Zxid, errNoSession))
	}
	return nil, undecidedError{fmt.Errorf("the outcome of the restore %s is not known, because no leader responds: %w", sum.Zxid, cause)}
}

// KnownOutcome returns as much of the outcome of a successful restore as the merged reports in r contain.
func (r *Report) KnownOutcome() *Outcome {
	o := &Outcome{Zxid: r.Zxid}
	if r.Saved != nil {
		o.Saved = *r.Saved
	}
	if r.Backup != nil {
		o.BackupZxid = r.Backup.Zxid
	}
	return o
}

package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// walker iterates over the transactions and restores on one branch of history.
type walker struct {
	place Place
	line  *lineage.History
	log   *lineage.Cursor
	part  Part

	timeout time.Duration // for each transaction that the server has not logged yet
}

// step is a transaction or a restore.
type step struct {
	header  messages.TxnHeader
	body    messages.TxnBody
	file    string           // the transaction's log segment
	restore *backup.Timeline // nil for a transaction
}

// timeMs returns when the step happened, in Unix milliseconds, or 0 if that is unknown.
func (s *step) timeMs() int64 {
	if s.restore != nil {
		return s.restore.TimeMs
	}
	return s.header.Made()
}

func (s *step) zxid() messages.Zxid {
	if s.restore != nil {
		return s.restore.Start
	}
	return s.header.Zxid
}

// gapError reports that transactions after a zxid are missing although later ones exist.
type gapError struct {
	after, next messages.Zxid
	reason      error // why a log that should contain the transactions cannot be read; may be nil
}

// Error implements error.
func (e *gapError) Error() string {
	text := fmt.Sprintf("the transactions between %v and %v are in no remaining log", e.after, e.next)
	if e.reason != nil {
		text += ": " + e.reason.Error()
	}
	return text
}

// Unwrap returns the underlying reason, if any.
func (e *gapError) Unwrap() error { return e.reason }

// next returns io.EOF when no later transaction is known, and a *gapError when some are missing.
func (w *walker) next(ctx context.Context) (*step, error) {
	rec, ok := w.log.Await(ctx, w.timeout)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if ok {
		s := &step{file: rec.File}
		var err error
		if s.header, s.body, err = messages.DecodeTxn(rec.Body); err != nil {
			return nil, fmt.Errorf("%s, byte %d: %w", rec.File, rec.Offset, err)
		}
		return s, nil
	}
	at := w.log.At()
	if t, ok := w.line.RestoreAfter(at); ok && t.TimeMs != 0 {
		w.log.MoveTo(t.Start)
		return &step{restore: &t}, nil
	}
	if next, more := w.log.Resume(); more {
		reason := cmp.Or(w.line.UnreadableSegments(at)...)
		if damage, ok := errors.AsType[*disk.DamageError](w.log.Damage()); ok && reason == nil && damage.Offset > 0 { // 0 is a missing file
			reason = fmt.Errorf("%s is damaged at byte %d: %s", damage.File, damage.Offset, damage.What)
		}
		return nil, &gapError{after: at, next: next, reason: reason}
	}
	if w.place.Store != nil && at < w.place.Upto {
		reason := w.log.Damage()
		if reason == nil {
			reason = lineage.ErrLogBehind
		}
		return nil, &gapError{after: at, next: w.place.Upto, reason: reason}
	}
	return nil, io.EOF
}

// maxClockSkew is the largest tolerated difference between the clocks of two leaders. With a larger difference, a search by time may
// look in the wrong part of the history.
const maxClockSkew = 10 * time.Minute

// maxClockFault is how long the search follows timestamps that have jumped past its time, to see whether they jump back.
const maxClockFault = time.Hour

// find returns the zxid that was current at the given time: the transaction just before the first one with a later timestamp. The
// result newest is true if there is no later transaction. Timestamps that are in the future, or that jump ahead and then back, come from a
// wrong clock and do not end the search.
func (w *walker) find(ctx context.Context, at time.Time) (zxid messages.Zxid, newest bool, err error) {
	future := max(time.Now().UnixMilli(), at.UnixMilli()) + maxClockSkew.Milliseconds()
	bases, from := withoutBackdated(w.line.Bases, future), -1
	for i, b := range bases {
		if !b.Time.After(at.Add(-maxClockSkew)) || (from < 0 && !b.Time.After(at)) {
			from = i
		}
	}
	if from < 0 {
		return 0, false, w.tooOld("from that time")
	}
	w.log.MoveTo(bases[from].Zxid)
	reached := bases[from].Time.Add(-maxClockSkew).UnixMilli() // the time of the state at zxid
	for postdated := false; ; {
		if !postdated {
			zxid = w.log.At()
		}
		s, err := w.next(ctx)
		var gap *gapError
		switch {
		case errors.Is(err, io.EOF) && w.place.Store == nil:
			return zxid, !postdated, w.checkEnd(w.log.At())
		case errors.Is(err, io.EOF):
			return zxid, !postdated, nil
		case errors.As(err, &gap):
			i := slices.IndexFunc(bases, func(b lineage.Base) bool { return b.Zxid > w.log.At() && !b.Time.After(at) })
			if i < 0 {
				return 0, false, err
			}
			w.log.MoveTo(bases[i].Zxid)
			postdated = false
		case err != nil:
			return 0, false, err
		case s.timeMs() > future:
			postdated = true
		case s.timeMs() <= at.UnixMilli():
			postdated, reached = false, max(reached, s.timeMs())
		case w.jumpsBack(ctx, s.timeMs(), reached, at.UnixMilli()):
			postdated = false
		default:
			return zxid, false, ctx.Err()
		}
	}
}

// jumpsBack follows a step with the time ahead, and reports whether a later step has a time between from and to, which shows that the
// clock was wrong. The walker is then at that step. Times are in Unix milliseconds.
func (w *walker) jumpsBack(ctx context.Context, ahead, from, to int64) bool {
	for ahead-to > maxClockSkew.Milliseconds() {
		s, err := w.next(ctx)
		if err != nil || s.timeMs() > ahead+maxClockFault.Milliseconds() {
			return false
		}
		if s.timeMs() <= to {
			return s.timeMs() >= from
		}
	}
	return false
}

// withoutBackdated omits the bases that are dated long before one with a lower zxid, because a clock was behind. The time of a snapshot
// is only that of its file, and does not count against a backup. Times after future, in Unix milliseconds, do not count at all.
func withoutBackdated(bases []lineage.Base, future int64) []lineage.Base {
	return slices.DeleteFunc(slices.Clone(bases), func(b lineage.Base) bool {
		return slices.ContainsFunc(bases, func(a lineage.Base) bool {
			return a.Zxid < b.Zxid && (a.Backup || !b.Backup) && a.Time.UnixMilli() <= future && a.Time.Sub(b.Time) > maxClockSkew
		})
	})
}

// timeLayout includes the time zone, because the reader may be in a different one.
const timeLayout = time.DateTime + " MST"

func (w *walker) tooOld(what string) error {
	others := ""
	if n := w.line.Foreign; n > 0 {
		others = fmt.Sprintf("; %s of another history in %s can be restored only by name", text.Plural(n, "backup"), w.place.Backups)
	}
	if w.place.Store != nil && w.place.Backups != "" && !bucket.IsURL(w.place.Backups) {
		what += " on this server"
		others += "; if troupe backup list shows an older backup on another server, pass a copy of that server's backup.dir to " +
			"troupe backup restore"
	}
	if len(w.line.Bases) == 0 {
		return errors.New("there is no backup and no snapshot" + others)
	}
	first := w.line.Bases[0]
	return fmt.Errorf("no data remains %s: the oldest available state is at %v, from %s (%s)%s",
		what, first.Zxid, first.Time.Local().Format(timeLayout), first.Path, others)
}

package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// When identifies a point in history: Time if it is set, and otherwise Zxid, the last transaction to include.
type When struct {
	Zxid messages.Zxid
	Time time.Time
}

// State is the tree at a point in history.
type State struct {
	Tree *tree.Tree // Tree.LastZxid is the last transaction included
	// Newest reports that no later transaction is known. Without Place.Store, transactions from the last few minutes may not have been
	// archived yet.
	Newest bool
}

// TreeAt reconstructs the tree at a point in history. progress may be nil.
func TreeAt(ctx context.Context, p Place, when When, progress func(persistence.Progress)) (*State, error) {
	if progress == nil {
		progress = func(persistence.Progress) {}
	}
	if p.Store != nil {
		defer p.Store.Hold()()
	}
	for attempt := 1; ; attempt++ {
		s, err := treeAt(ctx, p, when, progress)
		if !errors.Is(err, errLogBehind) || attempt == logAttempts {
			return s, err
		}
		select {
		case <-time.After(logRetryInterval):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// If the log lags behind the tree, the log is read up to logAttempts times before its last transactions are reported as missing.
const (
	logAttempts      = 5
	logRetryInterval = 100 * time.Millisecond
)

func treeAt(ctx context.Context, p Place, when When, progress func(persistence.Progress)) (*State, error) {
	line, err := p.open(nil)
	if err != nil {
		return nil, err
	}
	w := &walker{place: p, line: line, log: line.Cursor()}
	defer w.log.Close()
	zxid, newest := when.Zxid, false
	if !when.Time.IsZero() {
		if zxid, newest, err = w.find(when.Time); err != nil {
			return nil, fmt.Errorf("reconstruct the state at %s: %w", when.Time.Local().Format(timeLayout), err)
		}
	}
	s, err := w.build(ctx, zxid, progress)
	if err != nil {
		return nil, fmt.Errorf("reconstruct the state at %v: %w", zxid, err)
	}
	s.Newest = s.Newest || newest
	return s, nil
}

// build reconstructs the tree as of zxid, starting from the newest intact snapshot or backup at or before that zxid.
func (w *walker) build(ctx context.Context, zxid messages.Zxid, progress func(persistence.Progress)) (*State, error) {
	if err := w.line.Abandoned(zxid); err != nil {
		return nil, fmt.Errorf("%w; a backup of that branch can be restored by name", err)
	}
	err := w.tooOld("from before that transaction")
	for i := len(w.line.Bases) - 1; i >= 0; i-- {
		b := &w.line.Bases[i]
		if b.Zxid > zxid {
			continue
		}
		t, bad := w.place.load(b, progress)
		if errors.Is(bad, disk.ErrDamaged) {
			err = bad
			continue // an older snapshot or backup plus the log yields the same state
		}
		if bad != nil {
			return nil, bad
		}
		w.log.MoveTo(b.Zxid)
		return w.apply(ctx, t, zxid, progress)
	}
	return nil, err
}

// progressEvery is the number of transactions between progress reports.
const progressEvery = 16384

// apply replays the log onto t up to the given zxid.
func (w *walker) apply(ctx context.Context, t *tree.Tree, zxid messages.Zxid, progress func(persistence.Progress)) (*State, error) {
	var result tree.Result
	for n := int64(1); ; n++ {
		if t.LastZxid() == zxid {
			return &State{Tree: t}, nil
		}
		s, err := w.next()
		switch {
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("no transactions after %v are known", t.LastZxid())
		case err != nil:
			return nil, err
		case s.zxid() > zxid:
			return &State{Tree: t}, nil // no transaction has exactly that zxid
		case s.restore == nil:
			err = t.Apply(&s.header, s.body, &result)
		case w.line.BaseAt(s.zxid()) == nil:
			err = fmt.Errorf("it is after the restore at %v, and no snapshot or backup between the two remains", s.zxid())
		default:
			t, err = w.place.load(w.line.BaseAt(s.zxid()), progress)
		}
		if err != nil {
			return nil, err
		}
		if n%progressEvery == 0 {
			if ctx.Err() != nil {
				return nil, ctx.Err()
			}
			progress(persistence.Progress{Phase: "log", Records: n})
		}
	}
}

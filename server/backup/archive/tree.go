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

// When is a moment: a time, or else the transaction Zxid, which is the last one that counts.
type When struct {
	Zxid messages.Zxid
	Time time.Time
}

// State is the tree as it was.
type State struct {
	Tree *tree.Tree // Tree.LastZxid is the last transaction in it
	// Newest tells that no later transaction is known. Those of the last minutes may not have been copied yet, if there is no Place.Store.
	Newest bool
}

// TreeAt builds the tree of a moment. progress may be nil.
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

// A log that is behind the tree is read this often, at this interval, before its end counts as missing.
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
			return nil, fmt.Errorf("the state of %s: %w", when.Time.Local().Format(shownTime), err)
		}
	}
	s, err := w.build(ctx, zxid, progress)
	if err != nil {
		return nil, fmt.Errorf("the state at %v: %w", zxid, err)
	}
	s.Newest = s.Newest || newest
	return s, nil
}

// build makes the tree after a transaction from the newest state that is whole and not beyond it.
func (w *walker) build(ctx context.Context, zxid messages.Zxid, progress func(persistence.Progress)) (*State, error) {
	if err := w.line.Abandoned(zxid); err != nil {
		return nil, fmt.Errorf("%w; a backup of that branch can be restored by name", err)
	}
	err := w.tooOld("from before")
	for i := len(w.line.Bases) - 1; i >= 0; i-- {
		b := &w.line.Bases[i]
		if b.Zxid > zxid {
			continue
		}
		t, bad := w.place.load(b, progress)
		if errors.Is(bad, disk.ErrDamaged) {
			err = bad
			continue // the one before it and the log give the same
		}
		if bad != nil {
			return nil, bad
		}
		w.log.MoveTo(b.Zxid)
		return w.apply(ctx, t, zxid, progress)
	}
	return nil, err
}

// progressEvery is the number of transactions between two reports of progress.
const progressEvery = 16384

// apply goes on to a transaction.
func (w *walker) apply(ctx context.Context, t *tree.Tree, zxid messages.Zxid, progress func(persistence.Progress)) (*State, error) {
	var result tree.Result
	for n := int64(1); ; n++ {
		if t.LastZxid() == zxid {
			return &State{Tree: t}, nil
		}
		s, err := w.next()
		switch {
		case errors.Is(err, io.EOF):
			return nil, fmt.Errorf("nothing beyond %v is known", t.LastZxid())
		case err != nil:
			return nil, err
		case s.zxid() > zxid:
			return &State{Tree: t}, nil // there is none of that very zxid
		case s.restore == nil:
			err = t.Apply(&s.header, s.body, &result)
		case w.line.BaseAt(s.zxid()) == nil:
			err = fmt.Errorf("it follows the restore at %v, and no snapshot or backup between the two is left", s.zxid())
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

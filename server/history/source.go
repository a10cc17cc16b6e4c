package history

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/internal/lineage"
)

// Source is where the history of a server lies.
type Source struct {
	FS    disk.FS
	Store *persistence.Store
	Upto  messages.Zxid // the last transaction that the server has applied
	// Archive is a folder of backups with the logs of their ensemble, see package server/backup/archive; "": there is none.
	Archive string
	// Tree is the server's present state, which selects the line of ancestry. If it is nil, the newest line in the files is followed.
	Tree *tree.Shared
}

// reader goes through what there is, from the oldest transaction on.
type reader struct {
	Source
	ctx     context.Context //nolint:containedctx // it is the life of one answer
	line    *lineage.History
	release func()
	pace    pace
}

func (s Source) open(ctx context.Context) (*reader, error) {
	release := s.Store.Hold()
	line, err := lineage.Open(lineage.Options{FS: s.FS, Store: s.Store, Dir: s.Archive, Upto: s.Upto, Tree: s.Tree})
	if err != nil {
		release()
		return nil, err
	}
	return &reader{Source: s, ctx: ctx, line: line, release: release}, nil
}

func (r *reader) close() { r.release() }

// txn is one transaction of the log. The buffers of its body are valid until the next one.
type txn struct {
	messages.TxnHeader
	Body messages.TxnBody
	// Seen is the newest time of a transaction up to here, in milliseconds since 1970: when this one was made, to the best of what is known.
	Seen int64
}

// visitor is shown all transactions behind a zxid, and each state that has what the logs don't: the oldest, and those that a leader or a
// restore has brought, before the transactions that follow them.
type visitor struct {
	after    messages.Zxid
	snapshot func(b lineage.Base, first bool) error
	txn      func(t *txn) error
	// gap is called where transactions are missing, before the snapshot that may follow. What the visitor knows of the tree is invalid
	// after that.
	gap func(g gap)
}

// gap is the transactions in (after, upto], which are in no log.
type gap struct{ after, upto messages.Zxid }

// String describes the gap in notes and errors.
func (g gap) String() string {
	return fmt.Sprintf("the transactions after %v up to %v are in no remaining log", g.after, g.upto)
}

// errDone ends a visit early.
var errDone = errors.New("enough was seen")

// visit returns the first zxid whose transaction it has seen; 0: none.
func (r *reader) visit(v visitor) (first messages.Zxid, err error) {
	log := r.line.Cursor()
	defer log.Close()
	log.MoveTo(v.after)
	if b := r.line.BaseAt(0); b != nil && v.after == 0 {
		err = v.snapshot(*b, true)
	}
	for seen := int64(0); err == nil; {
		rec, ok := log.Next()
		if !ok {
			err = r.skip(log, v, first == 0)
			continue
		}
		t := txn{}
		if err = r.pace.rest(r.ctx, len(rec.Body)); err == nil {
			t.TxnHeader, t.Body, err = messages.ViewTxn(rec.Body)
		}
		if err == nil {
			seen = max(seen, t.Made())
			t.Seen = seen
			if first == 0 {
				first = t.Zxid
			}
			err = v.txn(&t)
		}
	}
	return first, notDone(err)
}

// skip moves a cursor that has stopped to the next known state. It returns errDone at the end.
func (r *reader) skip(log *lineage.Cursor, v visitor, first bool) error {
	at := log.At()
	next, more := log.Resume()
	switch {
	case !more && at >= r.Upto:
		return errDone
	case !more && log.Damage() != nil:
		return fmt.Errorf("read the transaction log: %w", log.Damage())
	case !more:
		v.gap(gap{at, r.Upto})
		return errDone
	}
	b := r.line.BaseAt(next)
	if restore, ok := r.line.RestoreAfter(at); !ok || restore.Start != next {
		v.gap(gap{at, next})
	} else if b == nil {
		v.gap(gap{next - 1, next}) // only the restored state itself is missing
	}
	log.MoveTo(next)
	if b == nil {
		return nil
	}
	return v.snapshot(*b, first)
}

func notDone(err error) error {
	if errors.Is(err, errDone) {
		return nil
	}
	return err
}

// pace leaves the disk and a processor to the server for as long as it takes them, but no longer than mostRest at a time: on a busy machine
// reading takes long by itself.
type pace struct {
	bytes int
	began time.Time
}

// paceBytes is how much is read between two pauses.
const (
	paceBytes = 8 << 20
	mostRest  = 200 * time.Millisecond
)

// rest notes that bytes were read, and pauses when it is time. It fails when ctx has ended.
func (p *pace) rest(ctx context.Context, bytes int) error {
	if p.began.IsZero() {
		p.began = time.Now()
	}
	if p.bytes += bytes + 64; p.bytes < paceBytes {
		return nil
	}
	select {
	case <-time.After(min(time.Since(p.began), mostRest)):
	case <-ctx.Done():
		return ctx.Err()
	}
	p.bytes, p.began = 0, time.Time{}
	return nil
}

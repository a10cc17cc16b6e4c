package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Source specifies where a server's history is stored.
type Source struct {
	FS    disk.FS
	Store *persistence.Store
	Upto  messages.Zxid // the last transaction that the server has applied
	// Archive is a directory of backups and archived logs (see package persistence/backup/archive), or "" if there is none.
	Archive string
	// Keys decrypts the files in Archive. It may be nil.
	Keys *encryption.Keys
	// Tree is the server's current state; only its ancestors are used. If Tree is nil, the newest branch of history in the files is
	// followed.
	Tree *tree.Shared
}

func (s Source) place(fsys disk.FS) archive.Place {
	return archive.Place{FS: fsys, Backups: s.Archive, Store: s.Store, Upto: s.Upto, Tree: s.Tree, Keys: s.Keys}
}

// reader iterates over the available history.
type reader struct {
	Source
	ctx     context.Context //nolint:containedctx // it is the life of one answer
	local   disk.FS         // FS before Archive was mounted
	line    *lineage.History
	starts  []messages.Zxid // the positions at which a visit can start cheaply, ascending from 0
	release func()
	pace    pace

	unavailable []string // has a note if Archive hangs, is a bucket that cannot be read, or has files that no key decrypts
}

// open returns an error if the zxid at, which may be 0, is not part of the history.
func (s Source) open(ctx context.Context, at messages.Zxid) (*reader, error) {
	if at > s.Upto {
		return nil, fmt.Errorf("transaction %v has not been applied yet: this server is at %v", at, s.Upto)
	}
	r := &reader{Source: s, ctx: ctx, local: s.FS, release: lineage.Hold(s.Store, s.Archive)}
	r.FS = bucket.MountForReading(ctx, s.FS, s.Archive)
	o := lineage.Options{FS: r.FS, Store: s.Store, Dir: s.Archive, Upto: s.Upto, Tree: s.Tree, Keys: s.Keys}
	var err error
	if r.line, err = lineage.Open(o); bucket.Failure(r.FS) != nil && ctx.Err() == nil {
		r.unavailable = []string{"only this server's own files were read: " + err.Error()}
		r.FS, o.FS, o.Dir = s.FS, s.FS, ""
		r.Archive = ""
		r.line, err = lineage.Open(o)
	}
	if err == nil {
		err = r.line.Abandoned(at)
	}
	if err != nil {
		r.release()
		return nil, err
	}
	if err := r.line.KeyError(); err != nil {
		r.unavailable = append(r.unavailable, "some files in backup.dir were not read: "+err.Error())
	}
	starts := r.line.Starts()
	r.starts = slices.Replace(starts, 0, min(len(starts), 1), 0) // the oldest segment is visited with the snapshots before it
	return r, nil
}

// txn is one transaction from the log. The buffers of its body are valid only until the next transaction is read.
type txn struct {
	messages.TxnHeader
	Body messages.TxnBody
	// Seen is the latest transaction time so far, in Unix milliseconds. It is the best available estimate of this transaction's time.
	Seen int64
}

// visitor receives the transactions in (after, upto]. It also receives the snapshots that hold state which is not in the logs: the oldest
// snapshot, and snapshots installed by a leader or a restore. Each snapshot is delivered before the transactions that follow it.
type visitor struct {
	after, upto messages.Zxid
	snapshot    func(b lineage.Base, first bool) error // if nil, a restore counts as a gap, and damage is no error
	txn         func(t *txn) error
	// gap is called where transactions are missing, before any snapshot that follows. The visitor must then discard what it knows about
	// the tree.
	gap     func(g gap)
	timeout time.Duration         // for each transaction that the server has not logged yet
	omit    map[messages.Zxid]txn // ranges that need not be read: the last transaction of each, by the position before it
}

// gap is a range of transactions, (after, upto], that is in no log.
type gap struct {
	after, upto messages.Zxid
	unlogged    bool // the range is after the end of the logs
}

// String describes the gap in notes and errors.
func (g gap) String() string {
	if g.unlogged {
		return fmt.Sprintf("the transactions after %v up to %v cannot be read (%v)", g.after, g.upto, lineage.ErrLogBehind)
	}
	return fmt.Sprintf("the transactions after %v up to %v are in no remaining log", g.after, g.upto)
}

// errDone stops a visit early.
var errDone = errors.New("visit finished")

// visit runs v over the history and returns the zxid of the first transaction visited, or 0 if there was none.
func (r *reader) visit(v visitor) (first messages.Zxid, err error) {
	log := r.line.Cursor()
	defer log.Close()
	log.MoveTo(v.after)
	if b := r.line.BaseAt(0); b != nil && v.after == 0 && v.snapshot != nil {
		err = v.snapshot(*b, true)
	}
	for seen := int64(0); err == nil && log.At() < v.upto; {
		if last, ok := v.omit[log.At()]; ok {
			log.MoveTo(last.Zxid)
			seen = max(seen, last.Seen)
			continue
		}
		rec, ok := log.Await(r.ctx, v.timeout)
		if !ok {
			err = r.skip(log, v, first == 0 && v.after == 0)
			continue
		}
		t := txn{}
		if err = r.pace.rest(r.ctx, len(rec.Body)); err == nil {
			t.TxnHeader, t.Body, err = messages.ViewTxn(rec.Body)
		}
		if err == nil && t.Zxid <= v.upto {
			seen = max(seen, t.Made())
			t.Seen = seen
			first = cmp.Or(first, t.Zxid)
			err = v.txn(&t)
		}
	}
	if errors.Is(err, errDone) {
		err = nil
	}
	return first, cmp.Or(bucket.Failure(r.FS), err)
}

// skip moves a cursor that has stopped to the next known state. It returns errDone at the end.
func (r *reader) skip(log *lineage.Cursor, v visitor, first bool) error {
	at := log.At()
	next, more := log.Resume()
	switch {
	case r.ctx.Err() != nil:
		return r.ctx.Err()
	case v.snapshot == nil:
		v.gap(gap{after: at, upto: next})
		log.MoveTo(next)
		return nil
	case !more && log.Damage() != nil:
		return fmt.Errorf("read the transaction log: %w", log.Damage())
	case !more:
		v.gap(gap{after: at, upto: r.Upto, unlogged: true})
		return errDone
	}
	b := r.line.BaseAt(next)
	if restore, ok := r.line.RestoreAfter(at); !ok || restore.Start != next {
		v.gap(gap{after: at, upto: next})
	} else if b == nil {
		v.gap(gap{after: next - 1, upto: next}) // only the restored state itself is missing
	}
	log.MoveTo(next)
	if b == nil || next > v.upto {
		return nil
	}
	return v.snapshot(*b, first)
}

// selectIn finds the records of a subtree in a snapshot.
func (r *reader) selectIn(b lineage.Base, path string) (*tree.Selection, error) {
	place := r.place(r.FS)
	claim := place.Claim()
	defer claim.Release()
	var paced tree.RecordScan = func(add func(kind byte, record []byte) error) error {
		return place.Scan(r.ctx, &b)(func(kind byte, record []byte) error {
			return cmp.Or(r.pace.rest(r.ctx, len(record)), add(kind, record))
		})
	}
	return paced.Select(claim.Reserve, path)
}

// pace leaves disk and CPU time for the server by pausing for as long as the preceding read took. A pause is capped at maxPause,
// because reading is already slow on a busy machine.
type pace struct {
	bytes int
	began time.Time
}

// paceBytes is the number of bytes read between pauses.
const (
	paceBytes = 8 << 20
	maxPause  = 200 * time.Millisecond
)

// rest accounts for bytes read and pauses when a pause is due. It returns an error if ctx is canceled.
func (p *pace) rest(ctx context.Context, bytes int) error {
	if p.began.IsZero() {
		p.began = time.Now()
	}
	if p.bytes += bytes + 64; p.bytes < paceBytes {
		return ctx.Err()
	}
	select {
	case <-time.After(min(time.Since(p.began), maxPause)):
	case <-ctx.Done():
		return ctx.Err()
	}
	p.bytes, p.began = 0, time.Time{}
	return nil
}

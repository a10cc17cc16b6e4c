package custom

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// maxScanned limits the transactions of one read of the log, because purging waits for the read.
const maxScanned = 100_000

// logCursor is the progress of a consumer that reads its backlog from the log.
type logCursor struct {
	last  txnlog.Record // the last record that was read, without its body
	waits int           // consecutive reads that found the log behind the tree
}

// readLog fills the empty queue from the log, on the runner's goroutine.
func (p *consumerPlace) readLog() {
	r, store, upTo, notify := p.run, p.a.env.Store, p.history.last, p.notifier()
	r.busy = true
	read, last := &commitQueue{root: p.root, end: r.queue.end, timelines: r.queue.timelines}, r.cursor.last
	p.a.runner.do(callOther, func() ([]Item, error) {
		defer store.Hold()()
		after := read.end
		if newest := read.timelines.Of(upTo); newest > after {
			read.timelines = withLoggedRestores(store, read.timelines, after)
		}
		err := readBacklog(store, read, &last, upTo)
		var resume messages.Zxid
		switch {
		case read.end > after:
			err = nil // the next read meets the error again
		case errors.Is(err, ErrNoHistory):
			var failed error
			if resume, failed = store.LogResumes(after); failed != nil {
				err = failed
			}
		}
		notify(func() {
			r.busy, r.cursor.last = false, last
			p.logRead(read, resume, err)
		})
		return nil, nil
	})
}

// withLoggedRestores adds the restores up to a zxid that are still in the log. The tree shows only the last restore, which is not enough
// for the commits before it.
func withLoggedRestores(store *persistence.Store, timelines Timelines, upTo messages.Zxid) Timelines {
	for at := messages.Zxid(0); ; {
		var err error
		if at, err = store.LogResumes(at); err != nil || at == 0 || at > upTo { // the read of the backlog reports the error
			return timelines
		}
		if persistence.IsRestore(at) {
			timelines = timelines.with(fork{start: at})
		}
	}
}

// logRead continues after a read of the log. If resume is not 0, the log is unreadable up to that zxid.
func (p *consumerPlace) logRead(read *commitQueue, resume messages.Zxid, err error) {
	r := p.run
	switch {
	case err == nil:
		r.cursor.waits, r.backoff = 0, 0
		r.queue.extend(read)
		p.recovered()
	case resume != 0:
		r.queue.addGap(resume, GapMissing)
	case errors.Is(err, ErrLogBehind) && r.cursor.waits < maxTapWaits:
		r.cursor.waits++
		p.pause(tapWait)
	default:
		p.retry(fmt.Errorf("failed to read the log after %v: %w", r.queue.end, err), 0)
	}
}

// readBacklog adds the transactions from q.end up to a zxid to q, until q is full. It returns ErrNoHistory only if the log is incomplete
// or damaged, and not for an I/O error that a retry may overcome.
func readBacklog(store *persistence.Store, q *commitQueue, last *txnlog.Record, upTo messages.Zxid) error {
	reader, err := store.ReadLog(q.end)
	if err != nil {
		return classifyLogError(err)
	}
	defer func() { _ = reader.Close() }()
	reader.SkipPast(*last)
	for n := 0; n < maxScanned && q.end < upTo && !q.full(); n++ {
		rec, err := reader.Next()
		if err != nil {
			return classifyLogError(err)
		}
		if messages.Zxid(rec.Zxid) > upTo {
			return ErrLogBehind // the record may be uncommitted
		}
		txn := messages.Proposal{Encoded: slices.Clone(rec.Body)}
		if txn.Header, txn.Body, err = messages.DecodeTxn(txn.Encoded); err != nil {
			return fmt.Errorf("failed to decode transaction %v: %w", messages.Zxid(rec.Zxid), err)
		}
		q.add(&txn)
		*last, last.Body = rec, nil
	}
	return nil
}

func classifyLogError(err error) error {
	var damage *disk.DamageError
	switch {
	case errors.Is(err, io.EOF):
		return ErrLogBehind
	case errors.As(err, &damage):
		return ErrNoHistory
	}
	return err
}

package persistence

import (
	"errors"
	"fmt"
	"io"
	"math"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/readahead"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// logTail describes the end of the log as found by replay.
type logTail struct {
	last    uint64 // zxid of the last record, or of the snapshot if there is no log
	notices []txnlog.Notice
}

// replay applies the logged transactions that follow the snapshot. It modifies nothing on disk. After an error the tree must be discarded.
//
// A second goroutine reads and decodes ahead, which is about half of the work. It reads to the end of the log even if a transaction
// cannot be applied, so its disk operations never depend on goroutine scheduling.
func (d *DataDir) replay(r *Recovered, progress func(Progress)) (logTail, error) {
	return d.replayUntil(r, math.MaxUint64, progress)
}

// replayUntil is like replay, but stops after the transaction last. That avoids searching the reserved space of an open log for records.
func (d *DataDir) replayUntil(r *Recovered, last uint64, progress func(Progress)) (logTail, error) {
	reader, err := txnlog.OpenReader(txnlog.ReaderOptions{
		FS: d.fs, Dir: d.LogDir, DatabaseID: d.DatabaseID, After: uint64(r.SnapshotZxid),
	})
	if err != nil {
		return logTail{}, err
	}
	defer reader.Close()
	var replayer tree.Replayer
	records := readahead.Start(func(b *logBatch) bool { return b.fill(reader, last) })
	for batch := range records.Full {
		if err == nil {
			err = r.apply(batch, &replayer, progress)
		}
		records.Free <- batch
	}
	if err != nil {
		return logTail{}, err
	}
	return logTail{last: reader.LastZxid(), notices: reader.Notices()}, nil
}

// logBatch is a batch of decoded log records.
type logBatch struct {
	items       []logItem
	bodies      []byte // backing storage for the items
	done, total int64  // progress through the log, in bytes
	err         error  // the error that occurred after these items; nil at the normal end of the log
}

// logItem is a log record with its decoded transaction or the decoding error.
type logItem struct {
	txnlog.Record
	header messages.TxnHeader
	body   messages.TxnBody
	err    error
}

// A batch ends with the record that reaches either of these limits. Batches should be large enough to amortize the handoff between
// goroutines, and small enough to fit in the CPU cache.
const (
	batchRecords = 1024
	batchBytes   = 128 << 10
)

// fill reads the next batch and reports whether more batches follow.
func (b *logBatch) fill(reader *txnlog.Reader, last uint64) (more bool) {
	clear(b.items)
	b.items, b.bodies, b.err = b.items[:0], b.bodies[:0], nil
	defer func() { b.done, b.total = reader.Progress() }()
	for len(b.items) < batchRecords && len(b.bodies) < batchBytes {
		rec, err := reader.Next()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				b.err = err
			}
			return false
		}
		from := len(b.bodies)
		b.bodies = append(b.bodies, rec.Body...)
		item := logItem{Record: rec}
		item.header, item.body, item.err = messages.BorrowTxn(b.bodies[from:])
		if item.err == nil && uint64(item.header.Zxid) != rec.Zxid {
			item.err = fmt.Errorf("the record has zxid %#x, but its transaction has zxid %v", rec.Zxid, item.header.Zxid)
		}
		b.items = append(b.items, item)
		if rec.Zxid == last {
			return false
		}
	}
	return true
}

// apply applies a batch to the tree.
func (r *Recovered) apply(b *logBatch, replayer *tree.Replayer, progress func(Progress)) error {
	replayer.Announce(len(b.items), func(i int) messages.TxnBody { return b.items[i].body })
	for i := range b.items {
		item := &b.items[i]
		operations, err := 0, item.err
		if err == nil {
			operations, err = replayer.Apply(r.Tree, &item.header, item.body)
		}
		if err != nil {
			return recordDamage(&item.Record, err)
		}
		r.Replayed++
		if r.Operations += int64(operations); r.Operations%progressEvery < int64(operations) {
			progress(Progress{Phase: "log", Done: b.done, Total: b.total, Records: r.Replayed})
		}
	}
	return b.err
}

func recordDamage(rec *txnlog.Record, err error) error {
	remedy := txnlog.CutRemedy(rec.File, rec.Offset)
	if errors.Is(err, messages.ErrTxnFormat) {
		remedy = txnlog.UnknownRemedy(rec.File, rec.Offset)
	}
	return &disk.DamageError{
		File: rec.File, Offset: rec.Offset, What: err.Error(),
		Lost: fmt.Sprintf("transaction %#x and all later ones", rec.Zxid), Remedy: remedy,
	}
}

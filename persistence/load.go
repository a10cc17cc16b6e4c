package persistence

import (
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/internal/readahead"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// LoadSnapshot reads a snapshot into a tree. A databaseID of 0 accepts any database. A second goroutine reads, decompresses and decodes
// records ahead of the loader. That goroutine always reads to the end of the file or to the first damage, even if the loader rejects a
// record.
func LoadSnapshot(fs disk.FS, path string, databaseID uint64, progress func(Progress)) (*tree.Tree, error) {
	r, err := snapshot.Open(fs, path, databaseID)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if progress == nil {
		progress = func(Progress) {}
	}
	loader, n := tree.NewLoader(), int64(0)
	records := readahead.Start(func(b *snapshotBatch) bool { return b.fill(r) })
	for b := range records.Full {
		if err == nil {
			err = loader.AddAll(&b.records)
		}
		if err == nil {
			err = b.err
		}
		if err == nil {
			progress(Progress{Phase: "snapshot", Done: b.done, Total: b.total, Records: n})
			n += int64(b.records.Len())
		}
		records.Free <- b
	}
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", path, err)
	}
	t, err := loader.Finish()
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", path, err)
	}
	return t, nil
}

// snapshotBatch is a batch of decoded snapshot records.
type snapshotBatch struct {
	records     tree.Records
	done, total int64 // progress through the file, in bytes
	err         error // the error that occurred after these records
}

// fill reads the next batch and reports whether more batches follow.
func (b *snapshotBatch) fill(r *snapshot.Reader) (more bool) {
	b.records.Reset()
	b.err = nil
	b.done, b.total = r.Progress()
	for b.records.Len() < batchRecords && b.records.Bytes() < batchBytes {
		kind, record, err := r.Next()
		if err != nil {
			if !errors.Is(err, io.EOF) {
				b.err = err
			}
			return false
		}
		b.records.Add(kind, record)
	}
	return true
}

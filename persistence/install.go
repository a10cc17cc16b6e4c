package persistence

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Installation is a leader's snapshot that is being installed: it replaces all state of this server. Each step leaves a state from
// which a start recovers, wherever the power goes.
type Installation struct {
	store  *Store
	zxid   messages.Zxid
	loader *tree.Loader
	writer *snapshot.Writer
}

// Install begins to install the leader's snapshot of a zxid, which must be beyond this server's last transaction: so
// a crash between the snapshot and the removal of the old log never puts records of another history on top of it. r
// stays what it is until Finish.
func (s *Store) Install(r *Recovered, zxid messages.Zxid) (*Installation, error) {
	if last := r.Tree.LastZxid(); zxid <= last {
		return nil, fmt.Errorf("the leader's snapshot at %v is not newer than this server's last transaction %v", zxid, last)
	}
	if err := s.keepsLoneImport(r); err != nil {
		return nil, err
	}
	w, err := s.CreateSnapshot(zxid)
	if err != nil {
		return nil, err
	}
	return &Installation{store: s, zxid: zxid, loader: tree.NewLoader(), writer: w}, nil
}

// Add takes a chunk of records, made by snapshot.AppendRecord.
func (p *Installation) Add(chunk []byte) error {
	for len(chunk) > 0 {
		kind, record, n := snapshot.SplitRecord(chunk)
		if n == 0 {
			return fmt.Errorf("a record in the leader's snapshot at %v extends past the end of its chunk", p.zxid)
		}
		if err := p.loader.Add(kind, record); err != nil {
			return fmt.Errorf("the leader's snapshot at %v: %w", p.zxid, err)
		}
		if err := p.writer.Append(kind, record); err != nil {
			return err
		}
		chunk = chunk[n:]
	}
	return nil
}

// Abort gives it up; the state stays what it was.
func (p *Installation) Abort() { p.writer.Abort() }

// Finish makes the snapshot this server's state, durably. r is given up.
//
// What is installed over a restore that may never have become part of history leaves that restore's snapshot behind. It is removed, so that
// nobody takes it for a part of history. Under another restore it stays: that one may be cut off, and this one may be history.
func (p *Installation) Finish(r *Recovered) (*Recovered, error) {
	t, err := p.loader.Finish()
	if err == nil && t.LastZxid() != p.zxid {
		err = fmt.Errorf("its contents have zxid %v", t.LastZxid())
	}
	if err == nil {
		err = keepsRecovered(r.Tree, t)
	}
	if err != nil {
		p.Abort()
		return nil, fmt.Errorf("the leader's snapshot at %v: %w", p.zxid, err)
	}
	given, tentative, err := p.store.tentativeRestore(r)
	if err != nil {
		p.Abort()
		return nil, err
	}
	if _, err := p.writer.Commit(); err != nil {
		return nil, err
	}
	// A restore may never become part of history; then this server's log counts again.
	begin := r.Log.Reset
	if IsRestore(p.zxid) {
		begin = r.Log.StartAfter
	}
	if err := begin(uint64(p.zxid)); err != nil {
		return nil, err
	}
	if tentative && !IsRestore(p.zxid) {
		if err := p.store.removeSnapshot(given); err != nil {
			return nil, err
		}
	}
	return &Recovered{Tree: t, Log: r.Log, SnapshotZxid: p.zxid}, nil
}

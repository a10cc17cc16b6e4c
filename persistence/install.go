package persistence

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Installation is a snapshot from the leader that is being installed. It replaces all state of this server. After a power failure at
// any step, the next start recovers either the old state or the new one.
type Installation struct {
	store  *Store
	zxid   messages.Zxid
	loader *tree.Loader
	writer *snapshot.Writer
}

// Install starts to install the leader's snapshot with the given zxid. The zxid must be later than this server's last transaction. That
// way, if the server crashes after saving the snapshot and before removing the old log, recovery never applies records from a different
// history on top of the snapshot. r remains unchanged until Finish.
func (s *Store) Install(r *Recovered, zxid messages.Zxid) (*Installation, error) {
	if last := r.Tree.LastZxid(); zxid <= last {
		return nil, fmt.Errorf("the leader's snapshot at %v is not newer than this server's last transaction %v", zxid, last)
	}
	if err := s.importer.keepsLoneImport(r); err != nil {
		return nil, err
	}
	if err := s.saveAside(r); err != nil {
		return nil, err
	}
	w, err := s.CreateSnapshot(zxid)
	if err != nil {
		return nil, err
	}
	return &Installation{store: s, zxid: zxid, loader: tree.NewLoader(), writer: w}, nil
}

// Add adds a chunk of records that were encoded by snapshot.AppendRecord.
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

// Abort cancels the installation and leaves the server's state unchanged.
func (p *Installation) Abort() { p.writer.Abort() }

// Finish durably makes the snapshot this server's state. r must not be used afterward.
//
// The previous state may come from a restore that was never committed. Finish removes the snapshot of that restore, so that it is not
// mistaken for part of the history. If the installed snapshot is itself a restore, the earlier restore's snapshot is kept: the new
// restore may still be truncated, and the earlier restore may turn out to be committed.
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
	given, tentative, err := p.store.dir.tentativeRestore(r)
	if err != nil {
		p.Abort()
		return nil, err
	}
	previous, _ := p.store.NewestSnapshot()
	if _, err := p.writer.Commit(); err != nil {
		return nil, err
	}
	// A restore may never be committed. The server then returns to its old log, so that log must be kept.
	if IsRestore(p.zxid) {
		err = r.Log.StartAfter(uint64(p.zxid))
	} else {
		err = p.store.resetLog(r.Log, previous, p.zxid)
	}
	if err != nil {
		return nil, err
	}
	if tentative && !IsRestore(p.zxid) {
		if err := p.store.dir.removeSnapshot(given); err != nil {
			return nil, err
		}
	}
	return &Recovered{Tree: t, Log: r.Log, SnapshotZxid: p.zxid}, nil
}

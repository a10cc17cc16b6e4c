package persistence

import (
	"errors"
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/snapshot"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A ZooKeeper log may end in transactions that were never committed. ZooKeeper would truncate them when it synchronizes with its
// leader, but an imported tree cannot be rolled back. The server therefore discards the entire import, and the leader sends a snapshot.

// shouldDiscardImport reports whether this server can discard its imported data. It can if it has logged nothing since the import and
// the leader continues the same ZooKeeper history. The history of such a leader ends in the last epoch in which any member can have
// received a transaction, or in a later epoch. A leader whose history ends in an earlier epoch has different data.
func (d *DataDir) shouldDiscardImport(r *Recovered, after messages.Zxid) (bool, error) {
	mark, marked, err := d.readImportMark()
	if err != nil || !marked {
		return false, err
	}
	snapshots, segments, err := d.list()
	if err != nil || len(segments) > 0 || len(snapshots) == 0 {
		return false, err
	}
	newest := messages.Zxid(snapshots[0].Zxid)
	return after < newest && after.Epoch() == newest.Epoch() && newest.Epoch() != 0 && newest.Epoch() <= mark.begin.Epoch() &&
		r.Tree.LastZxid() == newest, nil
}

// ErrLoneImport indicates that the ensemble lacks the data that this server imported from a standalone ZooKeeper.
var ErrLoneImport = errors.New("the ensemble was bootstrapped without the data that this server imported from ZooKeeper")

// onlyImported reports whether the history that ends at the zxid last was imported from ZooKeeper and never used by a Troupe ensemble.
// An ensemble that used the history would have started a new epoch.
func (m *importer) onlyImported(last messages.Zxid) (bool, error) {
	mark, marked, err := m.store.dir.readImportMark()
	if err != nil || !marked || last != mark.begin {
		return false, err
	}
	current, err := m.store.Epoch(CurrentEpochFile)
	return current == mark.begin.Epoch(), err
}

// keepsLoneImport refuses to replace data that was imported from a standalone ZooKeeper (epoch 0), because no other member may have a
// copy of that data.
func (m *importer) keepsLoneImport(r *Recovered) error {
	last := r.Tree.LastZxid()
	if only, err := m.onlyImported(last); last.Epoch() != 0 || !only || err != nil {
		return err
	}
	return fmt.Errorf("%w. To use the imported data, stop all members, move the troupe directory out of the dataDir of the other members, "+
		"and start this server first. To discard it, move %s and %s away", ErrLoneImport, m.store.dir.EpochDir,
		path.Join(m.store.dir.zookeeper.dataDir, zookeeperSubdir))
}

// TellsEpoch returns the accepted epoch that this server reports to a leader, given that its history ends at the zxid last. It returns
// 0 while the server has only imported data. Otherwise a leader of an earlier epoch would step down, and the imported data would
// replace the data of that leader's ensemble. Reporting 0 is safe: the server still does not follow a leader whose epoch is below the
// server's real accepted epoch.
func (s *Store) TellsEpoch(accepted uint32, last messages.Zxid) (uint32, error) {
	if only, err := s.importer.onlyImported(last); only || err != nil {
		return 0, err
	}
	return accepted, nil
}

// FoundEnsemble is called when this server cannot follow a leader because this server's epoch is later than the leader's. The argument
// last is the end of this server's history. If that history consists only of imported data, the leader's ensemble may have data of its
// own, which the imported data must not replace. FoundEnsemble then disables voting until the server has synchronized with a leader,
// and returns an error that explains the situation. It returns nil if the history contains more than imported data.
func (s *Store) FoundEnsemble(last messages.Zxid) error {
	if only, err := s.importer.onlyImported(last); !only || err != nil {
		return err
	}
	if err := s.dir.distrust(); err != nil {
		return err
	}
	return fmt.Errorf("this server imported data from ZooKeeper, but its ensemble is in an earlier epoch. If the ensemble has different "+
		"data, move %s and %s away. This server will not vote until it has copied a leader's data", s.dir.EpochDir,
		path.Join(s.dir.zookeeper.dataDir, zookeeperSubdir))
}

// discard removes this server's data so that the leader can send a snapshot. Until the snapshot is installed, a restart imports
// ZooKeeper's data again.
func (m *importer) discard(r *Recovered) (*Recovered, error) {
	m.store.o.Notice(fmt.Sprintf("the data imported from ZooKeeper ends in transactions that were never committed (%v); discarding it "+
		"to get a snapshot from the leader", r.Tree.LastZxid()))
	return m.store.Clear(r)
}

// Clear durably removes all data of this server. r must not be used afterward. The server does not vote until it has synchronized with
// a leader, because it may have acknowledged transactions that other members lack.
func (s *Store) Clear(r *Recovered) (*Recovered, error) {
	if err := s.dir.distrust(); err != nil {
		return nil, err
	}
	if err := r.Log.Reset(0); err != nil {
		return nil, err
	}
	empty := tree.New()
	if err := s.WriteSnapshot(empty); err != nil {
		return nil, err
	}
	snapshots, err := snapshot.List(s.o.FS, s.dir.SnapshotDir)
	if err != nil {
		return nil, err
	}
	for _, f := range snapshots { // newest first
		if f.Zxid == 0 {
			continue
		}
		if err := s.dir.removeSnapshot(f); err != nil {
			return nil, err
		}
	}
	return &Recovered{Tree: empty, Log: r.Log}, nil
}

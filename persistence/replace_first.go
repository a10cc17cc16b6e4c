package persistence

import (
	"errors"
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ErrHasData indicates that a data directory has already been used.
var ErrHasData = errors.New("data already exists")

// BeginWith initializes an empty server with the tree from a backup. The store takes ownership of the tree. The argument alone is true
// for a standalone server.
//
// The counters are raised as in a restore of another ensemble's backup into an empty ensemble. The result depends only on the backup, so
// all members get the same tree. The tree records that it started from a backup, so that a later restore of the same backup gets the
// safety margin too.
//
// On an ensemble member, the restored state has a zxid in epoch 0, and acceptedEpoch is set to the backup's epoch. The member therefore
// wins an election against members without data, but loses against any ensemble that has had a leader, and can follow the backup's own.
// If it leads, it chooses an epoch above that of the root's raised mzxid.
func (s *Store) BeginWith(t *tree.Tree, alone bool, clock func() int64) (err error) {
	if err := checkEpoch(t); err != nil {
		return err
	}
	snapshots, segments, err := s.dir.list()
	if err != nil {
		return err
	}
	if imports, err := s.dir.findImport(snapshots, segments); err != nil || imports {
		return errors.Join(err, fmt.Errorf("%w in %s (a ZooKeeper database)", ErrHasData, path.Join(s.dir.zookeeper.dataDir, zookeeperSubdir)))
	}
	r, err := s.Recover(clock, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Log.Close()) }()
	if last := r.Tree.LastZxid(); last != 0 {
		return fmt.Errorf("%w in %s, up to transaction %v", ErrHasData, s.dir.EpochDir, last)
	}
	newest := t.LastZxid()
	zxid := RestoreZxidAlone(0, BeyondFork(newest))
	t.Found(zxid, r.Tree)
	if !alone {
		zxid = messages.MakeZxid(0, restoreCounters)
		if err := s.SetEpoch(AcceptedEpochFile, max(1, newest.Epoch())); err != nil {
			return err
		}
	}
	p, err := s.PrepareReplacement(t, zxid, r.Tree.ConfigNode())
	if err != nil {
		return err
	}
	defer p.Abort()
	if _, err = p.commit(r); err != nil {
		return err
	}
	return s.Synced()
}

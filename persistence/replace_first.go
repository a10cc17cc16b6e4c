package persistence

import (
	"errors"
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// ErrHasData says that a data folder isn't that of a first start.
var ErrHasData = errors.New("there are data already")

// BeginWith lets a server that has no data begin with a backup's tree, which is the store's from now on. alone: it is no member of an
// ensemble.
//
// The counters stay those of the backup: nothing here tells how far the backup's ensemble has come since. The tree records that, so that a
// later restore of the backup into the running ensemble adds a reserve.
//
// A member's restored state has a zxid of epoch 0, and its acceptedEpoch is the backup's. So it wins against members of a new ensemble
// without data and loses against each ensemble that has had a leader; and the first epoch lies above every zxid in the backup.
func (s *Store) BeginWith(t *tree.Tree, alone bool, clock func() int64) (err error) {
	if err := checkEpoch(t); err != nil {
		return err
	}
	snapshots, segments, err := s.dir.list()
	if err != nil {
		return err
	}
	if imports, err := s.dir.findImport(snapshots, segments); err != nil || imports {
		return errors.Join(err, fmt.Errorf("%w in %s, of a ZooKeeper", ErrHasData, path.Join(s.dir.zookeeper.dataDir, zookeeperFolder)))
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
	zxid := RestoreZxidAlone(0, newest)
	if !alone {
		zxid = messages.MakeZxid(0, restoreCounters)
		if err := s.SetEpoch(AcceptedEpochFile, max(1, newest.Epoch())); err != nil {
			return err
		}
	}
	t.Fork(newest)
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

package persistence

import "github.com/troupekeeper/troupe/persistence/tree"

// ReadTree builds the tree that this server would restart with: the newest snapshot and the entire log after it, including
// transactions that may never be committed. It changes nothing on disk, and any goroutine may call it while the server runs.
func (s *Store) ReadTree() (*tree.Tree, error) {
	defer s.Hold()()
	ignore := func(Progress) {}
	t, skipped, err := s.loadNewest(ignore)
	if err != nil {
		return nil, err
	}
	if _, err := s.replay(&Recovered{Tree: t, SnapshotZxid: t.LastZxid()}, ignore); err != nil {
		return nil, err
	}
	if skipped != nil && uint64(t.LastZxid()) < skipped.zxid {
		return nil, skipped.err
	}
	return t, nil
}

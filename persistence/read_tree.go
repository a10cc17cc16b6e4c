package persistence

import "github.com/troupekeeper/troupe/persistence/tree"

// ReadTree builds the tree that this server would restart with: the newest snapshot and the entire log after it, including
// transactions that may never be committed. It changes nothing on disk, and any goroutine may call it while the server runs.
func (s *Store) ReadTree() (*tree.Tree, error) {
	defer s.Hold()()
	r, _, err := s.dir.load(nil, s.o.Notice, untimed, func(Progress) {})
	if err != nil {
		return nil, err
	}
	return r.Tree, nil
}

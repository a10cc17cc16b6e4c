package backup

import (
	"errors"
	"fmt"

	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// TakeIncomplete returns a backup of the data on this server's disk, marked as possibly incomplete. It needs neither a leader nor a
// pipeline. The log is replayed to its very end, because any transaction in it may have been acknowledged. The backup is built in
// memory, so that nothing is written to a disk that may be full or failing.
func (s *Service) TakeIncomplete() (*Stream, error) {
	t, err := s.env.Store.ReadTree()
	if err != nil {
		return nil, fmt.Errorf("read this server's data: %w", err)
	}
	if t.LastZxid() == 0 {
		return nil, errors.New("this server has no data to back up: use another member")
	}
	state := tree.NewShared(t)
	h, err := lineage.Open(lineage.Options{FS: s.env.FS, Store: s.env.Store, Upto: t.LastZxid(), Tree: state})
	if err != nil {
		return nil, err
	}
	info := s.describe(t.Summary(), s.env.Runtime.Clock.WallMs(), state, h.Timelines)
	info.Incomplete = true
	const name = "/incomplete"
	memory := disk.NewMemFS()
	if info, err = file.SaveTree(memory, name, t, s.env.Store.Dir().DatabaseID, info); err != nil {
		return nil, err
	}
	f, err := memory.Open(name)
	if err != nil {
		return nil, err
	}
	return &Stream{Reader: f, Info: info, Bytes: info.FileBytes, body: f}, nil
}

package users

import (
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// These files are in the data directory.
const (
	copyName = "users.json"
	markName = "hasUsers" // an empty file that proves the loss of the copy, so that a server without users need not load its data twice
)

func (s *store) path(name string) string { return filepath.Join(s.env.Config.Data.Dir, name) }

func (s *store) readCopy() ([]byte, error) {
	return disk.ReadSmallFile(s.env.FS, s.path(copyName), 2*maxTableBytes)
}

func (s *store) isMarked() bool {
	_, err := s.env.FS.Stat(s.path(markName))
	return err == nil
}

// setBeforeServing sets the users that are in effect until the server has a tree: those of the copy, or else those of the history on disk.
// Without either, the server cannot know whether the initial passwords have been replaced, so the initial users are at most viewers, and
// never superusers.
func (s *store) setBeforeServing() {
	var t *users.Table
	text, err := s.readCopy()
	if err == nil {
		t, err = users.Parse(text)
	}
	lost := err != nil && (s.isMarked() || !errors.Is(err, fs.ErrNotExist))
	if lost {
		s.log.Warn().Err(err).Str("file", s.path(copyName)).Msg("failed to read the copy of the stored users; reading them from the data")
	}
	if lost || (err != nil && s.seed != nil) {
		t = s.inHistory()
	}
	switch {
	case t != nil:
		s.seed = t
		s.directory.Set(t)
	case lost:
		s.directory.Set(new(users.Table)) // nil would apply the access rules of an ensemble without users
	default:
		for _, u := range s.seed.All() {
			if u.Role != users.None {
				u.Role = users.Viewer
			}
			t = t.With(u)
		}
		s.directory.SetUnverified(t)
	}
}

// inHistory returns the users in the snapshots and the log, or nil if those have none or do not load. The server's role reports the latter.
func (s *store) inHistory() (t *users.Table) {
	if nodes, err := s.env.Store.ReadTree(); err == nil {
		if n, ok := table.Lookup(nodes); ok {
			t, _ = users.Parse(n.Data())
		}
	}
	return t
}

// saveCopy writes the users to the data directory if they have changed, or if the copy is missing or damaged.
func (s *store) saveCopy() {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.Lock()
	text := s.text
	s.mu.Unlock()
	if text == nil {
		return
	}
	saved, err := s.readCopy()
	if !bytes.Equal(text, saved) {
		err = disk.WriteFileAtomic(privateFS{s.env.FS}, s.path(copyName), text)
	}
	if err == nil && !s.isMarked() {
		err = disk.WriteFileAtomic(s.env.FS, s.path(markName), nil)
	}
	if err != nil {
		engine.Limited(s.env.Runtime).On(&s.log, zerolog.WarnLevel, "copy users").Err(err).Msg("failed to save the copy of the stored users")
	}
}

// privateFS creates files that only their owner can read, if the file system has modes.
type privateFS struct{ disk.FS }

// Create implements disk.FS.
func (p privateFS) Create(name string) (disk.File, error) {
	f, err := p.FS.Create(name)
	if file, ok := f.(interface{ Chmod(fs.FileMode) error }); ok && err == nil {
		_ = file.Chmod(0o600) // some mounts reject this, and the file then has the mode of the transaction log, which has the same hashes
	}
	return f, err
}

package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/troupekeeper/troupe/messages"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
)

// source is the state to restore.
type source struct {
	tree *tree.Tree
	info file.Info
	sum  uint64   // hash of the file; 0 if there is no file
	done *Outcome // set if the same file has just been restored
}

// source receives the uploaded backup, or reconstructs the requested state from the leader's archive.
//
// It sends no report until the whole file has arrived, because an HTTP server must read the request body before it responds. Before it
// builds the tree, it calls begin, which reports the phase and waits until no other request has a tree in memory.
func (s *Service) source(ctx context.Context, q *Request, r *members.Request, begin func(phase string) error) (*source, error) {
	if q.AtMs != 0 || q.AtZxid != 0 {
		if err := begin(PhaseArchive); err != nil {
			return nil, err
		}
		return s.fromArchive(ctx, q)
	}
	if err := s.checkFreeSpace(q.Bytes); err != nil {
		return nil, err
	}
	s.tidy.Do(s.removeUploads)
	received := path.Join(s.dir, fmt.Sprintf("%s-%d%s", uploadPrefix, s.uploads.Add(1), disk.TempSuffix))
	defer func() { _ = disk.RemoveIfExists(s.env.FS, received) }()
	sum, err := s.receive(received, r.Body)
	if err != nil {
		return nil, err
	}
	if q.Once {
		if o := s.justDone(sum, r.From); o != nil {
			return &source{done: o}, nil
		}
	}
	if err := begin(PhaseVerify); err != nil {
		return nil, err
	}
	restored, info, err := LoadUpload(ctx, s.env.FS, received, "")
	if err != nil {
		return nil, err
	}
	return &source{tree: restored, info: info, sum: sum}, nil
}

// uploadPrefix starts the names of the temporary files that hold uploaded backups.
const uploadPrefix = "received"

func (s *Service) removeUploads() {
	names, _ := s.env.FS.ReadDir(s.dir) // the upload then reports the error
	for _, name := range names {
		if strings.HasPrefix(name, uploadPrefix) && strings.HasSuffix(name, disk.TempSuffix) {
			disk.Discard(s.env.FS, nil, path.Join(s.dir, name))
		}
	}
}

// AboutSent rewrites an error so that it refers to the uploaded backup instead of the temporary file that held it.
func AboutSent(err error, file string) error {
	return errors.New(strings.ReplaceAll(err.Error(), file, "the uploaded backup"))
}

func (s *Service) fromArchive(ctx context.Context, q *Request) (*source, error) {
	if s.env.Config.Ensemble.FollowerCommit && (q.AtMs != 0 || q.AtZxid > s.env.View().LastZxid()) {
		if err := s.backups.CatchUp(ctx); err != nil {
			return nil, problem(http.StatusServiceUnavailable, fmt.Errorf("read the latest state for the restore: %w", err))
		}
	}
	view := s.env.View()
	if view == nil {
		return nil, problem(http.StatusServiceUnavailable, backup.ErrNoLeader)
	}
	when := archive.When{Zxid: q.AtZxid}
	if q.AtMs != 0 {
		when.Time = time.UnixMilli(q.AtMs)
	}
	place := s.backups.Place(view)
	state, err := archive.TreeAt(ctx, place, when, nil)
	if err != nil {
		return nil, BuildError(http.StatusNotFound, err)
	}
	return &source{tree: state.Tree, info: file.Of(state.Tree.Summary(), when.Time, s.env.Build.Version, "")}, nil
}

// receive writes a backup to a file and returns its hash. It checks the free space for each chunk, because a caller need not announce the
// size, and other uploads may use the same space.
func (s *Service) receive(name string, body io.Reader) (sum uint64, err error) {
	f, err := disk.CreateFresh(s.env.FS, name)
	if err != nil {
		return 0, err
	}
	hash, buffer := xxhash.New(), make([]byte, 256<<10)
	out := io.MultiWriter(&disk.SteadyWriter{File: f}, hash)
	for n := int64(len(buffer)); err == nil && n == int64(len(buffer)); {
		n, err = io.CopyBuffer(out, io.LimitReader(body, n), buffer)
		if err == nil {
			err = s.checkFreeSpace(0)
		}
	}
	return hash.Sum64(), errors.Join(err, f.Close())
}

// justDone returns the outcome of the last restore if the same file was recently restored through other servers and has not yet been
// requested through this one. Otherwise it returns nil.
func (s *Service) justDone(sum uint64, asked messages.ServerID) *Outcome {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.last.requested == nil || s.last.sum != sum || s.last.requested[asked] ||
		s.env.Runtime.Clock.MonoUs()-s.last.at > dedupWindow.Microseconds() {
		return nil
	}
	s.last.requested[asked] = true
	o := s.last.outcome
	o.Already = true
	return &o
}

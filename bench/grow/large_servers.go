//go:build unix

package grow

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

const pollInterval = 5 * time.Millisecond

// largeServer is a server of the large tree. It keeps its data when it changes from a standalone server to a member of an ensemble.
type largeServer struct {
	subject.Member
	home, log string
	process   *subject.Process // nil while the server is not running
}

func (s *largeServer) address() string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.ClientPort))
}

// start starts the server as one of the members. A single member is a standalone server.
func (s *largeServer) start(of subject.Subject, members ...subject.Member) error {
	argv, err := of.Command(s.home, members, s.ID-1)
	if err == nil {
		s.process, err = subject.StartProcess(argv, s.home, s.log)
	}
	return err
}

func (s *largeServer) stop() error {
	p := s.process
	s.process = nil
	return p.Stop()
}

// kill ends the server as a crash would, if it is running.
func (s *largeServer) kill() {
	if s.process != nil {
		_ = s.process.Kill() // fails only if the process has already exited
		<-s.process.Exited()
		s.process = nil
	}
}

// await polls until done returns true. It fails if the server exits.
func (s *largeServer) await(ctx context.Context, done func() bool) error {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for !done() {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-s.process.Exited():
			return fmt.Errorf("server %d exited unexpectedly; see %s", s.ID, s.log)
		case <-ticker.C:
		}
	}
	return nil
}

// awaitTree waits until the server serves the tree of the given number of batches.
func (s *largeServer) awaitTree(ctx context.Context, batches int) (err error) {
	stopped := s.await(ctx, func() bool {
		err = checkWide(s.address(), wideChildren(batches))
		return err == nil || errors.Is(err, wire.ErrWrongAnswer)
	})
	return errors.Join(stopped, err)
}

// hasLeader reports whether the server has ever accepted the epoch of a leader, which is the first step of synchronization.
func (s *largeServer) hasLeader() bool {
	_, err := os.Stat(s.path("acceptedEpoch"))
	return err == nil
}

// snapshotFile is a snapshot that is complete or being written.
type snapshotFile struct {
	name     string // without the suffix of an incomplete file
	bytes    int64
	complete bool
	// fullBytes is the size of the newest complete snapshot, which may be this one.
	fullBytes int64
}

// newestSnapshot returns the server's snapshot with the highest zxid, or the zero value if the files cannot be read at the moment.
func (s *largeServer) newestSnapshot() (newest snapshotFile) {
	entries, err := os.ReadDir(s.path("snapshots"))
	if err != nil {
		return snapshotFile{}
	}
	for _, entry := range slices.Backward(entries) { // zxids have a fixed width, so the names sort by age
		info, err := entry.Info()
		if err != nil {
			break
		}
		name, incomplete := strings.CutSuffix(info.Name(), ".tmp")
		if newest.name == "" {
			newest = snapshotFile{name: name, bytes: info.Size(), complete: !incomplete}
		}
		if !incomplete {
			newest.fullBytes = info.Size()
			return newest
		}
	}
	return snapshotFile{}
}

// path returns the path of a file in the server's data directory; see persistence/FORMAT.md.
func (s *largeServer) path(name ...string) string {
	return filepath.Join(s.home, "data", "troupe", filepath.Join(name...))
}

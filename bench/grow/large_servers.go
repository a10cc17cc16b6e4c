//go:build unix

package grow

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

const pollInterval = 5 * time.Millisecond

// largeServer is a server of the large tree. It keeps its data when it changes from a standalone server to a member of an ensemble.
type largeServer struct {
	subject.Member
	home, log string
	process   *subject.Process // nil while the server is not running
}

func (s *largeServer) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.ClientPort)) }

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
	_, err := os.Stat(filepath.Join(s.home, "data", string(persistence.AcceptedEpochFile)))
	return err == nil
}

// snapshotFile is a snapshot that is complete or being written.
type snapshotFile struct {
	name     string // without the suffix of an incomplete file
	bytes    int64
	complete bool
}

// newestSnapshot returns the server's snapshot with the highest zxid, or the zero value if it cannot be read at the moment.
func (s *largeServer) newestSnapshot() snapshotFile {
	entries, err := os.ReadDir(s.snapshotDir())
	if err != nil || len(entries) == 0 {
		return snapshotFile{}
	}
	info, err := entries[len(entries)-1].Info() // zxids have a fixed width, so the names sort by age
	if err != nil {
		return snapshotFile{}
	}
	name, incomplete := strings.CutSuffix(info.Name(), disk.TempSuffix)
	return snapshotFile{name: name, bytes: info.Size(), complete: !incomplete}
}

func (s *largeServer) snapshotSize(name string) (int64, error) {
	info, err := os.Stat(filepath.Join(s.snapshotDir(), name))
	if err != nil {
		return 0, fmt.Errorf("get the size of a snapshot: %w", err)
	}
	return info.Size(), nil
}

func (s *largeServer) snapshotDir() string { return filepath.Join(s.home, "data", "snapshots") }

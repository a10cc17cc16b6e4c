package persistence

import (
	"fmt"
	"path"
	"sync/atomic"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// The intervals of Maintain in microseconds.
const (
	refreshIntervalUs = 2_000_000
	accessIntervalUs  = 5_000_000
)

// Maintain brings the record of the log's end and UnconfirmedLosses up to date, and checks that the server may still write to its
// directories. It should be called every second, by the goroutine that calls Verify. now is in monotonic microseconds.
func (s *Store) Maintain(now int64) {
	if _, tracking := s.files.baseZxid(); !tracking {
		return
	}
	if len(s.UnconfirmedLosses()) > 0 {
		s.losses.refresh()
	}
	if now >= s.nextRefresh && !s.files.replaced() {
		s.nextRefresh = now + refreshIntervalUs
		s.verifier.verifyLogEnd(now, s.cached) // the refresh would hide damage
		s.logEnd.Refresh()
	}
	if a := &s.access; now >= a.next {
		a.next = now + accessIntervalUs
		err := a.check(s.cached, s.dir)
		if err != nil && s.Obstacle() == nil {
			s.o.Notice("cannot access the data directory, so this server could not take part in an election or restart: " + err.Error())
		}
		a.obstacle.Store(&err)
	}
}

// Obstacle returns the error of permissions or mounting that Maintain has last found, or nil. The server does not repair such an error,
// and cannot take part in an election with it. Any goroutine may call Obstacle, and it never waits for the disk.
func (s *Store) Obstacle() error {
	if err := s.access.obstacle.Load(); err != nil {
		return *err
	}
	return nil
}

// accessCheck finds errors of permissions and mounting.
type accessCheck struct {
	mounts   []string               // those of dataDir and dataLogDir that were mount points at the start
	next     int64                  // monotonic microseconds
	denied   atomic.Pointer[string] // the last file that the verification was not allowed to read
	obstacle atomic.Pointer[error]
}

func (a *accessCheck) check(fsys disk.FS, d *DataDir) error {
	for _, dir := range []string{d.EpochDir, d.SnapshotDir, d.LogDir} {
		name := path.Join(dir, "access"+disk.TempSuffix)
		f, err := fsys.Create(name)
		disk.Discard(fsys, f, name)
		if disk.Denied(err) {
			return err
		}
	}
	if name := a.denied.Load(); name != nil {
		if _, err := disk.ReadSmallFile(fsys, *name, 0); disk.Denied(err) {
			return err
		}
	}
	return a.checkMounts(fsys)
}

func (a *accessCheck) checkMounts(fsys disk.FS) error {
	for _, dir := range a.mounts {
		if !disk.MountPoint(fsys, dir) {
			return fmt.Errorf("the volume of %s is no longer mounted: mount it again", dir)
		}
	}
	return nil
}

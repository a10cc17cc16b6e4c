package server_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/backup"
)

// hungShare is a file system on which reading backupDir blocks until resume is closed.
type hungShare struct {
	disk.FS
	entered func()
	resume  chan struct{}
}

// ReadDir implements disk.FS.
func (h hungShare) ReadDir(dir string) ([]string, error) {
	if dir == backupDir {
		h.entered()
		<-h.resume
	}
	return h.FS.ReadDir(dir)
}

func TestHungBackupDirectoryIsReported(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 1})
	entered, done := make(chan struct{}), make(chan struct{})
	share := hungShare{s.disk, sync.OnceFunc(func() { close(entered) }), make(chan struct{})}
	schedule := backup.NewSchedule(s.env.Backups, backup.ScheduleOptions{
		FS: share, Dir: backupDir, Store: s.env.Store, Leads: func() bool { return false }, Applied: s.env.View().LastZxid,
		Now: func() time.Time { return time.UnixMilli(s.clock.WallMs()) },
	})
	go func() {
		defer close(done)
		schedule.Check(t.Context())
	}()
	<-entered
	s.clock.pass(2 * time.Minute)
	if found := schedule.Findings(); len(found) != 1 || !strings.Contains(found[0].Text, backupDir+" has not finished") {
		t.Errorf("while the directory hangs: %+v", found)
	}
	close(share.resume)
	<-done
	if err := schedule.Problem(); err != nil {
		t.Errorf("after it has responded: %v", err)
	}
}

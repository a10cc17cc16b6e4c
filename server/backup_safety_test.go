package server_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/backup"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/servertest"
)

// A leader that has lost its followers provides a backup only with allow_incomplete, and marks it as incomplete.
func TestBackupWithoutAQuorum(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	e := servertest.Start(t, servertest.Options{Voters: 2, Keys: servertest.Keys(superDigest)})
	c := e.Connect()
	_, err := c.Create(t.Context(), "/kept", nil, client.Persistent)
	disktest.Must(t, err)
	disktest.Must(t, c.CloseSession(servertest.Context(t)))
	leader := e.Leader()
	e.Follower().Stop()
	for _, route := range []string{"/backup", "/commands/snapshot"} {
		if r := get(leader, route); r.Status != http.StatusServiceUnavailable || !strings.Contains(r.Body, "--allow-incomplete") {
			t.Errorf("%s: %d %.200q", route, r.Status, r.Body)
		}
	}
	leader.Stop()
	leader.Start()
	r := leader.HTTP(http.MethodGet, "/backup?allow_incomplete", "") // no credentials are needed, because / is open to everyone
	if r.Status != http.StatusOK {
		t.Fatalf("%d: %s", r.Status, r.Body)
	}
	fsys := disktest.New(t, "/saved")
	_, err = file.Save(fsys, "/saved/file", strings.NewReader(r.Body), nil)
	disktest.Must(t, err)
	tree, info, err := file.LoadTree(fsys, "/saved/file", nil)
	disktest.Must(t, err)
	_, kept := tree.LookupString("/kept")
	if !kept || !info.Incomplete || info.Ensemble == 0 || r.Header.Get("Troupe-Possibly-Incomplete") == "" {
		t.Errorf("has the node: %v; %+v; %v", kept, info, r.Header)
	}
}

// Two ensembles that share a backup directory keep separate schedules and retention, and a restore starts a new timeline with its own
// backup.
func TestSchedulesShareADirectory(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	start := func() (*servertest.Member, *backup.Schedule) {
		m := servertest.Start(t, servertest.Options{OnDisk: true, Keys: servertest.Keys(superDigest)}).Members[0]
		return m, backupEnvOf(m).newSchedule(dir, config.Schedule{Interval: time.Hour}, config.Retention{Count: 1})
	}
	other, otherSchedule := start()
	otherSchedule.Check(t.Context())
	ours, schedule := start()
	disktest.Must(t, ours.Connect().CloseSession(servertest.Context(t)))
	schedule.Check(t.Context())
	fork := ours.Server().Env().View().LastZxid()
	if r := post(ours, "/restore?at_zxid="+fork.String(), ""); r.Status != http.StatusOK {
		t.Fatalf("restore: %d %s", r.Status, r.Body)
	}
	schedule.Check(t.Context())
	id := func(m *servertest.Member) messages.EnsembleID { return m.Server().Env().Store.EnsembleID() }
	files, _, err := archive.List(disk.OSFS{}, dir)
	if len(files) != 2 || files[0].Info.Ensemble != id(other) || files[1].Info.Ensemble != id(ours) {
		t.Fatalf("%+v, %v", files, err)
	}
	if line := files[1].Info.Timeline; !persistence.IsRestore(line.Start) || line.Fork != fork {
		t.Errorf("timeline %+v, want a restore after %v", line, fork)
	}
}

// A panic in the schedule counts as a failure, and the schedule retries on the injected clock.
func TestScheduleSurvivesAPanic(t *testing.T) {
	t.Parallel()
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 1})
	checks, again := 0, make(chan struct{})
	schedule := backup.NewSchedule(s.env.Backups, backup.ScheduleOptions{
		FS: s.disk, Dir: backupDir, Store: s.env.Store, Applied: s.env.View().LastZxid,
		Now: func() time.Time { return time.Now().Add(time.Duration(checks) * time.Hour) },
		Leads: func() bool {
			if checks++; checks == 1 {
				panic("injected")
			} else if checks == 2 {
				close(again)
			}
			return false
		},
	})
	world := s.env.Runtime.World
	world.Clock = shortTimerClock{world.Clock}
	rt := engine.NewRuntime(world)
	stop := schedule.Start(rt)
	servertest.Receive(t, "the schedule retries", again)
	stop()
	if schedule.Failures() != 1 || rt.Panics() != 1 {
		t.Errorf("%d failures, %d panics", schedule.Failures(), rt.Panics())
	}
}

// shortTimerClock fires every timer after a millisecond.
type shortTimerClock struct{ engine.Clock }

// After implements engine.Clock.
func (c shortTimerClock) After(_ time.Duration, f func()) engine.Timer {
	return c.Clock.After(time.Millisecond, f)
}

// A backup that is requested while the leader is cut off comes from the next leader.
func TestBackupDuringAFailover(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	servertest.RetrySlower(t, time.Second, func(time.Duration) error {
		e := servertest.Start(t, servertest.Options{Voters: 3, Faults: true})
		defer e.StopAll()
		env := backupEnvOf(e.Follower())
		e.Isolate(e.Leader())
		start := time.Now()
		stream, err := env.Backups.Take(servertest.Context(t))
		if waited := time.Since(start); errors.Is(err, backup.ErrNoLeader) && waited >= 3*time.Second { // the limit of Take
			return fmt.Errorf("%w: the election took more than %v: %w", servertest.ErrTooSlow, waited, err)
		}
		if err != nil {
			return err
		}
		defer stream.Close()
		_, err = file.Save(disktest.New(t, "/saved"), "/saved/file", stream, nil)
		return err
	})
}

func TestLostLeadershipIsNoBackupFailure(t *testing.T) {
	t.Parallel()
	env := servertest.Start(t, servertest.Options{}).Members[0].Server().Env()
	var lost atomic.Bool
	losing := *env
	losing.Members = members.New(members.Options{})
	service := backup.New(&losing, nil)
	losing.Members = members.New(members.Options{})
	members.HandleJSON(losing.Members, "backup", func(context.Context, struct{}) (bool, error) {
		lost.Store(true)
		return false, backup.ErrNoLeader
	})
	schedule := backup.NewSchedule(service, backup.ScheduleOptions{
		FS: env.FS, Dir: "/backups", Every: config.Schedule{Interval: time.Hour}, Store: env.Store, Now: time.Now,
		Leads: func() bool { return !lost.Load() }, Applied: env.View().LastZxid,
	})
	schedule.Check(t.Context())
	if err := schedule.Problem(); err != nil || schedule.Failures() != 0 || !lost.Load() {
		t.Errorf("%d failures: %v; the leadership was lost: %v", schedule.Failures(), err, lost.Load())
	}
}

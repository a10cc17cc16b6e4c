package server

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence"
	file "github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/backup"
	"github.com/troupekeeper/troupe/server/backup/archive"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/backups"
)

// A leader that has lost its followers provides a backup only with allow_incomplete, and marks it as incomplete.
func TestBackupWithoutAQuorum(t *testing.T) {
	e, err := Embed(t.Context(), EmbedOptions{Servers: 2, Keys: map[string]string{"DigestAuthenticationProvider.superDigest": superDigest}})
	disktest.Must(t, err)
	t.Cleanup(e.Stop)
	c := connectTo(t, e.Addresses()...)
	_, err = c.Create(t.Context(), "/kept", nil, client.Persistent)
	disktest.Must(t, err)
	disktest.Must(t, c.Close())
	leader := e.Leader()
	e.StopServer(3 - leader)
	admin := "http://" + e.Server(leader).AdminAddress()
	for _, route := range []string{"/backup", "/commands/snapshot"} {
		if status, _, body := get(t, admin+route); status != http.StatusServiceUnavailable || !strings.Contains(body, "--allow-incomplete") {
			t.Errorf("%s: %d %.200q", route, status, body)
		}
	}
	e.StopServer(leader)
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	_ = e.StartServer(stopped, leader) // it cannot become ready
	// no credentials are needed, because / is open to everyone
	response, err := http.Get("http://" + e.Server(leader).AdminAddress() + "/backup?allow_incomplete")
	disktest.Must(t, err)
	defer response.Body.Close()
	header := response.Header
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		t.Fatalf("%s: %s", response.Status, text)
	}
	fsys := disktest.New(t, "/saved")
	_, err = file.Save(fsys, "/saved/file", response.Body, nil)
	disktest.Must(t, err)
	tree, info, err := file.LoadTree(fsys, "/saved/file", nil)
	disktest.Must(t, err)
	_, kept := tree.LookupString("/kept")
	if !kept || !info.Incomplete || info.Ensemble == 0 || header.Get("Troupe-Possibly-Incomplete") == "" {
		t.Errorf("has the node: %v; %+v; %v", kept, info, header)
	}
}

// Two ensembles that share a backup directory keep separate schedules and retention, and a restore starts a new timeline with its own
// backup.
func TestSchedulesShareADirectory(t *testing.T) {
	dir := t.TempDir()
	start := func() (*Server, *backup.Schedule) {
		e, err := Embed(t.Context(), EmbedOptions{
			Dir: t.TempDir(), Keys: map[string]string{"DigestAuthenticationProvider.superDigest": superDigest},
		})
		disktest.Must(t, err)
		t.Cleanup(e.Stop)
		return e.Server(1), backups.NewSchedule(e.Server(1).env, dir, config.Schedule{Interval: time.Hour}, config.Retention{Count: 1})
	}
	other, otherSchedule := start()
	otherSchedule.Check(t.Context())
	ours, schedule := start()
	disktest.Must(t, connectTo(t, ours.ClientAddress()).Close())
	schedule.Check(t.Context())
	fork := ours.view.Load().LastZxid()
	status, _, body := post(t, "http://"+ours.AdminAddress()+"/restore?at_zxid="+fork.String(), nil)
	if status != http.StatusOK {
		t.Fatalf("restore: %d %s", status, body)
	}
	schedule.Check(t.Context())
	files, _, err := archive.List(disk.OSFS{}, dir)
	if len(files) != 2 || files[0].Info.Ensemble != other.store.EnsembleID() || files[1].Info.Ensemble != ours.store.EnsembleID() {
		t.Fatalf("%+v, %v", files, err)
	}
	if line := files[1].Info.Timeline; !persistence.IsRestore(line.Start) || line.Fork != fork {
		t.Errorf("timeline %+v, want a restore after %v", line, fork)
	}
}

// A panic in the schedule counts as a failure, and the schedule retries on the injected clock.
func TestScheduleSurvivesAPanic(t *testing.T) {
	s := newScheduled(t, config.Schedule{Interval: time.Hour}, config.Retention{Count: 1})
	checks, again := 0, make(chan struct{})
	schedule := backup.NewSchedule(s.server.env.Backups, backup.ScheduleOptions{
		FS: s.disk, Dir: backupDir, Store: s.server.store, Applied: s.server.view.Load().LastZxid,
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
	world := s.server.runtime.World
	world.Clock = shortTimerClock{world.Clock}
	rt := engine.NewRuntime(world)
	stop := schedule.Start(rt)
	<-again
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

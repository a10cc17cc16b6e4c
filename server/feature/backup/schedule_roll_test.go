package backup

import (
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/backup/lineage"
	"github.com/troupekeeper/troupe/persistence/bucket/buckettest"
	"github.com/troupekeeper/troupe/persistence/disktest"
	"github.com/troupekeeper/troupe/server/feature"
)

func TestUploadsEndTheSegmentEveryFourHours(t *testing.T) {
	buckettest.Start(t)
	for dir, want := range map[string]int{"/backups": 0, buckettest.URL: 2} {
		fsys, rolls := disktest.New(t, "/backups"), 0
		store, err := persistence.OpenStore(persistence.StoreOptions{FS: fsys, DataDir: "/data", NewDatabaseID: 1})
		disktest.Must(t, err)
		view := &actors.View{Links: stage.Links{Sync: actor.NewPID("", "sync")}}
		root := actor.NewRootContext(nil, nil, func(actor.SenderFunc) actor.SenderFunc {
			return func(_ actor.SenderContext, to *actor.PID, e *actor.MessageEnvelope) {
				if to == view.Sync && e.Message == (stage.RollLog{}) {
					rolls++
				}
			}
		})
		service := &Service{env: &feature.Env{
			Runtime: &engine.Runtime{System: &actor.ActorSystem{Root: root}}, View: func() *actors.View { return view },
		}}
		s := NewSchedule(service, ScheduleOptions{FS: fsys, Dir: dir, Store: store})
		h := &lineage.History{Backups: []lineage.Backup{{Path: "scheduled-20270101T000000Z-0000000000000001-0x1.backup"}}}
		for hour := range int64(12) {
			disktest.Must(t, s.copyLog(archive.Place{FS: fsys, Backups: dir, Store: store}, h, time.Unix(hour*3600, 0)))
		}
		if rolls != want {
			t.Errorf("%s: %d new segments, want %d", dir, rolls, want)
		}
	}
}

package cluster

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
)

// monitorDisk starts the disk monitor. It must precede the peer's first disk operation.
func (a *peerActor) monitorDisk() (err error) {
	a.diskMonitor, err = actors.DiskMonitor{
		Store: a.m.Store, View: a.view, SyncLimit: a.m.Tick * time.Duration(a.m.SyncLimit), InitLimit: a.m.Tick * time.Duration(a.m.InitLimit),
	}.Start(a.m.rt)
	return err
}

func (a *peerActor) stopMonitoring(ctx actor.Context) {
	if a.diskMonitor != nil {
		ctx.Stop(a.diskMonitor)
	}
}

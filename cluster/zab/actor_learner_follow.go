package zab

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/persistence"
)

// A learner follows a ZooKeeper ensemble as it would observe any leader, except that ZooKeeper's leader may change while the learner
// keeps running. A new epoch is made durable only after all earlier transactions are durable, which is the same order as in a normal
// synchronization.

// beginEpoch waits until the log has every transaction from before the new epoch.
func (a *learnerActor) beginEpoch(ctx actor.Context, m zookeeper.EpochBegun) {
	a.epochBegun = m.Epoch
	ctx.Send(a.links.Sync, stage.Quiesce{To: ctx.Self()})
}

// saveEpoch asks the peer to write one of its epoch files, because this actor must not block once the pipeline runs.
func (a *learnerActor) saveEpoch(ctx actor.Context, file string) {
	ctx.Send(a.peer, &SaveEpoch{Generation: a.generation, File: file, Epoch: a.epochBegun})
}

func (a *learnerActor) epochSaved(ctx actor.Context, m *EpochSaved) {
	if m.File == persistence.AcceptedEpochFile {
		a.saveEpoch(ctx, persistence.CurrentEpochFile)
		return
	}
	a.epochBegun = 0
	ctx.Send(a.link, zookeeper.EpochKept{Epoch: m.Epoch})
}

// childEnded ends the role if the actor that represents ZooKeeper's leader has failed. An ordinary link reports its own failure.
func (a *learnerActor) childEnded(ctx actor.Context) {
	if a.start.ZooKeeper != nil {
		a.end(ctx, "the connection to ZooKeeper failed")
	}
}

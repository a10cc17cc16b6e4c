package proposal

import (
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/txnlog"
)

// headroomLow is a threshold in bytes: writes are rejected when the space reserved for the log drops below it. The remaining space must
// be enough for all writes accepted so far, plus the transactions that close all sessions.
const headroomLow = 24 << 20

// reportSpace notifies the actor returned by writesRejecter when the log is about to run out of space, and again when space is
// available.
func (a *syncActor) reportSpace(ctx actor.Context) {
	room, err := a.log.Headroom()
	if errors.Is(err, disk.ErrFull) && room < headroomLow && !a.full {
		a.env.Store.FreeSpace()
		room, err = a.log.Headroom()
	}
	if noRoom := errors.Is(err, disk.ErrFull); noRoom || len(a.waiting) > 0 {
		a.env.Store.TrimKept(noRoom)
	}
	full := len(a.waiting) > 0 || (err != nil && room < headroomLow)
	if shortage := a.env.Recovery.Full; shortage != nil { // this server is following the leader without logging
		a.relieved = a.relieved || shortage.Over(a.env.Clock.MonoUs())
		full = !a.relieved
	} else if a.repair.needed {
		full, err = a.repair.slow, nil // a quick repair only delays writes
	}
	a.env.Metrics.DiskFull.Store(full)
	if err != nil && full && !a.full {
		a.env.Log.Error().Err(err).Msg("failed to create the next transaction log file; retrying every second")
		if a.env.Snapshotter != nil {
			ctx.Send(a.env.Snapshotter, &messages.DiskSpace{Full: true, Free: room}) // there may be old files to remove
		}
	}
	if full || a.full || a.env.Recovery.Full != nil {
		// While the disk is full, each check sends the notification again, because the first one may have been sent before prep existed.
		a.full = full
		ctx.Send(a.writesRejecter(), &messages.DiskSpace{Full: full, Free: room})
		if a.env.Role == stage.RoleLeader {
			ctx.Send(a.env.Member, &messages.DiskSpace{Full: full, Free: room}) // another member may have enough free space to take over as leader
		}
	}
}

// decidesWrites reports whether this server runs prep.
func (a *syncActor) decidesWrites() bool {
	return a.env.Role != stage.RoleFollower && a.env.Role != stage.RoleObserver
}

// writesRejecter returns the actor that rejects writes while the disk is full: prep or, on a learner, the learner actor.
func (a *syncActor) writesRejecter() *actor.PID {
	if a.decidesWrites() {
		return a.env.Writes
	}
	return a.env.Member
}

// NoRoom reports whether a log has too little space to accept writes. Prep must know this before the first write arrives. If prep
// accepted a write, that write would wait for space, and the rejections of all later writes would wait behind it.
func NoRoom(log *txnlog.Log) bool {
	room, err := log.Headroom()
	return err != nil && room < headroomLow
}

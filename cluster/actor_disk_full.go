package cluster

import (
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// If a member stopped leading or following because its disk was full, a new attempt would fail in the same way. The member therefore
// abstains from elections, so that the others elect a leader with free space, and it follows that leader in memory only
// (zab/actor_learner_disk_full.go). While there is no leader, the peer checks for free space. Once there is a leader, the sync stage
// does.

// spaceCheckInterval is the time between two checks for free space.
const spaceCheckInterval = time.Second

// spaceCheck is the timer message of a member that waits for disk space. The state field holds the member's recovered state in the
// meantime.
type spaceCheck struct{ state *persistence.Recovered }

// endedByFullDisk reports whether a role ended because of disk.ErrFull. It matches the error text, because roles report the reason as a
// string.
func endedByFullDisk(reason string) bool { return strings.Contains(reason, disk.ErrFull.Error()) }

// awaitSpace keeps the next role from voting and from writing to the disk.
func (a *peerActor) awaitSpace(ctx actor.Context, state *persistence.Recovered) {
	state.Full = a.m.Store.Shortage(state.Log, a.m.rt.Clock.MonoUs())
	a.m.rt.Metrics.DiskFull.Store(true)
	a.log.Error().Msg("disk full: until space is freed, this server does not vote and follows the leader in memory only")
	a.armSpaceCheck(ctx, state)
}

func (a *peerActor) armSpaceCheck(ctx actor.Context, state *persistence.Recovered) {
	self, root := ctx.Self(), a.m.rt.System.Root
	a.m.rt.Clock.After(spaceCheckInterval, func() { root.Send(self, spaceCheck{state}) })
}

// checkSpace checks for free space while this member has no leader, and lets the member vote again if there is enough.
func (a *peerActor) checkSpace(ctx actor.Context, m spaceCheck) {
	var searching *persistence.Recovered
	switch s := a.state.(type) {
	case *looking:
		searching = s.disk
	case *readOnly:
		searching = s.disk
	case *pausing, *endingReads:
		a.armSpaceCheck(ctx, m.state)
	}
	switch {
	case searching != m.state:
	case m.state.Full.Over(a.m.rt.Clock.MonoUs()):
		m.state.Full = nil
		a.m.rt.Metrics.DiskFull.Store(false)
		a.log.Info().Msg("disk space is available again; this server resumes voting")
		a.search(ctx, m.state)
	default:
		a.armSpaceCheck(ctx, m.state)
	}
}

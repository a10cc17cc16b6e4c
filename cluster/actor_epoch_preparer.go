package cluster

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// The epoch preparer writes the files for the next epochs while this server has a leader, which halves the fsyncs that the next election
// waits for (persistence.Store.PrepareEpoch). It is separate from the disk actor, so that an election never waits for it.

const (
	epochPreparerName = "epochpreparer"
	// epochsAhead is the number of epochs that are prepared. The second one serves an election that follows immediately, or that skips an
	// epoch because a candidate has failed.
	epochsAhead = 2
	// prepareDelay keeps the disk free for the writes that have waited for an election. It applies only if the next epoch is prepared.
	prepareDelay = 10 * time.Second
)

type (
	// epochEstablished tells the preparer that this server has joined the given epoch.
	epochEstablished uint32
	// prepareNext makes the preparer continue with one epoch, so that it can stop between two epochs.
	prepareNext struct{}
)

type epochPreparer struct {
	m     *member
	log   zerolog.Logger
	timer engine.Timer

	established uint32
	ahead       uint32 // how many of the epochs after the established one are prepared
}

// Receive implements actor.Actor.
func (p *epochPreparer) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case epochEstablished:
		p.schedule(ctx, uint32(m))
	case prepareNext:
		p.prepare(ctx)
	case *actor.Stopping:
		p.stopTimer()
	default:
		p.m.rt.Unexpected(ctx, &p.log)
	}
}

func (p *epochPreparer) schedule(ctx actor.Context, epoch uint32) {
	p.stopTimer()
	p.ahead -= min(p.ahead, epoch-p.established) // an epoch that has gone back wraps around, and leaves none
	p.established = epoch
	if p.ahead == 0 {
		p.prepare(ctx)
		return
	}
	self, root := ctx.Self(), p.m.rt.System.Root
	p.timer = p.m.rt.Clock.After(prepareDelay, func() { root.Send(self, prepareNext{}) })
}

// prepare does not retry after an error. The next election is merely slower, and reports a disk that is still failing.
func (p *epochPreparer) prepare(ctx actor.Context) {
	if p.ahead == epochsAhead {
		return
	}
	switch err := p.m.Store.PrepareEpoch(p.established + p.ahead + 1); {
	case err == nil:
		p.ahead++
		ctx.Send(ctx.Self(), prepareNext{})
	case !errors.Is(err, disk.ErrFull): // the sync stage reports a full disk
		p.log.Warn().Err(err).Msg("failed to prepare the next epoch's files; the next election needs two more fsyncs")
	}
}

func (p *epochPreparer) stopTimer() {
	if p.timer != nil {
		p.timer.Stop()
	}
}

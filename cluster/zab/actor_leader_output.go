package zab

import (
	"cmp"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/pack"
)

// flush sends the messages that the leader's logic has produced.
func (a *leaderActor) flush(ctx actor.Context) {
	if a.core == nil {
		return
	}
	for _, s := range a.core.Flush() {
		a.deliver(ctx, s)
	}
}

func (a *leaderActor) deliver(ctx actor.Context, s LeaderSend) {
	switch s.To {
	case ToPeer:
		switch m := s.Msg.(type) {
		case *RoleEnded:
			m.Generation = a.generation
			a.measureEnd()
			a.env.suspend(a.generation, a.core.lastQuorumContact())
		case *LeadershipTransferred:
			m.Generation = a.generation
			a.answerTransfer(nil)
			a.env.expire(a.generation, a.env.now())
		case transferUnconfirmed:
			a.log.Info().Msg("clients wait until a quorum has confirmed the leadership transfer")
			a.env.suspend(a.generation, a.core.lastQuorumContact())
			return
		case *TransferConfirmed:
			m.Generation = a.generation
			a.env.setOutdated(a.generation, false)
		case *Finished:
			m.Generation = a.generation
		case *SaveMembers:
			m.Generation = a.generation
		case *SaveRoster:
			m.Generation = a.generation
		case *SaveFeatures:
			m.Generation = a.generation
		case *TreeDiffers:
			m.Generation = a.generation
		case *SaveEpoch:
			m.Generation = a.generation
		case *LeaderActive:
			m.Generation = a.generation
			a.publishStatus()
		}
		ctx.Send(a.peer, s.Msg)
	case toRequest:
		if links := cmp.Or(a.links, a.start.InPlace); links != nil {
			ctx.Send(links.Request, s.Msg)
		}
	case ToCommit, ToPrep:
		switch {
		case a.links == nil:
			a.waiting = append(a.waiting, s)
		case s.To == ToPrep:
			a.sendToPrep(ctx, s.Msg)
		case s.Msg == digestQuery{}:
			ctx.Send(a.links.Commit, stage.DigestQuery{To: ctx.Self()})
		default:
			if m, ok := s.Msg.(*messages.Committed); ok {
				m.Sent = a.env.Runtime.Clock.MonoUs()
			}
			ctx.Send(a.links.Commit, s.Msg)
		}
	default:
		switch m := s.Msg.(type) {
		case *messages.Ping:
			a.trips[s.Server].sent(m.Beat, a.nowUs)
		case *LearnerReady:
			a.trips[s.Server] = roundTrip{} // earlier heartbeats have waited for the synchronization
			if a.links == nil {
				a.waiting = append(a.waiting, s) // no stage could take the learner's requests yet
				return
			}
			a.publishStatus()
		}
		if h := a.handlers[s.Server]; h != nil {
			ctx.Send(h, a.encoded(s.Msg))
		}
	}
}

// encoded makes frames of what goes to several learners, once.
func (a *leaderActor) encoded(msg any) any {
	switch msg.(type) {
	case *messages.Propose, *messages.Inform:
	default:
		return msg
	}
	if msg != a.packedMsg {
		frames, err := pack.Encode(nil, msg)
		if err != nil {
			panic("leader: " + err.Error()) // what was proposed is within all limits
		}
		a.packedMsg, a.packed = msg, frames
	}
	return link.Packed{Frames: a.packed}
}

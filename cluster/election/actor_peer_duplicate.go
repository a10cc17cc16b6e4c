package election

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/link"
)

// A second process with the id of a connected server is rejected. The link of a dead process times out within quorumCnxnTimeoutMs, two
// seconds by default. If the existing link is still up after 1.5 times that limit, two processes are using the id, and both the rejecting
// and the rejected server log the conflict. While an id is disputed its vote does not count, because two disjoint sets of processes could
// otherwise both form a quorum.

// disputeOver is the time to look whether the other process is still there.
type disputeOver struct{}

// dispute tells the election. A single attempt of an earlier process may have waited in the socket's queue.
func (a *electionPeerActor) dispute(ctx actor.Context, incarnation uint64) {
	a.duplicate.last = a.rt.Clock.MonoUs()
	if a.disputed || !a.up || (incarnation < a.peer.Incarnation && a.duplicate.tries < 2) {
		return
	}
	a.disputed = true
	ctx.Send(a.election, PeerDisputed{ID: a.member.ID, Disputed: true})
	a.endDisputeLater(ctx, a.opts.Link.SilenceLimit)
}

func (a *electionPeerActor) endDisputeLater(ctx actor.Context, d time.Duration) {
	self, root := ctx.Self(), a.rt.System.Root
	a.rt.Clock.After(d, func() { root.Send(self, disputeOver{}) })
}

// endDispute believes the member again when the other process has been silent for as long as a link may be.
func (a *electionPeerActor) endDispute(ctx actor.Context) {
	if !a.disputed {
		return
	}
	silent := time.Duration(a.rt.Clock.MonoUs()-a.duplicate.last) * time.Microsecond
	if rest := a.opts.Link.SilenceLimit - silent; rest > 0 {
		a.endDisputeLater(ctx, rest)
		return
	}
	a.disputed = false
	if a.up {
		ctx.Send(a.election, PeerDisputed{ID: a.member.ID})
	}
}

// rejection says why a link that the member has dialled is not taken.
func (a *electionPeerActor) rejection(w decision, m link.Accepted) string {
	switch w {
	case dialBack:
		return w.String() + " at " + a.member.Address
	case rejectDuplicate:
	default:
		return w.String()
	}
	now := a.rt.Clock.MonoUs()
	if !a.duplicate.certain(m.Peer.Incarnation, now, a.opts.Link.SilenceLimit.Microseconds()) {
		return fmt.Sprintf("server %d is still connected to server %d from %s; if that process has exited, its link will time out shortly",
			a.member.ID, a.self.ID, a.remote)
	}
	reason := fmt.Sprintf("server id %d is already in use: a server with that id is connected to server %d from %s; each server needs a "+
		"unique id, check the myid files", a.member.ID, a.self.ID, a.remote)
	if a.duplicate.logLimit.Allow(reason, now) {
		a.log.Warn().Str("remote", m.Remote).Msg("rejected a connection from another server: " + reason)
	}
	return reason
}

// answeredRequest reports whether the link was a dial-back request that the member has accepted, so that its end need not be logged. It
// returns false once the member has accepted too many requests without dialing back.
func (a *electionPeerActor) answeredRequest(r refusal) bool {
	if !a.asksDialBack || r != refusalWithDialBack {
		return false
	}
	a.turned++
	return a.turned < patientRequests
}

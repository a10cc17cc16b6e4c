package election

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// outbox holds the notification that this server announces to the others, and collects the Output of the current input.
type outbox struct {
	o       *Options
	servers *electorate
	pending Output

	round        uint64                 // never decreases
	notification *messages.Notification // nil until this server has announced a state
	// A looking server repeats its notification at resendAt. The interval doubles each time.
	resendAt, resendIntervalMs int64
	// reportedLeader is the subject of the last LeaderElsewhere since this server announced a role, or 0.
	reportedLeader messages.ServerID
	absent         bool // see Start.Absent
}

// looking reports whether this server announces that it has no leader.
func (b *outbox) looking() bool {
	return b.notification != nil && b.notification.State == messages.Looking
}

// settled reports whether this server announces a role.
func (b *outbox) settled() bool {
	return b.notification != nil && b.notification.State != messages.Looking
}

// announceVote sends this server's vote in the current round to all connected servers.
func (b *outbox) announceVote(vote messages.Vote, now int64) {
	b.set(messages.Looking, b.round, vote)
	b.resetResend(now)
	b.broadcast()
}

// announceRole sends this server's role to all connected servers if it has changed, so that a looking server need not request it again.
func (b *outbox) announceRole(state messages.ServerState, round uint64, vote messages.Vote) {
	previous := b.notification
	b.reportedLeader = 0
	b.set(state, round, vote)
	if previous == nil || *previous != *b.notification {
		b.broadcast()
	}
}

// refresh puts the current membership into the notification, without sending it.
func (b *outbox) refresh() { b.set(b.notification.State, b.notification.Round, b.notification.Vote) }

// set replaces the notification. The previous one may have been sent, and so must not be modified.
func (b *outbox) set(state messages.ServerState, round uint64, vote messages.Vote) {
	b.notification = &messages.Notification{
		From: b.o.Self, State: state, Round: round, Vote: vote,
		Config: b.servers.version, Members: b.servers.text, Proposed: b.servers.proposed.Acknowledged,
	}
	if b.absent {
		b.notification.Members = "" // every release takes this for a server that has not loaded its data
	}
}

func (b *outbox) resetResend(now int64) {
	b.resendIntervalMs = b.o.MinNotificationMs
	b.resendAt = now + b.resendIntervalMs
}

func (b *outbox) resendIfDue(now int64) {
	if !b.looking() || now < b.resendAt {
		return
	}
	b.resendIntervalMs = min(2*b.resendIntervalMs, b.o.MaxNotificationMs)
	b.resendAt = now + b.resendIntervalMs
	b.broadcast()
}

// reply sends the notification, if there is one, to one server, unless the current input has already caused a broadcast.
func (b *outbox) reply(to messages.ServerID) {
	if b.notification != nil && len(b.pending.Sends) == 0 {
		b.pending.Sends = []Send{{To: to, Notification: b.notification}}
	}
}

func (b *outbox) broadcast() {
	for _, id := range slices.Sorted(maps.Keys(b.servers.up)) {
		b.pending.Sends = append(b.pending.Sends, Send{To: id, Notification: b.notification})
	}
}

// reportElsewhere emits LeaderElsewhere, unless it would repeat the previous one.
func (b *outbox) reportElsewhere(leader messages.ServerID) {
	if leader != b.reportedLeader {
		b.reportedLeader = leader
		b.pending.Elsewhere = &LeaderElsewhere{Leader: leader}
	}
}

package election

import (
	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// What the election actor, the peer actor above it and the electionpeer actors below it say to each other. All of these
// are sent as values, not as pointers, and freeze when sent. *messages.Notification travels between the election and
// its election peers in both directions; *messages.Elected goes to the peer actor.

// From an electionpeer to the election actor.
type (
	// PeerUp tells that the link to a member is up. What it is sent from now on goes out.
	PeerUp struct {
		ID          messages.ServerID
		Incarnation uint64 // from the member's Hello
	}
	// PeerDown tells that it is down. Every *messages.Notification of that link was handed on before it.
	PeerDown struct {
		ID       messages.ServerID
		TimedOut bool // neither side closed the link
	}
	// PeerDisputed tells between these two that another process says that it is this member, too, or, with false, that it
	// doesn't any more. Its vote counts only where nobody can be elected by it.
	PeerDisputed struct {
		ID       messages.ServerID
		Disputed bool
	}
)

// From the peer actor to the election actor.
type (
	// Start lets this server look for a leader. Vote is what it has on disk: Epoch is its current epoch, Zxid its
	// last logged transaction; Leader is of no account, a voter stands for itself. The answer is one *messages.Elected. A
	// second Start before it gives up the first one and begins a new round.
	// Over, if it isn't 0, is the round of a leader that is known to have ended, because it has transferred its leadership: servers
	// that speak of a leader of that round or an earlier one, and of no later epoch, just haven't left it yet.
	// Abstain lets this server look for a leader without voting, because it may have forgotten what it has acknowledged. It then joins
	// a leader whom others have elected.
	// PatienceMs, if it isn't 0, is how long after the start of this server the others have to appear, because one of them may have a
	// longer history that is worth the wait.
	Start struct {
		Vote       messages.Vote
		Over       uint64
		Abstain    bool
		PatienceMs int64
		// AwaitFollower, if it isn't 0, is a member that follows a ZooKeeper. The search has no outcome until it no longer does.
		AwaitFollower messages.ServerID
		// Bootstrap is true if this server has never been a member and knows of no ensemble.
		Bootstrap bool
		// RollCall is true if the next term needs every voter and the newest history, so that no candidate may be passed over.
		RollCall bool
		// Readable is the partial history of a server that takes part in a roll call, but cannot lead. It joins no leader with an older one.
		Readable History
		// Absent makes the other servers count this one as absent from a roll call.
		Absent bool
		// Stalled is true if the last role ended because replication between the leader and its learners had stopped.
		Stalled bool
	}
	// RoleSettled tells what this server is now, so that servers which are looking can be told. It is sent when a role
	// begins and when its epoch is established. Epoch is the leader's, before it is established that of the
	// leader's vote.
	RoleSettled struct {
		State  messages.ServerState
		Leader messages.ServerID
		Epoch  uint32
		Zxid   messages.Zxid
		// Established is true if the role has finished its synchronization.
		Established bool
	}
	// SetMembers is the membership by which votes are counted. Rules are the current one's and, while a reconfiguration
	// is proposed and not committed, the proposed one's too: a quorum must be one by all of them. Version and Text are of
	// the current membership, which other servers take over if theirs is older. Others are all members that a link is kept
	// to, without this server itself, in any order.
	SetMembers struct {
		Rules    []quorum.Rule
		Version  messages.Zxid
		Text     string
		Others   []link.Destination
		Proposal KnownProposal
	}
	// Designate lets the votes of the next election name that server, for a leadership transfer. It has no
	// effect unless the server is a voter with a link that is up, and it loses to any server with a longer history.
	Designate struct{ ID messages.ServerID }
)

// From the election actor to the peer actor.
type (
	// Restarted tells that the election knows nothing: it has just started, for the first time or after a failure.
	// The peer actor answers with SetMembers and then with Start if it waits for an outcome, or RoleSettled.
	Restarted struct{}
	// NewerMembers tells that another server has a newer membership than this one. That server's votes aren't counted until
	// the peer actor has adopted the membership and sends SetMembers; until then this is repeated.
	NewerMembers struct {
		From    messages.ServerID
		Version messages.Zxid
		Members string // the membership's text
	}
	// LeaderElsewhere tells, once, that a quorum has another leader than the one that this server has settled with, and
	// that leader says so itself. This can't be so while ours is established. It is advice to give the role up and begin an
	// election, which will end at once; otherwise a timeout does it later.
	LeaderElsewhere struct{ Leader messages.ServerID }
)

// ProposedElsewhere tells that another server has acknowledged members of which this one knows nothing: they may be in effect.
// It is said once of each text.
type ProposedElsewhere struct {
	From    messages.ServerID
	Members string // the membership's text
}

// KnownProposal is what a server knows of members that are proposed.
type KnownProposal struct {
	// Acknowledged is the text of those that it has acknowledged, for the others; "": none.
	Acknowledged string
	// Rule is of those that it has only heard of, nil: none. No quorum of theirs is needed, but they may vote and be voted for:
	// whoever has acknowledged them needs their votes, and they may not know yet that they have some.
	Rule quorum.Rule
	// Heard is the text of those.
	Heard string
}

// Reconnect replaces all election links. Other servers learn this server's directory id only from a handshake.
type Reconnect struct{}

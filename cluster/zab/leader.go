package zab

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Limits are those of a leader and of its learners. Times are in milliseconds.
type Limits struct {
	Tick        int64
	InitLimit   int64  // for a learner to be synchronised, and for the quorum to form
	SyncLimit   int64  // for which a learner may be silent, or behind
	EpochWait   int64  // for which a new leader waits for a quorum's epochs
	Window      int    // committed transactions to keep for learners that come back
	WindowBytes int64  // of them at most; what isn't durable here yet stays all the same
	HeldBytes   int    // of proposals that wait for a learner's synchronization; 0 means 128 MiB
	SnapSyncs   int    // learners that are sent a snapshot at a time; 0: no limit
	DiffSyncs   int    // learners that are sent transactions that they lack at a time; 0: no limit
	LastCounter uint32 // of an epoch, at which the next one begins; 0: shortly before there are no more
	// PingInterval shortens the time between two heartbeats, which is at most half a tick. It may be 0.
	PingInterval int64
}

// Leader is the leader's side of Zab (Junqueira, Reed, Serafini, DSN 2011, section IV). It establishes an epoch, synchronizes the learners,
// and orders proposals, acknowledgments and commits. It only decides, and leaderActor sends its messages. Times are in milliseconds.
type Leader struct {
	self   messages.ServerID
	limits Limits
	out    []LeaderSend // see Flush

	// The term.
	establishing *establishment // nil once the leader is established or the term has ended
	ended        bool
	reason       string        // why the term has ended
	epoch        uint32        // 0 until it is chosen
	current      uint32        // this server's currentEpoch
	last         messages.Zxid // the end of this server's history at the election
	began        int64         // the time of the election
	ticked       int64         // the time of the last Tick

	// The membership.
	members  messages.Membership    // the one in effect
	text     string                 // members, encoded
	change   *memberChange          // nil unless a reconfiguration is uncommitted
	rules    []quorum.Rule          // a quorum must satisfy all: the rule of members, followed by that of change
	recovery *messages.RecoveryMark // nil if the ensemble never lost its majority

	// The learners.
	learners   map[messages.ServerID]*learnerState
	remotes    [256]string         // by server id: the remote address of the learner's newest link
	passedOver []messages.ServerID // see LeaderStart
	slots      syncSlots

	// The broadcast.
	outstanding []messages.Proposal // proposed and not committed, consecutive
	proposed    messages.Zxid
	committed   messages.Zxid // as far as this server knows; see follower_commit.go
	durable     messages.Zxid // on this server
	window      history
	moves       *MoveList // nil if the leader replicates no session moves
	noSpace     bool      // too many followers have a full disk, and prep rejects writes

	// The heartbeats.
	syncs         syncQueue
	pings         pingTimes
	confirmations []confirmation // oldest first
	pinged        int64          // when the last heartbeat was sent
	lost          int64          // when the quorum was lost; 0 while there is one
	quorumHeard   int64          // see lastQuorumContact

	// The measurements that limits are derived from.
	pace    pace
	commits stopwatch

	// The planned start and end of the term.
	arrival    arrival
	transfer   transfer
	leaving    leaving
	preference leaderPreference

	// The protocols that run alongside Zab. Each has its own state and methods, and refers to the leader for the learners and the quorum.
	offers   leaderOffers
	roster   leaderRoster
	digests  leaderDigests
	features leaderFeatures
	lists    memberLists
	health   leaderHealth
}

// Where a leader's messages go.
type (
	// LeaderSend is one message of the leader's core and where it goes.
	LeaderSend struct {
		To     LeaderTarget
		Server messages.ServerID // of ToLearner
		Msg    any
	}
	// LeaderTarget names a receiver.
	LeaderTarget uint8
)

// The receivers of a leader's messages.
const (
	ToLearner LeaderTarget = iota // the handler of Server
	ToCommit                      // this server's commit stage
	ToPeer                        // this server's peer
	ToPrep                        // this server's prep
	toRequest                     // this server's request processor
)

// What a leader's core says beside the messages between servers.
type (
	// SaveEpoch asks the peer to make an epoch durable; EpochSaved answers.
	SaveEpoch struct {
		Generation int
		File       string // persistence.AcceptedEpochFile or CurrentEpochFile
		Epoch      uint32
	}
	// EpochSaved tells that it is.
	EpochSaved struct {
		File  string
		Epoch uint32
	}
	// LeaderActive tells the peer that a quorum follows: the pipeline may run and clients be served. What was in this
	// server's history is committed by that, a change to Members too.
	LeaderActive struct {
		Generation int
		Epoch      uint32
		Members    messages.Membership
	}
	// RoleEnded tells the peer that the leader or learner can't go on in its role.
	RoleEnded struct {
		Generation int
		Reason     string
		Cause      EndCause
		// Stalled is true if an established leader could not commit its proposals, or a learner was no longer exchanging heartbeats.
		Stalled bool
		// Resumable is true if the role has only lost the other servers, so that its pipeline can continue under the next leader.
		Resumable bool
		// Rejoin is true if the learner can follow the same leader once its pipeline has stopped.
		Rejoin bool
	}
	// BeginSync tells a learner's handler to synchronise it, and that everything later will come by the broadcast.
	BeginSync struct {
		Epoch       uint32
		Last        messages.Zxid // of the learner
		Committed   messages.Zxid // where its history is to end
		Base        messages.Zxid // what stands before Window; everything up to it is on disk
		Window      []messages.Proposal
		Outstanding []messages.Proposal // a follower's only
		Config      messages.Zxid
		Members     string
		Proposed    string // the change of members in that history, "" if there is none or it is committed
		observer    bool
		ownData     bool // the learner has never been a member but has data, so it may refuse a snapshot
	}
	// LearnerReady tells a handler that its learner may be told UpToDate.
	LearnerReady struct{ Epoch uint32 }
	// DropLearner tells a handler to break its link. Foreign is a transaction that its learner has and this leader can't have lost;
	// 0: there is none. LeftBehind: the ensemble was recovered without it.
	DropLearner struct {
		Reason     string
		Foreign    messages.Zxid
		LeftBehind bool
	}
)

// LeaderMembers are the members that a leader begins with.
type LeaderMembers struct {
	Current  messages.Membership
	Proposed messages.Membership // a change in this server's history that may not be committed; Version 0: there is none
	Rules    []quorum.Rule       // of the one and, if there is a change, the other
	Recovery *messages.RecoveryMark
	Identity *LeaderIdentity     // nil: the leader maintains no roster and compares no digests
	List     messages.Membership // that this server requests; see member_list.go
	// ListIsMove is true if commands change the members, so that a list can only be a move of all of them.
	ListIsMove bool
}

// NewLeader makes the core of a server that has been elected and whose own state is (current, last). accepted is the
// newest epoch that it has promised to follow.
func NewLeader(self messages.ServerID, o Limits, m LeaderMembers, accepted, current uint32, last messages.Zxid, now int64) *Leader {
	o.LastCounter = cmp.Or(o.LastCounter, lastCounter)
	l := &Leader{
		self: self, limits: o, rules: m.Rules, members: m.Current, text: m.Current.String(),
		recovery: m.Recovery, current: current, last: last, began: now, ticked: now, pinged: now,
		learners: map[messages.ServerID]*learnerState{}, slots: syncSlots{kinds: map[messages.ServerID]syncKind{}},
		proposed: last, committed: last, durable: last, window: history{base: last},
	}
	l.establishing = &establishment{leader: l, accepted: accepted}
	if m.Proposed.Version != 0 {
		l.change = &memberChange{zxid: m.Proposed.Version, members: m.Proposed, saved: true}
	}
	l.roster.leader, l.digests.leader, l.features.leader = l, l, l
	l.lists = memberLists{leader: l, own: m.List, moving: m.ListIsMove && len(m.List.Members) > 0}
	l.preference = leaderPreference{leader: l, backoffs: &preferBackoffs{}}
	l.offers = leaderOffers{leader: l, latest: map[messages.ServerID]messages.Zxid{}}
	l.health = leaderHealth{leader: l}
	if id := m.Identity; id != nil {
		l.roster = leaderRoster{leader: l, LeaderIdentity: id, current: id.Credentials.Roster}
		if id.RollCall {
			l.establishing.roll = &rollCall{leader: l}
		}
		l.features = leaderFeatures{leader: l, own: id.Features.Own, current: id.Features.Entries}
		l.digests = leaderDigests{
			leader: l, own: messages.TreeDigest{Zxid: last, Sum: id.Digest}, compared: now,
			awaited: map[messages.ServerID]messages.Zxid{}, differing: map[messages.ServerID]messages.TreeDigest{},
		}
	}
	l.establishing.chooseEpoch()
	return l
}

// Flush gives what is to be sent since the last call.
func (l *Leader) Flush() []LeaderSend {
	out := l.out
	l.out = nil
	return out
}

// Ended tells whether this leader has ended, and why.
func (l *Leader) Ended() (reason string, ended bool) { return l.reason, l.ended }

// Active tells whether the leader is established.
func (l *Leader) Active() bool { return l.epoch != 0 && l.establishing == nil && !l.ended }

// inDiscovery reports whether the leader is still in Zab's first phase, which ends when the new epoch is its durable currentEpoch.
func (l *Leader) inDiscovery() bool {
	return l.establishing != nil && l.establishing.step < awaitingHistories
}

// inRollCall reports whether a roll call is in progress.
func (l *Leader) inRollCall() bool { return l.establishing != nil && l.establishing.roll != nil }

// end ends the term for a reason that the peer does not need to distinguish.
func (l *Leader) end(format string, args ...any) {
	l.endWith(EndedOther, format, args...)
}

func (l *Leader) endWith(cause EndCause, format string, args ...any) {
	reason := fmt.Sprintf(format, args...)
	stalled := l.Active() && l.committed < l.proposed
	l.endTerm(reason, &RoleEnded{Reason: reason, Cause: cause, Stalled: stalled, Resumable: l.moves != nil})
}

// endTerm ends the term and sends a report to the peer, unless the term has already ended.
func (l *Leader) endTerm(reason string, report any) {
	if l.ended {
		return
	}
	l.establishing, l.ended, l.reason = nil, true, reason
	l.send(ToPeer, 0, report)
}

func (l *Leader) send(to LeaderTarget, server messages.ServerID, msg any) {
	l.out = append(l.out, LeaderSend{To: to, Server: server, Msg: msg})
}

// each goes through the learners by id, so that the same messages always come in the same order.
func (l *Leader) each(f func(*learnerState)) {
	for _, id := range slices.Sorted(maps.Keys(l.learners)) {
		f(l.learners[id])
	}
}

// quorum tells whether the servers for which has holds are a quorum under all rules. This server is always one of them,
// if it votes. During a roll call only all voters together are a quorum.
func (l *Leader) quorum(has func(*learnerState) bool) bool {
	if l.inRollCall() {
		return l.everyVoter(has)
	}
	for _, rule := range l.rules {
		ok := rule.Quorum(func(id messages.ServerID) bool {
			if id == l.self {
				return true
			}
			s := l.learners[id]
			return s != nil && !s.observer && !s.isNew && has(s)
		})
		if !ok {
			return false
		}
	}
	return true
}

// isQuorumAlone reports whether this server is a quorum without any learner.
func (l *Leader) isQuorumAlone() bool {
	return l.quorum(func(*learnerState) bool { return false })
}

// everyVoter reports whether every other voter is connected and has a property.
func (l *Leader) everyVoter(has func(*learnerState) bool) bool {
	for _, rule := range l.rules {
		for _, id := range rule.Voters() {
			if s := l.learners[id]; id != l.self && (s == nil || s.observer || !has(s)) {
				return false
			}
		}
	}
	return true
}

// voter tells whether a server has a vote under any rule.
func (l *Leader) voter(id messages.ServerID) bool {
	for _, rule := range l.rules {
		if rule.Votes(id) {
			return true
		}
	}
	return false
}

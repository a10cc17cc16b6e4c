package election

import (
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Options are the settings of a server's elections. Times are in milliseconds.
type Options struct {
	Self messages.ServerID
	// FinalizeWaitMs is how long a quorum's choice waits for better votes. It isn't used up when all voters that can be
	// reached have made the same choice, so it counts only when one of them is silent: longer waits find the better
	// leader of a slow network, shorter ones end the outage after a leader's machine has died.
	FinalizeWaitMs int64
	// MinNotificationMs is when an unanswered vote is repeated first (fastleader.minNotificationInterval). The wait
	// doubles up to MaxNotificationMs (fastleader.maxNotificationInterval).
	MinNotificationMs int64
	MaxNotificationMs int64
	// FirstRound is where the count of rounds begins. It should differ from one run of the process to the next, so that a
	// server that comes back never takes a notification about its former run for one about this election.
	FirstRound uint64
	// SyncLimitMs is how long a follower waits for a silent leader. It determines how long a leader that keeps failing is avoided.
	SyncLimitMs int64
}

// DefaultOptions are ZooKeeper's but for a shorter FinalizeWaitMs.
func DefaultOptions(self messages.ServerID) Options {
	return Options{Self: self, FinalizeWaitMs: 50, MinNotificationMs: 200, MaxNotificationMs: 60_000}
}

// Validate names the first value that is out of range.
func (o *Options) Validate() error {
	const hour = 3_600_000
	switch {
	case o.Self == 0:
		return fmt.Errorf("election: the server id is not set; it must be between 1 and 255")
	case o.FinalizeWaitMs < 0 || o.FinalizeWaitMs > hour:
		return fmt.Errorf("election: the finalize wait is %d ms; it must be between 0 and %d", o.FinalizeWaitMs, hour)
	case o.MinNotificationMs < 1 || o.MinNotificationMs > hour:
		return fmt.Errorf("fastleader.minNotificationInterval is %d ms; it must be between 1 and %d", o.MinNotificationMs, hour)
	case o.MaxNotificationMs < o.MinNotificationMs || o.MaxNotificationMs > hour:
		return fmt.Errorf("fastleader.maxNotificationInterval is %d ms; it must be between %d (the minimum interval) and %d",
			o.MaxNotificationMs, o.MinNotificationMs, hour)
	}
	return nil
}

// Election is the fast leader election of one server: it looks for the voter with the best history that a quorum can
// agree on. It is a heuristic that has to be quick and to end; what makes a leader safe is discovery.
//
// It keeps the newest notification of every server whose link is up, and a proposal of its own that only improves within a round. All
// that it decides is a function of these two (update, in votes.go), so that there is no set of votes that could disagree with what was
// heard last, and a notification that came too early, while this server still followed a leader, counts as soon as it looks for one.
type Election struct {
	o               Options
	rules           []quorum.Rule
	config          messages.Zxid
	members         string
	known           KnownProposal
	reportedMembers []string // of proposed members, what was reported in this election

	since         int64                      // when the first membership came; -1: none has
	met           map[messages.ServerID]bool // whose link has been up at least once
	up            map[messages.ServerID]bool
	linkChangedAt int64 // when a link last came up or went down
	// disputed are servers of which there seem to be two. What one of them says may contradict what other members have heard
	// of the other one: with it two servers could each have a quorum.
	disputed map[messages.ServerID]bool
	heard    map[messages.ServerID]*messages.Notification // the newest one of each server whose link is up

	lookedIn      map[messages.ServerID]uint32 // the epoch of each server's vote when it last looked for a leader
	transferEpoch uint32                       // the epoch that ended with the transfer that this search is for; 0: it is for none

	awaited messages.ServerID // see Start.AwaitFollower

	stalled, awaitsStart bool // see withdraw.go

	bootstrap    bool  // see Start.Bootstrap
	rollCall     bool  // see Start.RollCall
	abstains     bool  // see Start.Abstain
	patienceMs   int64 // see Start.PatienceMs
	mixed        bool  // that another member follows a ZooKeeper was told in this search
	looking      bool
	round        uint64        // never goes back
	own          messages.Vote // for this server, with the history that it has on disk
	proposal     messages.Vote // the best one so far; Leader 0: none
	designated   messages.ServerID
	over         uint64                 // leaders elected in this round and earlier ones have ended
	overEpoch    uint32                 // of the last of them
	notification *messages.Notification // this server's own; nil before the first election

	term          term
	suspicion     suspicion
	formerLeader  messages.ServerID // the leader of the last role, if that role served and did not time out; otherwise 0
	lateVoteUntil int64             // see awaitsBetterVote; 0: this search has not waited

	finalizeAt     int64 // when a quorum's choice becomes final; 0: there is none
	neededAt       int64 // when this server joins a leader that needs it; 0: there is none
	lastNeeded     neededJoin
	resendAt       int64
	resendWait     int64
	reported       messages.Zxid // the newer membership that was reported last,
	reportedAt     int64         // and when
	reportedLeader messages.ServerID
	out            Output
}

// Output is what is to be done after an input.
type Output struct {
	Sends     []Send // in this order
	Elected   *messages.Elected
	Newer     *NewerMembers
	Proposed  *ProposedElsewhere
	Elsewhere *LeaderElsewhere
	Mixed     *FollowingMixed
	Place     *LeaderPlace // of the elected leader, if the members that this server knows don't have it
	WakeAt    int64        // monotonic ms when Tick is due, replacing the former one; 0: not before the next input

	gone       *LeaderGone
	passedOver []messages.ServerID // with Elected, if this server leads
	withdrawn  bool
}

// Send is a notification for one server.
type Send struct {
	To           messages.ServerID
	Notification *messages.Notification
}

// New makes the election of a server that isn't looking yet, and knows no membership.
func New(o Options) *Election {
	if err := o.Validate(); err != nil {
		panic(err)
	}
	return &Election{
		o: o, round: o.FirstRound, since: -1, suspicion: suspicion{suspects: map[messages.ServerID]suspect{}},
		met:      map[messages.ServerID]bool{},
		up:       map[messages.ServerID]bool{},
		disputed: map[messages.ServerID]bool{},
		heard:    map[messages.ServerID]*messages.Notification{},
		lookedIn: map[messages.ServerID]uint32{},
	}
}

// Start begins an election. vote.Epoch and vote.Zxid are what this server has on disk. now is monotonic ms, here and below.
func (e *Election) Start(vote messages.Vote, now int64) Output {
	vote.Leader, e.awaitsStart = e.o.Self, false
	e.looking, e.own, e.reported, e.reportedMembers, e.mixed = true, vote, 0, nil, false
	e.lateVoteUntil = 0
	e.reviewTerm(now)
	e.chooseSuspects()
	// Those who have a leader are asked anew: it may have died since they spoke of it, or since it spoke itself.
	maps.DeleteFunc(e.heard, func(_ messages.ServerID, n *messages.Notification) bool { return n.State != messages.Looking })
	e.enter(e.round + 1)
	e.update(now, true)
	return e.flush()
}

// Abstain says whether this server's own vote is withheld from the next Start on. Others see a member that hasn't made up its mind.
func (e *Election) Abstain(yes bool) { e.abstains = yes }

// Patience says how long after the start of this server the next search waits for voters that were never met.
func (e *Election) Patience(ms int64) { e.patienceMs = ms }

// Over tells that the leaders that were elected in a round, and in earlier ones, have ended and can't be joined. epoch is that of
// the last of them: a server that names a later epoch follows a leader that goes on, whatever round it was elected in.
func (e *Election) Over(round uint64, epoch uint32) {
	if round > e.over {
		e.over, e.overEpoch = round, epoch
	}
	if e.transferEpoch = 0; round != 0 {
		e.transferEpoch = epoch
	}
}

// stale reports whether a notification is about a leader that has ended (see Over).
//
// The round alone does not show that: a leader that restarted its search after a follower had decided announces a later round than that
// follower knows. The epoch alone does not either, because the next leader announces the old epoch until it is established. But the next
// leader has looked for a leader in that epoch, which the old one has not. If that notification was lost with a link, this server joins
// when the next epoch is announced.
func (e *Election) stale(n *messages.Notification) bool {
	if n.State == messages.Leading && n.Vote.Epoch <= e.transferEpoch && e.lookedIn[n.From] < e.transferEpoch {
		return true
	}
	return n.State != messages.Looking && n.Round <= e.over && n.Vote.Epoch <= e.overEpoch
}

// Settled ends the search, if one was going on, and tells what this server is from now on. Servers that look are told.
func (e *Election) Settled(state messages.ServerState, leader messages.ServerID, epoch uint32, zxid messages.Zxid) Output {
	if state == messages.Looking {
		panic("election: Settled called with the state Looking")
	}
	if e.withdrawn() {
		return e.flush()
	}
	round := e.round
	if e.notification != nil && !e.looking && e.notification.Vote.Leader == leader {
		// This is the leader that we have joined, and its epoch only rises: a follower knows it from the election before
		// the leader has said so.
		round, epoch = e.notification.Round, max(epoch, e.notification.Vote.Epoch)
	}
	e.settle(state, round, messages.Vote{Leader: leader, Epoch: epoch, Zxid: zxid})
	return e.flush()
}

// settle makes the notification of a server that has a leader, and tells everybody if it is news: a server that still looks need
// not ask again.
func (e *Election) settle(state messages.ServerState, round uint64, vote messages.Vote) {
	was := e.notification
	e.looking, e.finalizeAt, e.neededAt, e.resendAt, e.reportedLeader = false, 0, 0, 0, 0
	e.notification = e.say(state, round, vote)
	if was == nil || *was != *e.notification {
		e.broadcast()
	}
}

// Notified takes another server's notification.
func (e *Election) Notified(n *messages.Notification, now int64) Output {
	if n.From == 0 || n.From == e.o.Self {
		return e.flush()
	}
	e.up[n.From], e.met[n.From] = true, true
	if n.State == messages.Looking {
		e.lookedIn[n.From] = n.Vote.Epoch
	}
	if e.heard[n.From] = n; e.stale(n) {
		delete(e.heard, n.From) // it hasn't left the leader that has ended yet, and says so when it has
	}
	e.reportMixed(n)
	behind := e.looking && n.State == messages.Looking && n.Round < e.round
	asks := !e.looking && n.State == messages.Looking && e.notification != nil
	e.update(now, false)
	if asks || (behind && len(e.out.Sends) == 0) {
		e.send(n.From)
	}
	return e.flush()
}

// LinkUp tells that what is sent to a server arrives there again.
func (e *Election) LinkUp(id messages.ServerID, now int64) Output {
	if id == 0 || id == e.o.Self {
		return e.flush()
	}
	e.up[id], e.met[id], e.linkChangedAt = true, true, now
	delete(e.heard, id)
	if e.looking {
		e.resendWait = e.o.MinNotificationMs
		e.resendAt = now + e.resendWait
	}
	e.update(now, false)
	if e.notification != nil && len(e.out.Sends) == 0 {
		e.send(id)
	}
	return e.flush()
}

// LinkDown tells that a server can't be reached. What it has said counts no longer: it may have restarted.
func (e *Election) LinkDown(id messages.ServerID, now int64) Output {
	e.linkChangedAt = now
	delete(e.up, id)
	delete(e.heard, id)
	delete(e.disputed, id)
	delete(e.suspicion.suspects, id)
	delete(e.suspicion.suspects, e.o.Self) // the other server may return without its data
	e.update(now, false)
	return e.flush()
}

// Dispute tells that there seem to be two servers of one id, or not any more.
func (e *Election) Dispute(id messages.ServerID, disputed bool, now int64) Output {
	if delete(e.disputed, id); disputed {
		e.disputed[id] = true
	}
	e.update(now, false)
	return e.flush()
}

// Tick is called when the time of the last WakeAt has come; at any other time it does no harm.
func (e *Election) Tick(now int64) Output {
	if e.looking && now >= e.resendAt {
		e.resendWait = min(2*e.resendWait, e.o.MaxNotificationMs)
		e.resendAt = now + e.resendWait
		e.broadcast()
	}
	e.update(now, false)
	return e.flush()
}

// SetRules changes the membership: an election that is going on begins anew, because votes for a server may have become
// votes for an unknown peer. rules are the current membership's and the proposed one's, if there is one; version and text are
// the current one's.
func (e *Election) SetRules(rules []quorum.Rule, version messages.Zxid, text string, now int64) Output {
	e.rules, e.config, e.members = slices.Clone(rules), version, text
	if e.since < 0 {
		e.since = now
	}
	if !e.looking {
		if e.notification != nil {
			e.notification = e.say(e.notification.State, e.notification.Round, e.notification.Vote)
		}
		return e.flush()
	}
	e.reported = 0
	e.enter(e.round + 1)
	e.update(now, true)
	return e.flush()
}

// SetProposal notes what is known of proposed members. It takes effect with the next SetRules.
func (e *Election) SetProposal(b KnownProposal) { e.known = b }

// Designate lets the votes of the next election name a server: this one's history, that one's id. It is for a leader that
// transfers its leadership, when the designated server has all that the others have. If it hasn't, its own notification shows
// so and the vote is given up.
func (e *Election) Designate(leader messages.ServerID) {
	e.designated = leader
	delete(e.suspicion.suspects, leader)
}

// Looking tells whether an election is going on.
func (e *Election) Looking() bool { return e.looking }

// Round is the count of elections.
func (e *Election) Round() uint64 { return e.round }

// say makes a notification of this server.
func (e *Election) say(state messages.ServerState, round uint64, vote messages.Vote) *messages.Notification {
	return &messages.Notification{
		From: e.o.Self, State: state, Round: round, Vote: vote, Config: e.config, Members: e.members, Proposed: e.known.Acknowledged,
	}
}

func (e *Election) send(to messages.ServerID) {
	e.out.Sends = append(e.out.Sends, Send{To: to, Notification: e.notification})
}

func (e *Election) broadcast() {
	for _, id := range slices.Sorted(maps.Keys(e.up)) {
		e.send(id)
	}
}

// flush gives what has come about since the last call.
func (e *Election) flush() Output {
	out := e.out
	e.out = Output{}
	out.WakeAt = e.term.goneAt
	if s := &e.suspicion; e.looking {
		out.WakeAt = e.resendAt
		for _, at := range []int64{e.finalizeAt, e.neededAt, s.splitAt, s.pardonAt, s.avoidAt} {
			if at != 0 {
				out.WakeAt = min(out.WakeAt, at)
			}
		}
	}
	return out
}

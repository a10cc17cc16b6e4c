package election

import (
	"fmt"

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

// Election is the fast leader election of one server: it looks for the voter with the best history that a quorum can agree on. It is a
// heuristic that must be fast and must terminate; the discovery phase makes a leader safe.
//
// Election records each input, and then lets the current phase draw the conclusions (see update):
//
//	Phase      Starts with            State and rules
//	looking    Start                  search (search.go)
//	settled    a decision or Settled  term (term.go)
//	withdrawn  a stall of the disk    withdraw.go
//
// The electorate keeps the newest notification of every connected server in all phases. There is therefore no separate set of votes that
// could disagree with those notifications, and a notification that arrives while this server still has a leader counts in the next search.
type Election struct {
	o         Options
	servers   electorate
	outbox    outbox
	settings  settings
	suspicion suspicion
	transfers transfers

	search *search // nil unless this server is looking and not withdrawn
	term   *term   // nil from a Start until the next decision; it outlasts a withdrawal, because only Start reports how it has ended

	stalled, awaitsStart bool // see withdraw.go
}

// Output is the list of actions that an input requires.
type Output struct {
	Sends     []Send // in this order
	Elected   *messages.Elected
	Newer     *NewerMembers
	Proposed  *ProposedElsewhere
	Elsewhere *LeaderElsewhere
	Mixed     *FollowingMixed
	WakeAt    int64 // monotonic ms when Tick is due, replacing the former one; 0: not before the next input

	gone       *LeaderGone
	passedOver []messages.ServerID // with Elected, if this server leads
	withdrawn  bool
}

// Send is a notification for one server.
type Send struct {
	To           messages.ServerID
	Notification *messages.Notification
}

// New returns the election of a server that is not looking yet and knows no membership. It panics if the options are invalid.
func New(o Options) *Election {
	if err := o.Validate(); err != nil {
		panic(err)
	}
	e := &Election{
		o:         o,
		servers:   newElectorate(o.Self),
		suspicion: suspicion{suspects: map[messages.ServerID]suspect{}},
		transfers: transfers{lookedIn: map[messages.ServerID]uint32{}},
	}
	e.outbox = outbox{o: &e.o, servers: &e.servers, round: o.FirstRound}
	return e
}

// Start starts a search, which replaces any search in progress. vote.Epoch and vote.Zxid describe the history that this server has on
// disk. In all methods, now is the monotonic time in milliseconds.
func (e *Election) Start(vote messages.Vote, now int64) Output {
	vote.Leader = e.o.Self
	e.settings.own = vote
	e.awaitsStart = false
	formerLeader := e.endTerm(now)
	e.servers.forgetSettled()
	if e.withdrawn() {
		e.announceWithdrawal(now)
		return e.flush()
	}
	s := e.newSearch(formerLeader)
	if e.search != nil {
		s.neededAt = e.search.neededAt // a repeated Start must not postpone joining a leader that needs this server
	}
	e.search = s
	s.chooseSuspects()
	e.decide(s.nextRound(now), now)
	return e.flush()
}

// start is like Start, but first applies the other instructions in the peer actor's message.
func (e *Election) start(m Start, now int64) Output {
	e.Over(m.Over, m.Vote.Epoch)
	e.Abstain(m.Abstain)
	e.Patience(m.PatienceMs)
	e.settings.awaited = m.AwaitFollower
	e.settings.bootstrap = m.Bootstrap
	e.settings.rollCall = m.RollCall
	e.settings.readable = m.Readable
	e.outbox.absent = m.Absent
	if e.term != nil {
		e.term.stalled = m.Stalled
	}
	return e.Start(m.Vote, now)
}

// Abstain specifies whether this server withholds its vote from the next Start on. Other servers see a member that names no candidate.
func (e *Election) Abstain(yes bool) { e.settings.abstains = yes }

// Patience specifies how long after the start of this server the next search waits for voters that have never connected.
func (e *Election) Patience(ms int64) { e.settings.absentVoterWaitMs = ms }

// Over records that the leaders that were elected in a round, and in earlier ones, have ended and cannot be joined. epoch is that of the
// last of them: a server that announces a later epoch follows a leader that is still active, whichever round has elected it.
func (e *Election) Over(round uint64, epoch uint32) { e.transfers.record(round, epoch) }

// Settled ends the search, if one is in progress, and announces this server's role. It panics if the state is Looking.
func (e *Election) Settled(state messages.ServerState, leader messages.ServerID, epoch uint32, zxid messages.Zxid) Output {
	if state == messages.Looking {
		panic("election: Settled called with the state Looking")
	}
	if e.withdrawn() {
		return e.flush()
	}
	round := e.outbox.round
	if e.outbox.settled() && e.outbox.notification.Vote.Leader == leader {
		// This server has joined that leader, whose epoch only rises. A follower may know the epoch from the election before the leader has
		// sent it.
		round = e.outbox.notification.Round
		epoch = max(epoch, e.outbox.notification.Vote.Epoch)
	}
	e.search = nil
	e.outbox.absent = false // a damaged server may see a winner, but stays absent unless it takes its role
	e.outbox.announceRole(state, round, messages.Vote{Leader: leader, Epoch: epoch, Zxid: zxid})
	return e.flush()
}

// Notified handles another server's notification.
func (e *Election) Notified(n *messages.Notification, now int64) Output {
	if n.From == 0 || n.From == e.o.Self {
		return e.flush()
	}
	e.transfers.note(n)
	e.servers.note(n)
	if e.transfers.outdates(n) {
		delete(e.servers.heard, n.From) // the sender has yet to leave the former leader, and sends another notification when it does
	}
	e.reportMixed(n)
	behind := n.State == messages.Looking && e.outbox.looking() && n.Round < e.outbox.round
	needsLeader := n.State == messages.Looking && e.outbox.settled()
	e.update(now)
	if behind || needsLeader {
		e.outbox.reply(n.From)
	}
	return e.flush()
}

// LinkUp records that notifications can be sent to a server.
func (e *Election) LinkUp(id messages.ServerID, now int64) Output {
	if id == 0 || id == e.o.Self {
		return e.flush()
	}
	e.servers.linkUp(id, now)
	if e.outbox.looking() {
		e.outbox.resetResend(now)
	}
	e.update(now)
	e.outbox.reply(id)
	return e.flush()
}

// LinkDown records that a server is unreachable. Its last notification no longer counts, because it may have restarted.
func (e *Election) LinkDown(id messages.ServerID, now int64) Output {
	e.servers.linkDown(id, now)
	delete(e.suspicion.suspects, id)
	delete(e.suspicion.suspects, e.o.Self) // the other server may return without its data
	e.update(now)
	return e.flush()
}

// Dispute records whether two processes claim the id of a server.
func (e *Election) Dispute(id messages.ServerID, disputed bool, now int64) Output {
	if disputed {
		e.servers.disputed[id] = true
	} else {
		delete(e.servers.disputed, id)
	}
	e.update(now)
	return e.flush()
}

// Tick must be called at the time of the last Output.WakeAt. A call at any other time is harmless.
func (e *Election) Tick(now int64) Output {
	e.outbox.resendIfDue(now)
	e.update(now)
	return e.flush()
}

// SetRules changes the membership. A search in progress enters a new round, because its candidates may no longer be members. rules are
// those of the current membership and of the proposed one, if there is one; version and text describe the current one.
func (e *Election) SetRules(rules []quorum.Rule, version messages.Zxid, text string, now int64) Output {
	e.servers.setRules(rules, version, text, now)
	switch {
	case e.search != nil:
		e.search.reportedConfig = 0
		e.decide(e.search.nextRound(now), now)
	case e.outbox.looking():
		e.announceWithdrawal(now)
	case e.outbox.settled():
		e.outbox.refresh()
	}
	return e.flush()
}

// SetProposal records this server's knowledge of a proposed membership. It takes effect with the next SetRules.
func (e *Election) SetProposal(b KnownProposal) { e.servers.proposed = b }

// Designate makes this server vote for another one in the next search, with its own history and the other server's id. It is for a
// leadership transfer, after which the successor has every transaction that the others have. If it does not, its own notification shows
// that, and this server abandons the vote.
func (e *Election) Designate(leader messages.ServerID) {
	e.settings.designated = leader
	delete(e.suspicion.suspects, leader)
}

// Round returns the current round, which never decreases.
func (e *Election) Round() uint64 { return e.outbox.round }

// update lets the current phase draw the conclusions from an input. A server that has announced nothing yet draws none.
func (e *Election) update(now int64) {
	switch {
	case e.search != nil:
		e.decide(e.search.update(now, false), now)
	case e.outbox.looking():
		e.observeLeader()
	case e.outbox.settled():
		e.checkLeader()
		if e.term != nil {
			e.outbox.pending.gone = e.term.watchLeader(&e.servers, now)
		}
	}
}

// decide replaces the search with the term that it has decided on. It does nothing if d is nil.
func (e *Election) decide(d *outcome, now int64) {
	if d == nil {
		return
	}
	if e.settings.readable.Compare(History{Epoch: d.vote.Epoch, Last: d.vote.Zxid}) > 0 {
		e.leaveRollCall(now)
		return
	}
	state := messages.Following
	switch {
	case d.vote.Leader == e.o.Self:
		state = messages.Leading
		if !e.settings.bootstrap { // a first leader must yield to a suspect that returns with data
			e.outbox.pending.passedOver = e.suspicion.passedOver
		}
	case !e.servers.isVoter(e.o.Self):
		state = messages.Observing
	}
	e.search = nil
	e.term = &term{leader: d.vote.Leader, round: d.round, began: now, empty: isEmpty(d.vote)}
	e.settings.designated = 0
	e.outbox.round = max(e.outbox.round, d.round)
	e.outbox.pending.Elected = &messages.Elected{State: state, Leader: d.vote.Leader, Round: d.round}
	e.outbox.announceRole(state, d.round, d.vote)
}

// flush returns the output that has accumulated since the last call.
func (e *Election) flush() Output {
	out := e.outbox.pending
	e.outbox.pending = Output{}
	switch {
	case e.search != nil:
		out.WakeAt = e.search.wakeAt()
	case e.outbox.looking():
		out.WakeAt = e.outbox.resendAt
	case e.term != nil:
		out.WakeAt = e.term.goneAt
	}
	return out
}

package zab

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file takes one learner from its first message to UpToDate. The steps are the same before and after the leader is established, but
// before that a learner may have to wait for the leader's own steps (leader_epoch.go).

// learnerPhase is the leader's progress with one learner.
type learnerPhase uint8

const (
	learnerKnown    learnerPhase = iota // it has sent LearnerInfo
	learnerAsked                        // it was sent LeaderInfo
	learnerPromised                     // it has sent EpochAck
	learnerSyncs                        // it receives the history that it lacks, while its handler buffers the broadcast
	learnerSynced                       // it has sent NewLeaderAck
	learnerUp                           // it is up to date
)

// learnerState is the leader's knowledge of one connected learner. Times are in milliseconds.
type learnerState struct {
	learnerRoster
	learnerFeatures
	learnerMoves
	id       messages.ServerID
	observer bool
	list     messages.Membership // that it requests; see member_list.go
	phase    learnerPhase
	accepted uint32        // its acceptedEpoch when it connected
	lastZxid messages.Zxid // the end of its history before the synchronization
	fresh    bool          // it has promised this epoch for the first time, so its promise counts
	acked    messages.Zxid
	heard    int64  // when its last message arrived
	moved    int64  // when it last acknowledged a new proposal, or had none to acknowledge
	beat     uint64 // the latest heartbeat that it has replied to
	full     bool   // its disk is full
	pongs    pongTimes
	sync     syncProgress
	lag      learnerLag
	disk     learnerDisk
	fitSince int64 // since when it has been fit to be a preferred leader, in the time of the progress log
	refused  bool  // PreferenceChecks.CanLead has last returned false for it

	trips     stopwatch // of its heartbeats
	roundTrip int64     // their average
}

// follows reports whether the broadcast reaches the learner, immediately or after its synchronization.
func (s *learnerState) follows() bool { return s.phase >= learnerSyncs }

// anyLearner is the condition for a quorum of connected servers.
func anyLearner(*learnerState) bool { return true }

// LearnerInfo handles a learner's first message.
func (l *Leader) LearnerInfo(m *messages.LearnerInfo, now int64) {
	if l.ended {
		return
	}
	if newest := l.newestMembers(); m.Config > newest {
		reason := "its membership version " + m.Config.String() + " is newer than the leader's " + newest.String()
		l.send(ToLearner, m.Server, &DropLearner{Reason: reason})
		return
	}
	if reason := l.leftBehindReason(m); reason != "" {
		l.send(ToLearner, m.Server, &DropLearner{Reason: reason, LeftBehind: true})
		return
	}
	s := &learnerState{id: m.Server, observer: m.Observer, accepted: m.AcceptedEpoch, heard: now, moved: now}
	l.forget(m.Server)
	l.learners[m.Server] = s
	if !l.roster.identify(s) {
		return
	}
	e := l.establishing
	switch {
	case e != nil && e.step == awaitingEpochs:
		e.chooseEpoch()
	case e != nil && e.step == savingAcceptedEpoch:
		// The leader requests the promise once the epoch is durable.
	case l.promisedRollCall(s):
		// Without a vote, the learner may connect too late for the choice of the next epoch, so this server carries its promise there.
		l.send(ToPeer, 0, &SaveEpoch{File: persistence.AcceptedEpochFile, Epoch: s.accepted})
		fallthrough
	case s.accepted > l.epoch && (l.counts(s) || l.missedBootstrap(s)):
		// The learner has promised a later epoch to a leader that was never established, so it cannot follow this one.
		l.end("server %d has accepted epoch %d, but this leader is starting epoch %d: a new election will choose an epoch that is high enough "+
			"for that server",
			s.id, s.accepted, l.epoch)
	default:
		l.requestPromise(s)
	}
}

func (l *Leader) requestPromise(s *learnerState) {
	s.phase = learnerAsked
	l.features.request(s)
	l.send(ToLearner, s.id, &messages.LeaderInfo{Epoch: l.epoch})
}

// EpochAck handles a learner's promise.
func (l *Leader) EpochAck(server messages.ServerID, m *messages.EpochAck, now int64) {
	s := l.learners[server]
	if s == nil || s.phase != learnerAsked || l.ended {
		return
	}
	if !l.checkHistory(s, m) || !l.offers.admit(s, m, now) {
		return
	}
	s.phase, s.fresh, s.lastZxid, s.heard = learnerPromised, m.Fresh, m.Last, now
	s.keptMoves = s.moves != nil && keptSince(s.moves.Last, m.CurrentEpoch) && (m.CurrentEpoch != 0 || m.Last == 0)
	if l.inDiscovery() {
		l.establishing.countPromises()
		return
	}
	l.beginSync(s)
	l.progress(now)
}

// checkHistory reports whether this leader may replace a learner's history with its own. If not, it drops the learner or ends the term.
func (l *Leader) checkHistory(s *learnerState, m *messages.EpochAck) bool {
	if reason := l.foreignHistory(s.id, m); reason != "" {
		l.send(ToLearner, s.id, &DropLearner{Reason: reason, LeftBehind: true})
		return false
	}
	if e := l.establishing; e != nil && e.endIfForked(s, m) {
		return false
	}
	if m.CurrentEpoch > l.current || (m.CurrentEpoch == l.current && m.Last > l.last && l.current != l.epoch) {
		l.handleNewerHistory(s, m)
		return false
	}
	if m.Last.Epoch() == l.epoch && m.Last > l.proposed && !persistence.IsRestore(m.Last) {
		// The leader of an epoch has proposed all of its transactions, so this server has lost its data and started the epoch a second time.
		reason := otherHistory(s.id, l.self, m.Last).Error()
		if l.proposed == 0 {
			l.endWith(EndedOtherHistory, "%s", reason) // this server has no data to lose, and the learner will lead
		} else {
			l.send(ToLearner, s.id, &DropLearner{Reason: reason, Foreign: m.Last})
		}
		return false
	}
	return true
}

// handleNewerHistory ends the term in favor of a learner with a newer history, because that learner's transactions may be committed. If
// the learner cannot become the leader, it is dropped instead.
func (l *Leader) handleNewerHistory(s *learnerState, m *messages.EpochAck) {
	passedOver := !l.inRollCall() && slices.Contains(l.passedOver, s.id)
	if l.counts(s) && !passedOver {
		l.end("server %d has a newer history (epoch %d, %v) than this leader (epoch %d, %v)", s.id, m.CurrentEpoch, m.Last, l.current, l.last)
		return
	}
	drop := &DropLearner{Reason: "its history is newer than the leader's"}
	if !s.credentials.Member {
		drop.Foreign = m.Last // its data does not come from this ensemble, and it can report that
	}
	l.send(ToLearner, s.id, drop)
}

// beginSync fixes the zxid up to which the learner is sent history. All later transactions reach it by the broadcast. Both are decided in
// this one step, so that no transaction is missed or sent twice (ZOOKEEPER-962).
func (l *Leader) beginSync(s *learnerState) {
	s.phase = learnerSyncs
	s.acked = l.committed // the learner has this history when it acknowledges NewLeader
	m := &BeginSync{
		Epoch: l.epoch, Last: s.lastZxid, Committed: l.committed, Base: l.window.base,
		Window: l.window.items, Config: l.members.Version, Members: l.text, observer: s.observer,
		ownData: !s.credentials.Member && s.lastZxid != 0,
	}
	if !l.Active() && l.change != nil {
		m.Proposed = l.change.members.String()
	}
	if !s.observer {
		m.Outstanding = l.outstanding
	}
	l.sendMoves(s)
	l.send(ToLearner, s.id, m)
	l.digests.sendTo(s)
}

// NewLeaderAck records that a learner has this leader's history on disk.
func (l *Leader) NewLeaderAck(server messages.ServerID, m *messages.NewLeaderAck, now int64) {
	s := l.learners[server]
	if s == nil || s.phase != learnerSyncs || m.Epoch != l.epoch {
		return
	}
	s.phase, s.heard, s.moved = learnerSynced, now, now
	delete(l.digests.differing, server)
	l.progress(now)
}

// progress establishes the leader and lets learners serve, as far as their histories and the roster are durable.
func (l *Leader) progress(now int64) {
	l.roster.maintain()
	l.features.maintain()
	if l.ended {
		return
	}
	if e := l.establishing; e != nil {
		e.complete(now)
		return
	}
	if ready := l.readyLearners(); len(ready) > 0 {
		l.upToDate(ready)
		l.tellFollowers()
		l.advance(now)
	}
}

// readyLearners returns the learners that wait for UpToDate and may receive it.
func (l *Leader) readyLearners() (ready []*learnerState) {
	l.each(func(s *learnerState) {
		if s.phase == learnerSynced && l.roster.admitted(s) {
			ready = append(ready, s)
		}
	})
	return ready
}

func (l *Leader) upToDate(ready []*learnerState) {
	for _, s := range ready {
		s.phase = learnerUp
		l.send(ToLearner, s.id, &LearnerReady{Epoch: l.epoch})
	}
}

// drop closes a learner's link and forgets the learner.
func (l *Leader) drop(s *learnerState, reason string) {
	l.send(ToLearner, s.id, &DropLearner{Reason: reason})
	l.LearnerGone(s.id)
}

// LearnerGone forgets a learner whose link has broken. Its acknowledgments count again only after it has reconnected.
func (l *Leader) LearnerGone(server messages.ServerID) {
	if l.inRollCall() {
		l.establishing.endIfVoterLeft(server)
	}
	l.forget(server)
	if l.establishing != nil {
		l.establishing.countPromises()
	}
}

func (l *Leader) forget(server messages.ServerID) {
	s := l.learners[server]
	delete(l.learners, server)
	delete(l.digests.awaited, server)
	if l.transfer.to == server && l.Active() {
		l.cancelTransfer(fmt.Sprintf("the successor, server %d, has disconnected", server))
	}
	if s != nil && s.phase == learnerUp {
		l.tellFollowers()
	}
	l.SyncEnded(server)
}

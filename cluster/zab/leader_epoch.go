package zab

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// LearnerInfo takes a learner's first message.
func (l *Leader) LearnerInfo(m *messages.LearnerInfo, now int64) {
	if l.phase == leaderEnded {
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
	s := &learnerState{
		id: m.Server, observer: m.Observer, accepted: m.AcceptedEpoch, since: now, heard: now, moved: now,
	}
	l.forget(m.Server)
	l.learners[m.Server] = s
	switch {
	case !l.identify(s):
	case l.phase == leaderDiscovers:
		l.discover()
	case l.phase == leaderPromises:
	case s.accepted > l.epoch && (l.counts(s) || l.missedBootstrap(s)):
		// It has promised a later epoch to somebody who did not get there. It can follow only a leader of a later epoch than that.
		l.end("server %d has accepted epoch %d, but this leader is starting epoch %d: a new election will choose an epoch that is high enough "+
			"for that server",
			s.id, s.accepted, l.epoch)
	default:
		l.ask(s)
	}
}

// discover fixes the epoch once a quorum has said theirs: one more than any of them, and than that of the members' version,
// which may come from a file: each change in this epoch must have a higher one.
func (l *Leader) discover() {
	if !l.quorum(func(*learnerState) bool { return true }) || l.awaitsBootstrap(learnerKnown) {
		return
	}
	l.epoch = max(l.accepted, l.members.Version.Epoch())
	for _, s := range l.learners {
		l.epoch = max(l.epoch, s.accepted)
	}
	if l.roll.open {
		l.epoch = max(l.epoch, l.last.Epoch()+rollCallGap)
	}
	l.epoch++
	l.phase = leaderPromises
	l.send(ToPeer, 0, &SaveEpoch{File: persistence.AcceptedEpochFile, Epoch: l.epoch})
}

func (l *Leader) ask(s *learnerState) {
	s.phase = learnerAsked
	l.requestFeatures(s)
	l.send(ToLearner, s.id, &messages.LeaderInfo{Epoch: l.epoch})
}

// EpochSaved goes on when an epoch is durable on this server.
func (l *Leader) EpochSaved(m *EpochSaved, now int64) {
	switch {
	case l.phase == leaderPromises && m.File == persistence.AcceptedEpochFile && m.Epoch == l.epoch:
		l.accepted = l.epoch
		l.phase = leaderAsks
		l.each(l.ask)
		l.beginEpoch()
	case l.phase == leaderBeginsEpoch && m.File == persistence.CurrentEpochFile && m.Epoch == l.epoch:
		l.current = l.epoch
		l.phase = leaderSynchronise
		l.each(func(s *learnerState) {
			if s.phase == learnerPromised {
				l.beginSync(s)
			}
		})
		l.progress(now)
	}
}

// EpochAck takes a learner's promise. A learner whose history is newer than this server's shows that this one must not
// lead: whatever that learner has may be committed.
func (l *Leader) EpochAck(server messages.ServerID, m *messages.EpochAck, now int64) {
	s := l.learners[server]
	if s == nil || s.phase != learnerAsked || l.phase == leaderEnded {
		return
	}
	if reason := l.foreignHistory(server, m); reason != "" {
		l.send(ToLearner, server, &DropLearner{Reason: reason, LeftBehind: true})
		return
	}
	if l.endIfForked(s, m) {
		return
	}
	if m.CurrentEpoch > l.current || (m.CurrentEpoch == l.current && m.Last > l.last && l.current != l.epoch) {
		if !l.counts(s) || !l.roll.open && slices.Contains(l.passedOver, s.id) {
			drop := &DropLearner{Reason: "its history is newer than the leader's"}
			if s.credentials != nil && !s.credentials.Member {
				drop.Foreign = m.Last // its data does not come from this ensemble, and it can report that
			}
			l.send(ToLearner, s.id, drop)
			return
		}
		l.end("server %d has a newer history (epoch %d, %v) than this leader (epoch %d, %v)", s.id, m.CurrentEpoch, m.Last, l.current, l.last)
		return
	}
	if m.Last.Epoch() == l.epoch && m.Last > l.proposed && !persistence.IsRestore(m.Last) {
		// Who leads an epoch has proposed all of it. This server has begun the epoch a second time, without its data.
		reason := otherHistory(s.id, l.self, m.Last).Error()
		if l.proposed == 0 {
			l.end("%s", reason) // it has nothing to lose, and the other one will lead
			return
		}
		l.send(ToLearner, s.id, &DropLearner{Reason: reason, Foreign: m.Last})
		return
	}
	s.phase, s.fresh, s.lastZxid = learnerPromised, m.Fresh, m.Last
	s.heard, s.since = now, now
	s.keptMoves = s.moves != nil && keptSince(s.moves.Last, m.CurrentEpoch) && (m.CurrentEpoch != 0 || m.Last == 0)
	if l.phase == leaderAsks {
		l.beginEpoch()
		l.endIfPromisesRepeat()
		return
	}
	if l.phase >= leaderSynchronise {
		l.beginSync(s)
		l.progress(now)
	}
}

// beginEpoch makes the new epoch this server's own once a quorum has promised to follow it. A bootstrap and a roll call need more
// promises.
func (l *Leader) beginEpoch() {
	promised := func(s *learnerState) bool { return s.fresh }
	if l.roll.open && l.rollPromised() || !l.roll.open && l.quorum(promised) && !l.awaitsPromises() && !l.awaitsMoves() {
		l.phase = leaderBeginsEpoch
		l.inheritMoves()
		l.send(ToPeer, 0, &SaveEpoch{File: persistence.CurrentEpochFile, Epoch: l.epoch})
	}
}

// endIfPromisesRepeat ends the term if the connected servers are a quorum only with those that had accepted this epoch before they
// connected. Their promises never count, because they may have been made to another leader. The next election chooses a higher epoch.
func (l *Leader) endIfPromisesRepeat() {
	promised := func(s *learnerState) bool { return s.fresh }
	replied := func(s *learnerState) bool { return promised(s) || s.phase >= learnerPromised && s.accepted == l.epoch }
	mayPromise := func(s *learnerState) bool { return promised(s) || s.phase < learnerPromised && s.accepted < l.epoch }
	if !l.quorum(mayPromise) && l.quorum(replied) {
		l.end("a server that is needed for a quorum had already accepted epoch %d: a new election will choose a higher epoch", l.epoch)
	}
}

// beginSync fixes the point up to which the learner is sent history; everything later reaches it by the broadcast.
// Both happen here, so nothing is missed and nothing comes twice (ZOOKEEPER-962).
func (l *Leader) beginSync(s *learnerState) {
	s.phase = learnerSyncs
	s.acked = l.committed // it is to have so much when it answers NewLeader
	m := &BeginSync{
		Epoch: l.epoch, Last: s.lastZxid, Committed: l.committed, Base: l.window.base,
		Window: l.window.items, Config: l.members.Version, Members: l.text, observer: s.observer,
		ownData: s.credentials != nil && !s.credentials.Member && s.lastZxid != 0,
	}
	if l.phase != leaderBroadcasts && l.change != nil {
		m.Proposed = l.change.members.String()
	}
	if !s.observer {
		m.Outstanding = l.outstanding
	}
	l.sendMoves(s)
	l.send(ToLearner, s.id, m)
	l.sendDigest(s)
}

// NewLeaderAck notes that a learner has this leader's history on disk.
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
	l.maintainRoster()
	l.maintainFeatures()
	if l.phase != leaderBroadcasts {
		l.activate(now)
	} else if ready := l.readyLearners(); len(ready) > 0 {
		l.upToDate(ready)
		l.tellFollowers()
		l.advance(now)
	}
}

// activate establishes the leader when a quorum has taken over its history: that history is committed now.
func (l *Leader) activate(now int64) {
	if l.phase != leaderSynchronise || !l.rosterSettled() || !l.quorum(l.admitted) {
		return
	}
	l.phase = leaderBroadcasts
	l.ticked = now
	was := l.members
	ready := l.readyLearners()
	if l.change != nil {
		l.takeEffect()
	}
	l.send(ToPeer, 0, &LeaderActive{Epoch: l.epoch, Members: l.members})
	l.upToDate(ready)
	l.tellFollowers()
	l.considerLeaving(was, now)
	l.maintainRoster() // new directories are admitted by an established leader only
}

// readyLearners returns the learners that wait for UpToDate and may get it.
func (l *Leader) readyLearners() (ready []*learnerState) {
	l.each(func(s *learnerState) {
		if s.phase == learnerSynced && l.admitted(s) {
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

// LearnerGone forgets a learner whose link has broken. What it has acknowledged it has, but it counts again only when it
// has come back.
func (l *Leader) LearnerGone(server messages.ServerID) {
	l.endIfVoterLeft(server)
	l.forget(server)
	if l.phase == leaderAsks {
		l.beginEpoch() // a bootstrap may have waited for this learner only
		l.endIfPromisesRepeat()
	}
}

func (l *Leader) forget(server messages.ServerID) {
	s := l.learners[server]
	delete(l.learners, server)
	delete(l.digests.awaited, server)
	if l.transfer.to == server && l.phase == leaderBroadcasts {
		l.cancelTransfer(fmt.Sprintf("the successor, server %d, has disconnected", server))
	}
	if s != nil && s.phase == learnerUp {
		l.tellFollowers()
	}
	l.SyncEnded(server)
}

package zab

import "github.com/troupekeeper/troupe/persistence"

// establishStep is the event that a leader that is not established waits for. The steps follow each other in this order.
type establishStep uint8

const (
	awaitingEpochs      establishStep = iota // LearnerInfo from a quorum
	savingAcceptedEpoch                      // the write of this server's acceptedEpoch
	awaitingPromises                         // EpochAck from a quorum
	savingCurrentEpoch                       // the write of this server's currentEpoch
	awaitingHistories                        // NewLeaderAck from a quorum
)

// establishment takes a new leader through discovery and synchronization. It exists from the election until the leader is established or
// its term ends. Each learner's own steps are in leader_learners.go, because a learner can also join later.
//
// Four special cases add conditions to the steps:
//
//   - The first term of an ensemble waits for more than a quorum (leader_bootstrap.go).
//   - A roll call needs every voter (leader_roll_call.go).
//   - The promises of servers that have kept their session moves are worth a short wait (session_moves.go).
//   - A leader whose clients are waiting gives up earlier (leader_in_place.go).
type establishment struct {
	leader        *Leader
	step          establishStep
	accepted      uint32        // this server's acceptedEpoch at the election
	roll          *rollCall     // nil unless a roll call is in progress
	pipeline      *keptPipeline // nil unless the pipeline has kept running since the last role
	movesDeadline int64         // the end of the wait for session moves; 0 until that wait has started
}

// chooseEpoch chooses the new epoch once a quorum has connected. The epoch is higher than any that those servers have accepted. It is also
// higher than the epoch of the membership's version, which may come from a file, because each reconfiguration needs a higher version.
func (e *establishment) chooseEpoch() {
	l := e.leader
	if !l.quorum(anyLearner) || e.awaitsBootstrap(learnerKnown) {
		return
	}
	highest := max(e.accepted, l.members.Version.Epoch())
	for _, s := range l.learners { // iteration order does not matter
		highest = max(highest, s.accepted)
	}
	if e.roll != nil {
		highest = max(highest, l.last.Epoch()+rollCallGap)
	}
	l.epoch = highest + 1
	e.step = savingAcceptedEpoch
	l.send(ToPeer, 0, &SaveEpoch{File: persistence.AcceptedEpochFile, Epoch: l.epoch})
}

// EpochSaved continues after an epoch has become durable on this server.
func (l *Leader) EpochSaved(m *EpochSaved, now int64) {
	e := l.establishing
	if e == nil || m.Epoch != l.epoch {
		return
	}
	switch {
	case e.step == savingAcceptedEpoch && m.File == persistence.AcceptedEpochFile:
		e.requestPromises()
	case e.step == savingCurrentEpoch && m.File == persistence.CurrentEpochFile:
		e.synchronizeLearners(now)
	}
}

// requestPromises announces the epoch to the learners that have connected so far.
func (e *establishment) requestPromises() {
	l := e.leader
	e.step = awaitingPromises
	l.each(l.requestPromise)
	e.beginEpoch() // the only voter needs no promise
}

// countPromises must be called whenever a learner has promised or disconnected. A bootstrap may have waited for that learner only.
func (e *establishment) countPromises() {
	if e.step != awaitingPromises {
		return
	}
	e.beginEpoch()
	e.endIfPromisesRepeat()
}

// beginEpoch makes the new epoch this server's current one if enough learners have promised to follow it.
func (e *establishment) beginEpoch() {
	l := e.leader
	if !e.hasEnoughPromises() {
		return
	}
	e.step = savingCurrentEpoch
	e.inheritMoves()
	l.send(ToPeer, 0, &SaveEpoch{File: persistence.CurrentEpochFile, Epoch: l.epoch})
}

func (e *establishment) hasEnoughPromises() bool {
	if e.roll != nil {
		return e.roll.checkPromises()
	}
	if !e.leader.quorum(func(s *learnerState) bool { return s.fresh }) {
		return false
	}
	return !e.awaitsBootstrapPromises() && !e.awaitsMoves()
}

// endIfPromisesRepeat ends the term if the connected servers are a quorum only with those that had accepted this epoch before they
// connected. Their promises never count, because they may have been made to another leader. The next election chooses a higher epoch.
func (e *establishment) endIfPromisesRepeat() {
	l := e.leader
	replied := func(s *learnerState) bool { return s.fresh || (s.phase >= learnerPromised && s.accepted == l.epoch) }
	mayPromise := func(s *learnerState) bool { return s.fresh || (s.phase < learnerPromised && s.accepted < l.epoch) }
	if !l.quorum(mayPromise) && l.quorum(replied) {
		l.end("a server that is needed for a quorum had already accepted epoch %d: a new election will choose a higher epoch", l.epoch)
	}
}

// synchronizeLearners starts to send this server's history to the learners that have promised so far.
func (e *establishment) synchronizeLearners(now int64) {
	l := e.leader
	e.step = awaitingHistories
	l.current = l.epoch
	l.each(func(s *learnerState) {
		if s.phase == learnerPromised {
			l.beginSync(s)
		}
	})
	l.progress(now)
}

// complete establishes the leader if a quorum has its history and its roster on disk. That history is then committed, including a
// reconfiguration in it.
func (e *establishment) complete(now int64) {
	l := e.leader
	if l.ended || e.step != awaitingHistories || e.roll != nil || !l.roster.settled() || !l.quorum(l.roster.admitted) {
		return
	}
	l.establishing = nil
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
	l.roster.maintain() // new directories are admitted by an established leader only
}

// tick ends the term if the current step takes too long, and stops waiting for session moves at their deadline.
func (e *establishment) tick(now int64) {
	l := e.leader
	if e.step == awaitingEpochs {
		switch {
		case now-l.began <= l.limits.EpochWait:
		case l.quorum(anyLearner):
			l.end("too few servers to bootstrap the ensemble connected within %d ms", now-l.began)
		default:
			l.end("no quorum of followers connected within %d ms", now-l.began)
		}
		return
	}
	if e.pipeline != nil {
		e.endIfDigestNeeded(now)
		e.endIfDeserted(now)
	}
	if now > e.syncDeadline() {
		l.end("no quorum of followers synchronized within %d ms (initLimit)", now-l.began)
	}
	if !l.ended && e.step == awaitingPromises && e.movesDeadline != 0 {
		e.beginEpoch()
	}
}

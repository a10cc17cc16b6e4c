package peer

import (
	"errors"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// starting is the state in which this server reads its files, opens its ports for other servers and loads its data. The ports open before
// the data is loaded, which may take minutes, so that other servers know that this one is coming.
type starting struct{ *Machine }

func (s *starting) handle(event Event) {
	if _, ok := event.(Start); !ok {
		s.outdated(event)
		return
	}
	s.onDisk(ReadFiles{}, func(outcome Done) {
		files := outcome.Result.(Files)
		s.members.load(files)
		err := outcome.Err
		if s.members.damage != nil && !errors.Is(s.members.damage, persistence.ErrRepairable) {
			err = s.members.damage
		}
		if err != nil {
			s.halt(err)
			return
		}
		s.following.load(files)
		s.then(s.members.resolveNames, func() { s.identity.load(files.Identity) }, s.startElection, s.following.discardIfDiffering, s.proceed)
	})
}

// startElection may wait.
func (s *starting) startElection() {
	s.gate.close("", reasonLooking)
	s.await(StartElection{}, func(outcome Done) {
		if outcome.Err != nil {
			s.halt(outcome.Err)
			return
		}
		s.stall.electionRuns = true
	})
}

// proceed may wait.
func (s *starting) proceed() {
	if s.following.giveUp() {
		return
	}
	s.load(nil, func() {
		s.members.logOtherVoters()
		s.look()
	})
}

// load reads the state on disk, unless the machine has it. The argument kept is the previous role's tree if that tree can be reused. It
// calls next unless the state cannot be read. It may wait.
func (m *Machine) load(kept *tree.Shared, next func()) {
	if m.data != nil {
		next()
		return
	}
	m.onDisk(Load{Kept: kept, Configured: m.members.Kept().Configured}, func(outcome Done) {
		err := outcome.Err
		if err == nil && m.members.checkHistory() != nil {
			err = m.members.doubt(outcome.Result.(History).Epochs)
		}
		if err != nil {
			m.loadFailed(err)
			return
		}
		m.identity.damage = nil
		m.loaded(outcome)
		m.then(next)
	})
}

// loaded takes over what a task has learned about the history on disk. It may wait.
func (m *Machine) loaded(outcome Done) {
	history := outcome.Result.(History)
	m.epochs = history.Epochs
	m.identity.noteOrigin(history)
	if history.JustImported {
		m.search.importedAt = m.data.Tree.LastZxid()
	}
	if history.Executed != nil {
		m.recovered(history.Executed)
	}
	m.then(m.members.compareWithLog, m.noteRecovery)
}

// closeLog closes the transaction log of a state that no role will use. The state may be nil. It may wait.
func (m *Machine) closeLog(state *persistence.Recovered) {
	if state != nil {
		m.onDisk(CloseLog{state}, ignore)
	}
}

// dropData closes the log of the machine's data, which the next role must then load again. It may wait.
func (m *Machine) dropData() {
	state := m.data
	m.data = nil
	m.closeLog(state)
}

// halted is the state of a server that is about to stop. No new work starts.
type halted struct{ *Machine }

func (s *halted) handle(event Event) { s.outdated(event) }

// halt gives up because of an error that only an operator or a restart can fix.
func (m *Machine) halt(err error) {
	m.state, m.abandoned = &halted{m}, true
	m.emit(Fail{Err: err})
}

var errShuttingDown = errors.New("the server is shutting down")

// stop disconnects the clients. A sequence that waits for the disk is abandoned, which is as safe as a crash at that point.
func (m *Machine) stop() {
	m.gate.shutDown(errShuttingDown.Error())
	m.following.answerTakeOver(errShuttingDown)
	m.state, m.abandoned = &halted{m}, true
	if m.waiting != nil {
		m.waiting = func(outcome Done) { m.data = outcome.Data }
	}
}

// stopped releases what a task may have been using until now. The disk actor is gone, so the peer actor performs the last task itself.
func (m *Machine) stopped(e Stopped) {
	if replaced, ok := e.Last.Result.(*tree.Tree); ok {
		m.restore.previous = replaced
	}
	m.restore.answer(errShuttingDown)
	if e.Last.Data != nil {
		m.data = e.Last.Data
	}
	m.dropData()
}

// running reports whether the machine has finished starting, and has not halted.
func (m *Machine) running() bool {
	switch m.state.(type) {
	case *starting, *halted:
		return false
	}
	return true
}

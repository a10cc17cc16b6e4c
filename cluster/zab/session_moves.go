package zab

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// A member may keep a connection across the failure of a leader only if the client has not continued its session elsewhere. Otherwise an
// old write could take effect after newer requests. Only the failed leader knew where each session is, so a leader replicates every move,
// in memory:
//
//   - A move is sent to the learners before the heartbeat that the reconnect waits for (actors/stage/handshake.go), and before the
//     answer to a paired follower (follower_commit.go). A quorum therefore has the move before the client gets an answer.
//   - A new leader merges the lists of the servers that promise to follow it. If a quorum of them has kept its list since it last had a
//     leader, one of those lists has each move that was answered. Otherwise the leader's list starts empty at the new epoch.
//   - A learner receives what it lacks before it adopts the leader's history. If the lists do not connect, any session may have moved.
//
// A process that restarts has no list. A move in the log would need no such rules, but a reconnect would then wait for the disks.
//
// The list also covers the epochs in between, so a failover survives repeated elections. A planned transfer does not need the list,
// provided that the named successor leads the next epoch. Scenarios: leader/moves_*.

const (
	// keptMoves limits a list. It covers the clients of a failed leader that reconnect while another member is still joining.
	keptMoves = 1 << 15
	// reportedMoves limits a learner's report. The new leader has the longest log, so it rarely lacks any.
	reportedMoves = 256
	// movesWaitMs is the limit of awaitsMoves in a fast ensemble.
	movesWaitMs = 150
)

// MoveList is a server's list of recent session moves. The zero value is the empty list of a server that has just started.
//
// The peer owns one list and lends it to one leader or learner actor at a time. It must not use the list or lend it again until that
// actor has terminated. Learner handlers only forward messages with moves, and never receive the list.
type MoveList struct {
	floor, last messages.Zxid          // the list has all moves after floor and up to last
	items       []messages.SessionMove // shared with messages, so the elements are never modified
}

// since returns the moves after a position, as far as the list has them.
func (l *MoveList) since(position messages.Zxid) *messages.SessionMoves {
	return &messages.SessionMoves{After: min(max(position, l.floor), l.last), Last: l.last, Items: movesAfter(l.items, position)}
}

func movesAfter(items []messages.SessionMove, position messages.Zxid) []messages.SessionMove {
	n, _ := slices.BinarySearchFunc(items, position+1, func(m messages.SessionMove, p messages.Zxid) int { return cmp.Compare(m.Position, p) })
	return slices.Clip(items[n:])
}

// report returns what a learner sends to a new leader.
func (l *MoveList) report() *messages.SessionMoves {
	if n := len(l.items) - reportedMoves; n > 0 {
		return l.since(l.items[n-1].Position)
	}
	return l.since(0)
}

// merge appends the moves that the list lacks, and returns those that concern the connections of the server self.
func (l *MoveList) merge(m *messages.SessionMoves, self messages.ServerID) (moved stage.SessionsMoved) {
	if m.Last <= l.last {
		return moved
	}
	if m.After > l.last {
		*l, moved.All = MoveList{floor: m.After, last: m.After}, true
	}
	for _, move := range movesAfter(m.Items, l.last) {
		l.items = append(l.items, move)
		if move.Server != self {
			moved.Sessions = append(moved.Sessions, move.Session)
		}
	}
	l.last = m.Last
	if n := len(l.items) - keptMoves; n > 0 {
		l.floor, l.items = l.items[n-1].Position, l.items[n:]
	}
	return moved
}

// keptSince reports whether a list that ends at last has been kept since its server adopted the history of an epoch.
func keptSince(last messages.Zxid, currentEpoch uint32) bool {
	return last != 0 && last.Epoch() >= currentEpoch
}

// movesForLearner distinguishes the leader's message from a learner's report in the mailbox of a learner handler.
type movesForLearner struct{ *messages.SessionMoves }

// learnerMoves is the leader's knowledge of one learner's list.
type learnerMoves struct {
	moves     *messages.SessionMoves // its report; nil until that has arrived
	keptMoves bool
}

func (l *Leader) movesReported(server messages.ServerID, m *messages.SessionMoves) {
	if s := l.learners[server]; s != nil && s.phase == learnerAsked {
		s.moves = m
	}
}

// keptMoves reports whether a server has promised to follow this leader with a list that counts.
func (e *establishment) keptMoves(id messages.ServerID) bool {
	l := e.leader
	if id == l.self {
		return keptSince(l.moves.last, l.current)
	}
	s := l.learners[id]
	return s != nil && s.phase >= learnerPromised && s.keptMoves && !s.observer && !s.isNew
}

func (e *establishment) quorumKeptMoves() bool {
	for _, rule := range e.leader.rules {
		if !rule.Quorum(e.keptMoves) {
			return false
		}
	}
	return true
}

// awaitsMoves reports whether the epoch waits for further promises although it has a quorum. A server that has just restarted may have
// promised before one that has kept its list. The first call without enough lists starts the wait.
func (e *establishment) awaitsMoves() bool {
	l := e.leader
	if l.moves == nil || e.quorumKeptMoves() {
		return false
	}
	if e.movesDeadline == 0 {
		e.movesDeadline = l.ticked + l.pace.stragglerWait(&l.limits, movesWaitMs)
	}
	if l.ticked >= e.movesDeadline {
		return false
	}
	voters := l.rules[0].Voters()
	missing := func(id messages.ServerID) bool {
		s := l.learners[id]
		return id != l.self && (s == nil || s.phase < learnerPromised)
	}
	return slices.ContainsFunc(voters, e.keptMoves) && slices.ContainsFunc(voters, missing)
}

// inheritMoves starts the list of the new epoch. A quorum has promised to follow it, so no earlier leader can answer another move.
func (e *establishment) inheritMoves() {
	l := e.leader
	if l.moves == nil {
		return
	}
	start := messages.MakeZxid(l.epoch, 0)
	after := start
	if e.quorumKeptMoves() {
		l.each(func(s *learnerState) {
			if e.keptMoves(s.id) {
				l.mergeMoves(s.moves)
			}
		})
		after = l.moves.last
	}
	l.mergeMoves(&messages.SessionMoves{After: after, Last: start})
}

func (l *Leader) mergeMoves(m *messages.SessionMoves) {
	if moved := l.moves.merge(m, l.self); moved.All || len(moved.Sessions) > 0 {
		l.send(toRequest, 0, moved)
	}
}

// sendMoves sends a learner that starts to synchronize what it lacks.
func (l *Leader) sendMoves(s *learnerState) {
	if s.moves != nil {
		l.send(ToLearner, s.id, movesForLearner{l.moves.since(s.moves.Last)})
	}
}

// sessionMoved replicates a move. The message is not held back during a synchronization, because heartbeats are not either.
func (l *Leader) sessionMoved(session messages.SessionID, to messages.ServerID) {
	if l.moves == nil || !l.Active() {
		return
	}
	if l.moves.last.Counter() >= lastCounter {
		l.end("epoch %d has reached the limit of reattached sessions: starting a new epoch", l.epoch)
		return
	}
	move := messages.SessionMove{Position: l.moves.last + 1, Session: session, Server: cmp.Or(to, l.self)}
	m := &messages.SessionMoves{After: l.moves.last, Last: move.Position, Items: []messages.SessionMove{move}}
	l.mergeMoves(m)
	l.each(func(s *learnerState) {
		if s.follows() && s.moves != nil {
			l.send(ToLearner, s.id, movesForLearner{m})
		}
	})
}

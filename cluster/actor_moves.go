package cluster

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// A reconfiguration needs a leader, and members that have moved cannot elect one at their stored addresses. Until the reconfiguration is
// committed, the peer therefore listens and dials at the new addresses, which server/join discovers. Only addresses are replaced. The
// membership's ids, roles and version are unchanged, and so are the quorums.

// MemberMoved reports to the peer that another member runs at the addresses in Line.
type MemberMoved struct{ Line messages.Member }

// moves holds the new addresses that the current membership lacks.
type moves struct {
	lines []messages.Member // never modified, because the status shares it
	// skipFormer keeps this server from dialing the previous addresses of members. If this ensemble is a copy, the original may run there.
	skipFormer bool
}

// apply returns a line with its member's new addresses, if that member has moved.
func (m *moves) apply(line messages.Member) messages.Member {
	for _, moved := range m.lines {
		if moved.ID == line.ID {
			moved.Role = line.Role
			return moved
		}
	}
	return line
}

// enter records a move, and reports whether that has changed the member's addresses.
func (m *moves) enter(line messages.Member, current messages.Membership) bool {
	stored, member := current.Member(line.ID)
	if line.Role = stored.Role; !member || m.apply(stored).Equal(line) {
		return false
	}
	m.lines = slices.DeleteFunc(slices.Clone(m.lines), func(o messages.Member) bool { return o.ID == line.ID })
	if !line.Equal(stored) {
		m.lines = append(m.lines, line)
	}
	return true
}

// settle forgets the moves that a new membership contains. It also forgets the move of another member whose address has changed in any
// other way, because that member may have been replaced. A member that is still moving announces its address again.
func (m *moves) settle(self messages.ServerID, was, is messages.Membership) {
	m.lines = slices.DeleteFunc(slices.Clone(m.lines), func(moved messages.Member) bool {
		before, _ := was.Member(moved.ID)
		after, member := is.Member(moved.ID)
		return member && m.apply(after).Equal(after) || moved.ID != self && !slices.Equal(before.Addresses, after.Addresses)
	})
}

// loadMoves enters the moves that were known before the start.
func (a *peerActor) loadMoves() {
	a.members.moves.skipFormer = a.m.Joined
	for _, line := range a.m.Moved {
		a.members.moves.enter(line, a.members.Current())
	}
}

func (a *peerActor) memberMoved(ctx actor.Context, m MemberMoved) {
	if _, over := a.state.(*halted); over || m.Line.ID == a.m.Self.ID || !a.members.moves.enter(m.Line, a.members.Current()) {
		return
	}
	a.log.Info().Uint8("server", uint8(m.Line.ID)).Stringer("address", m.Line.Addresses[0]).Msg("a member has moved; dialing its new address")
	a.tellMembers(ctx)
	a.show()
}

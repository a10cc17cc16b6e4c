package peer

import (
	"fmt"
	"net"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/cluster/link"
	"github.com/troupekeeper/troupe/messages"
)

// Port selects one of the two ports of a member's address.
type Port func(messages.MemberAddress) int

// ElectionPort is a Port.
func ElectionPort(at messages.MemberAddress) int { return at.ElectionPort }

// QuorumPort is a Port.
func QuorumPort(at messages.MemberAddress) int { return at.QuorumPort }

// dialAddress returns the addresses in the form of link.Destination.
func dialAddress(addresses []messages.MemberAddress, port Port) string {
	var all []string
	for _, at := range addresses {
		all = append(all, net.JoinHostPort(at.Host, strconv.Itoa(port(at))))
	}
	return link.JoinAddresses(all)
}

// address returns where a server may be found. It includes the server's previous addresses, because the server may have been down when its
// address was changed. A server that was started with --join does not try them: its ensemble may be a copy whose original still runs there.
func (ms *membership) address(id messages.ServerID, port Port) link.Destination {
	at := link.Destination{ID: id}
	add := func(addresses ...messages.MemberAddress) {
		switch address := dialAddress(addresses, port); {
		case at.Address == "":
			at.Address = address
		case address != at.Address && !slices.Contains(at.Also, address):
			at.Also = append(at.Also, address)
		}
	}
	for _, line := range ms.Entries(id) {
		add(line.Addresses...)
	}
	if at.Address != "" {
		for _, former := range ms.Former(id) {
			add(former)
		}
	}
	return at
}

// leaderAddress returns where a leader accepts its learners.
func (ms *membership) leaderAddress(leader messages.ServerID) (link.Destination, error) {
	at := ms.address(leader, QuorumPort)
	if at.Address == "" {
		return at, fmt.Errorf("the elected leader, server %d, is not in the membership that this server knows", leader)
	}
	return at, nil
}

// resolveNames resolves the names of all members ahead of need. A server may never have dialed the next leader, because the server with
// the larger id dials the election link, and the name service may be down by the time of the failover.
func (ms *membership) resolveNames() {
	e := ResolveNames{Own: ms.Entries(ms.self)}
	for _, id := range ms.Others() {
		e.Others = append(e.Others, ms.Entries(id)...)
	}
	ms.m.emit(e)
}

// updatePorts makes this server listen at the addresses in its own lines. While a change of those addresses is proposed, both the old and
// the new ports are open, because other servers may know either.
func (ms *membership) updatePorts() {
	m := ms.m
	if !m.running() || m.config.Alone {
		return
	}
	own, _ := ms.Located().Member(ms.self)
	m.emit(UpdatePorts{Lines: ms.Entries(ms.self), Current: ms.moves.apply(own), Leading: m.status.leads()})
}

// A reconfiguration needs a leader, and members that have moved cannot elect one at their stored addresses. Until the reconfiguration is
// committed, the peer therefore listens and dials at the new addresses, which server/feature/join discovers. Only addresses are replaced.
// The membership's ids, roles and version are unchanged, and so are the quorums.

func (ms *membership) moved(e MemberMoved) {
	m := ms.m
	if !m.running() || e.Line.ID == ms.self || !ms.moves.enter(e.Line, ms.Current()) {
		return
	}
	m.log(Info, "a member has moved; dialing its new address", "server", e.Line.ID, "address", e.Line.Addresses[0])
	ms.announce()
	m.status.show()
}

// moves holds the new addresses that the current membership lacks.
type moves struct {
	lines []messages.Member // never modified, because the status shares it
	// exclusive keeps this server from dialing the previous addresses of members. If this ensemble is a copy, the original may run there.
	exclusive bool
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
	line.Role = stored.Role
	if !member || m.apply(stored).Equal(line) {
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
		return (member && m.apply(after).Equal(after)) || (moved.ID != self && !slices.Equal(before.Addresses, after.Addresses))
	})
}

package join

import (
	"fmt"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// Move decides how a member starts whose address differs from the one in its stored membership. It does no I/O.
//
// The member queries the hosts to join and the stored addresses. It takes no part in elections until one of these holds:
//
//   - A member has a leader. The leader then changes the address, as if this server replaced the member.
//   - A quorum of voters with data responds. This server then starts with their addresses, and a Relocator has the change committed.
//
// A moved directory cannot be distinguished from a copy, so the member never starts once it has seen another process with its id.
//
// The directory gets a new id, which fences a copy at the old address. It keeps its vote only if a quorum has responded and knows of no
// replacement; under a leader it is admitted like any new directory.
type Move struct {
	Process  uint64
	Line     messages.Member     // this member's id and new addresses
	Members  messages.Membership // the stored membership
	Ensemble messages.EnsembleID // 0 if the data directory has no confirmed id
	Entries  []messages.RosterEntry
	// Directory is the id of the data directory, or 0 if the directory may not vote as this member.
	Directory messages.DirectoryID
	Renewed   bool // it votes without admission, as after an interrupted move, so Entries may list its previous id
	Empty     bool // there is no data, so only a leader can let this server start
	Ordered   bool // troupe recover has stored an order, so no quorum is expected

	began    int64            // time of the first round in milliseconds, plus 1
	original string           // the address of another process that has run as this member
	peers    map[string]int64 // election addresses that are not stored, and when they were last seen
	gossiped []string         // addresses that other members published in the last round
}

// moveDecision is the action to take after a round. Exactly one of the fields enter, start and waits is set.
type moveDecision struct {
	enter string // the address of a member with a leader
	start bool
	waits string
	moved []messages.Member // the other members that have moved
}

// moveListenMs is how long a member waits for all other members before it settles for a quorum. It dials the missing members at their
// stored addresses.
const moveListenMs = 5000

func (m *Move) presence() Presence {
	return Presence{
		Process: m.Process, ID: m.Line.ID, Members: m.Members.String(), Revision: revision, Ensemble: m.Ensemble, Excluded: m.Empty,
		Place: &place{Line: m.Line.String(), Copy: m.original != "", Entries: m.Entries, Peers: slices.Sorted(maps.Keys(m.peers))},
	}
}

// movedLine returns the new line of a member that has moved.
func movedLine(p Presence) (line messages.Member, ok bool) {
	if p.Place == nil || p.Place.Line == "" || p.ID == 0 {
		return line, false
	}
	line, err := messages.ParseMember(p.ID, p.Place.Line)
	return line, err == nil && len(line.Addresses) > 0
}

// asked records the address of a member that has moved and sent a query.
func (m *Move) asked(by Presence, now int64) {
	if line, ok := movedLine(by); ok && by.Process != m.Process && m.related(by) && len(m.peers) < messages.MaxServerID {
		if m.peers == nil {
			m.peers = map[string]int64{}
		}
		m.peers[electionAddress(line)] = now
	}
}

// addresses returns the election addresses to query in addition to the hosts to join.
func (m *Move) addresses() []string {
	all := slices.Concat(slices.Collect(maps.Keys(m.peers)), m.gossiped, electionAddresses(m.Members.Members))
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a string) bool { return a == electionAddress(m.Line) })
}

func electionAddresses(lines []messages.Member) (all []string) {
	for _, line := range lines {
		if len(line.Addresses) > 0 {
			all = append(all, electionAddress(line))
		}
	}
	return all
}

// related reports whether a server is a member of this server's ensemble.
func (m *Move) related(p Presence) bool {
	if m.Ensemble != 0 && p.Ensemble != 0 {
		return m.Ensemble == p.Ensemble
	}
	theirs, err := messages.ParseMembership(p.Members)
	shared := func(a messages.Member) bool { b, _ := theirs.Member(a.ID); return sameAddress(a, b) }
	return err == nil && p.Members != "" && slices.ContainsFunc(m.Members.Members, shared)
}

// step evaluates one round of queries. now is monotonic milliseconds.
func (m *Move) step(round []Sighting, now int64) (d moveDecision) {
	if m.began == 0 {
		m.began = now + 1
	}
	maps.DeleteFunc(m.peers, func(_ string, seen int64) bool { return now-seen > peerExpiryMs })
	found, newest := m.collect(round, now)
	if d.waits = m.obstacle(round, found); d.waits != "" {
		return d
	}
	responds := map[messages.ServerID]bool{m.Line.ID: !m.Empty}
	excluded := map[messages.ServerID]bool{}
	for _, s := range found {
		p := s.Presence
		if line, ok := movedLine(p); ok {
			d.moved = append(d.moved, line)
		}
		if p.Leader == p.ID || p.Leader != 0 && d.enter == "" {
			d.enter = s.Address
		}
		responds[p.ID] = p.Place != nil // otherwise it has not learned the new address
		excluded[p.ID] = p.Excluded
	}
	if d.enter != "" {
		if d.waits = m.occupied(newest); d.waits != "" {
			d.enter = ""
		}
		return d
	}
	var missing []int
	for _, o := range newest.Members {
		if !responds[o.ID] {
			missing = append(missing, int(o.ID))
		}
	}
	// This server will vote with a new directory id, which the others cannot check. A quorum must therefore confirm that the directory was
	// not replaced, and a member that has lost its own data would not know.
	rule, err := quorum.RuleOf(newest)
	enough := err == nil && rule.Quorum(func(id messages.ServerID) bool { return responds[id] && !excluded[id] }) ||
		!slices.ContainsFunc(newest.Voters(), func(id messages.ServerID) bool { return !responds[id] })
	_, member := newest.Member(m.Line.ID)
	switch {
	case m.Empty || !member:
		d.waits = "no member with a leader responds at the hosts in --join or at the stored addresses"
	case len(missing) == 0, (enough || m.Ordered) && now-m.began >= moveListenMs:
		d.start = true
	default:
		d.waits = fmt.Sprintf("servers %v respond neither at the hosts in --join nor at their stored addresses: "+
			"start them. If a majority is permanently lost, stop this server and run troupe recover with its data directory", missing)
	}
	return d
}

// occupied returns the reason to wait if the new address is stored for another member, or "". A leader would reject the request.
func (m *Move) occupied(stored messages.Membership) string {
	_, member := stored.Member(m.Line.ID)
	for _, o := range stored.Members {
		if member && o.ID != m.Line.ID && sameAddress(m.Line, o) {
			return fmt.Sprintf("%s is the stored address of server %d: move that member first. If the two exchange their addresses, move "+
				"one of them to an unused address first", m.Line.Addresses[0], o.ID)
		}
	}
	return ""
}

// collect returns the responses of the other servers of this ensemble, and the newest membership that any of them knows.
func (m *Move) collect(round []Sighting, now int64) (found []Sighting, newest messages.Membership) {
	newest, m.gossiped = m.Members, nil
	for _, s := range round {
		p := s.Presence
		// A server that has lost its data knows no ensemble id, so it trusts the hosts to join, as a new server does.
		if p.Process == 0 || p.Process == m.Process || !m.related(p) && (!m.Empty || s.Host == "" || !isMember(s)) {
			continue
		}
		found = append(found, s)
		if p.ID == m.Line.ID && m.original == "" {
			m.original = s.Address
		}
		if theirs, err := messages.ParseMembership(p.Members); err == nil && theirs.Version > newest.Version {
			newest = theirs
		}
		if m.asked(p, now); p.Place != nil {
			m.gossiped = append(m.gossiped, p.Place.Peers...)
		}
	}
	m.gossiped = append(m.gossiped, electionAddresses(newest.Members)...)
	return found, newest
}

// obstacle returns the reason why this server must not take the member's place, or "" if there is none.
func (m *Move) obstacle(round, found []Sighting) string {
	if m.original != "" {
		return fmt.Sprintf("server %d of this ensemble was found running at %s, so one of the two data directories is a copy. This server "+
			"waits even after that one has stopped. If this directory has the member's latest data, stop that server permanently and "+
			"restart this one. Otherwise, to move the member, stop both servers, copy the directory again and start this server. To "+
			"clone an ensemble, use troupe serve --restore", m.Line.ID, m.original)
	}
	stored := entryOf(m.Entries, m.Line.ID)
	latest := stored
	for _, s := range found {
		p := s.Presence
		switch {
		case p.Place == nil:
			continue
		case p.Place.Copy:
			return fmt.Sprintf("server %d at %s has found another process with its id, so one of the two is a copy, and this server "+
				"may be one too: stop the copy. If the server at %[2]s has the member's latest data, restart it afterwards", p.ID, s.Address)
		case slices.Contains(p.Place.Linked, int(m.Line.ID)):
			return fmt.Sprintf("server %d is still connected to another process that runs as server %d: stop that process", p.ID, m.Line.ID)
		}
		if e := entryOf(p.Place.Entries, m.Line.ID); e.Version > latest.Version {
			latest = e
		}
	}
	own := latest.Directory == m.Directory || m.Renewed && latest.Directory == stored.Directory
	if m.Directory != 0 && latest.Directory != 0 && !own {
		return fmt.Sprintf("the data directory of server %d was replaced by another one: to replace that member again, stop this server and "+
			"empty its dataDir and dataLogDir", m.Line.ID)
	}
	for _, s := range round {
		if s.wrongToken {
			return s.Problem
		}
	}
	return ""
}

func entryOf(entries []messages.RosterEntry, id messages.ServerID) messages.RosterEntry {
	if i := slices.IndexFunc(entries, func(e messages.RosterEntry) bool { return e.Server == id }); i >= 0 {
		return entries[i]
	}
	return messages.RosterEntry{}
}

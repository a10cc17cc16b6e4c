package join

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// With bootstrapExpect=N an ensemble is founded by a two-phase commit, with all N servers (the founders) as its first voters:
//
//  1. All servers sort the founders the same way, and the first is the coordinator. It publishes a proposal with the membership.
//  2. Every server that the coordinator has seen, founder or not, promises to support the proposal, so two groups that share a server
//     never both succeed. A promise holds until a response from the coordinator no longer contains the proposal. It never times out.
//  3. Once the coordinator has all promises, it stores the membership and starts. The other founders do the same once the coordinator
//     reports that it is a member.
//
// Promises are kept in memory only. A founder that restarts during these steps resumes them only if every founder responds and none has
// ever had a leader. Otherwise the founder may have lost acknowledged writes, so it must wait for a leader to admit it to the ensemble.

// founder is a waiting server that may be one of the first voters.
type founder struct {
	*waitingState
	process uint64
	line    messages.Member
}

// founders returns the possible founders in their common order, this server included. Another server counts only if it responds at the
// address that it advertises.
func (b *Bootstrap) founders(round []Sighting) (list []founder) {
	add := func(p Presence, address string) {
		line, ok := lineOf(p)
		if ok && p.Waiting.Founder && p.Waiting.Expect == b.Expect && electionAddress(line) == address &&
			!slices.ContainsFunc(list, func(f founder) bool { return f.process == p.Process }) {
			list = append(list, founder{p.Waiting, p.Process, line})
		}
	}
	add(b.Presence(), electionAddress(b.Line))
	for _, s := range round {
		add(s.Presence, s.Address)
	}
	rank := func(f founder) int {
		switch {
		case f.Standing == Stored:
			return 0
		case f.line.ID == 0:
			return messages.MaxServerID + 1
		}
		return int(f.line.ID)
	}
	slices.SortFunc(list, func(x, y founder) int {
		return cmp.Or(rank(x)-rank(y), strings.Compare(electionAddress(x.line), electionAddress(y.line)))
	})
	return list
}

func (b *Bootstrap) progress(list []founder) string {
	var addresses []string
	for _, f := range list {
		addresses = append(addresses, electionAddress(f.line))
	}
	if len(list) > b.Expect {
		return fmt.Sprintf("found %d servers (bootstrapExpect is %d): [%s]", len(list), b.Expect, strings.Join(addresses, ", "))
	}
	return fmt.Sprintf("found %d of %d servers (bootstrapExpect): [%s]", len(list), b.Expect, strings.Join(addresses, ", "))
}

// found tries to found an ensemble, following steps 1 to 3 at the top of this file. It is called when no member responds and nothing
// indicates an existing ensemble.
func (b *Bootstrap) found(round []Sighting, now int64) Decision {
	list := b.founders(round)
	listen := int64(emptyListenMs)
	if b.Standing == Stored {
		listen = storedListenMs
	}
	reason := b.unfit(round, list)
	switch {
	case b.promise.Process != 0 && b.promise.Process != b.Process:
		return Decision{Waits: fmt.Sprintf("%s is bootstrapping the ensemble; if that server is gone permanently, restart this one",
			b.promise.Address)}
	case reason != "":
		b.withdraw()
		return Decision{Waits: reason}
	case now-b.started < listen:
		return Decision{Waits: b.progress(list) + "; waiting briefly in case members that already know this server connect"}
	case list[0].process != b.Process:
		if b.withdraw(); list[0].Promise.Process == list[0].process {
			b.promise = list[0].Promise
		}
		return Decision{Waits: b.progress(list) + "; the first of them will bootstrap the ensemble"}
	}
	if list = list[:b.Expect]; b.Standing == Stored {
		list = list[:1] // keep the standalone server's history; the others copy it before they vote
	}
	var lines []messages.Member
	for _, f := range list {
		lines = append(lines, f.line)
	}
	m := membershipOf(lines)
	if b.promise.Members != m.Lines() {
		b.proposals++
		b.promise = proposal{Process: b.Process, Serial: b.proposals, Address: electionAddress(b.Line), Members: m.Lines()}
	}
	for _, s := range round {
		if w := s.Presence.Waiting; w != nil && w.Expect > 0 && s.Presence.Process != b.Process && w.Promise != b.promise {
			return Decision{Waits: "this server will bootstrap the ensemble as soon as " + s.Address + " agrees"}
		}
	}
	d, _ := b.founderOf(m)
	return d
}

// unfit returns the reason why the servers found so far cannot found an ensemble, or "" if they can.
func (b *Bootstrap) unfit(round []Sighting, list []founder) string {
	own := Sighting{Address: electionAddress(b.Line), Presence: b.Presence()}
	for _, s := range append([]Sighting{own}, round...) {
		w := s.Presence.Waiting
		if w != nil && w.Standing == Stored && (len(list) == 0 || list[0].process != s.Presence.Process) {
			return hasData(s.Address)
		}
	}
	if len(list) < b.Expect {
		reason := b.progress(list)
		for _, address := range b.Addresses() {
			if i := slices.IndexFunc(round, func(s Sighting) bool { return s.Address == address && s.wrongToken }); i >= 0 {
				reason += "; " + round[i].Problem
			} else if p := at(round, address); p.Process == 0 || p.Process == b.Process {
				reason += "; " + address + " is not reachable; check that server's --join-address"
			}
		}
		if b.Pod >= 0 {
			reason += fmt.Sprintf("; the founding servers are pods 0 to %d", b.Expect-1)
		}
		return reason
	}
	for i, f := range list[:b.Expect] {
		for _, o := range list[:i] {
			both := electionAddress(o.line) + " and " + electionAddress(f.line)
			switch {
			case f.line.ID != 0 && f.line.ID == o.line.ID:
				return fmt.Sprintf("%s both have the id %d: give each server its own --myid", both, f.line.ID)
			case f.Seed != o.Seed:
				return both + " would start with different data: give all founding servers the same --restore file or ZooKeeper data, or start them " +
					"all empty"
			}
		}
	}
	return ""
}

// hasData explains why no ensemble is founded while a server that is not the first host has data.
func hasData(address string) string {
	return address + " has data, but founding servers must be empty: remove the troupe directory in its dataDir or, to keep the data, " +
		"make that server the first host of --join on all servers"
}

// membershipOf builds a membership in which all entries are voters. Entries without an id get the lowest free ones.
func membershipOf(lines []messages.Member) (m messages.Membership) {
	for _, line := range lines { // entries with an id come first
		if line.Role = messages.Participant; line.ID == 0 {
			line.ID = freeID(Situation{Members: m})
		}
		m = m.With(line)
	}
	return m
}

// founderOf returns the decision to start as the member of m that has this server's address.
func (b *Bootstrap) founderOf(m messages.Membership) (d Decision, ok bool) {
	m.Version = 0
	for _, o := range m.Members {
		if sameAddress(o, b.Line) && o.Role == messages.Participant && (b.Line.ID == 0 || b.Line.ID == o.ID) {
			return Decision{ID: o.ID, Members: m}, true
		}
	}
	return d, false
}

// completeFounding returns the decision to start as a founder once the coordinator has stored a membership that includes this server.
func (b *Bootstrap) completeFounding(round []Sighting) (d Decision, ok bool) {
	if b.Expect == 0 || b.Observer || b.Standing != Empty {
		return d, false
	}
	for _, s := range round {
		m, err := messages.ParseMembership(s.Presence.Members)
		if !isMember(s) || err != nil {
			continue
		}
		promised := b.promise.Process != 0 && b.promise.Process != b.Process && b.promise.Members == m.Lines() && s.Address == b.promise.Address
		if d, ok := b.founderOf(m); ok && (promised || b.promise.Process == 0 && b.allPristine(round, m)) {
			return d, true
		}
	}
	return d, false
}

// allPristine reports whether every other founder in m responds and is unused: either it is a member that has never had a leader, or it
// is still waiting with an empty data directory, like this server.
func (b *Bootstrap) allPristine(round []Sighting, m messages.Membership) bool {
	for _, o := range m.Members {
		p := at(round, electionAddress(o))
		switch w := p.Waiting; {
		case sameAddress(o, b.Line):
		case p.Pristine && p.Members == m.String() && p.Seeded == (b.Seed != ""):
		case w != nil && w.Standing == Empty && w.Seed == b.Seed && (w.Promise.Process == 0 || w.Promise.Members == m.Lines()):
		default:
			return false
		}
	}
	return m.Version == 0 && len(m.Voters()) == b.Expect
}

// releasePromise releases this server's promise once a response from the coordinator no longer contains the proposal.
func (b *Bootstrap) releasePromise(round []Sighting) {
	if b.promise.Process == 0 || b.promise.Process == b.Process {
		return
	}
	// A member that is still loading its state publishes no members yet.
	p := at(round, b.promise.Address)
	if p.Waiting != nil && p.Waiting.Promise != b.promise || p.Waiting == nil && p.ID != 0 {
		b.promise = proposal{}
	}
}

// withdraw withdraws this server's own proposal, if it has one.
func (b *Bootstrap) withdraw() {
	if b.promise.Process == b.Process {
		b.promise = proposal{}
	}
}

package join

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Bootstrap decides whether a server without an ensemble waits, asks a member for admission, or founds a new ensemble. It does no I/O
// and is not safe for concurrent use. Times are monotonic milliseconds.
//
// The caller works in rounds. In each round it sends the result of Presence to every address of the Hosts field and to the addresses
// that Addresses returns, and passes the responses to Step. When another server queries this one, the caller gets the response from
// Asked.
type Bootstrap struct {
	Process  uint64
	Hosts    []string        // the value of the join setting
	Line     messages.Member // this server's membership entry; ID 0 accepts any id
	Standing Standing
	Seed     string // identifies the data that an empty server will load at startup, such as a backup; empty if none
	Observer bool
	Expect   int // bootstrapExpect; if 0, this server only joins an existing ensemble
	Pod      int // its StatefulSet ordinal, or -1

	ips       []string // the addresses of this machine
	rounds    int
	started   int64            // time of the first round
	firstHost bool             // isFirst has been true in some round, so this server may found an ensemble with its stored data
	missing   map[string]int64 // when each name first failed to resolve
	peers     map[string]int64 // election addresses of other servers, and when they were last seen
	gossiped  []string         // addresses that other servers published in the last round
	listed    []string         // election addresses of the members of an existing ensemble
	contacted bool             // a member has dialed this server or responded to it
	promise   proposal
	proposals int // number of proposals that this server has made
}

// Sighting is the result of one query.
type Sighting struct {
	Host       string   // the entry of Bootstrap.Hosts; empty for one of Bootstrap.Addresses
	Address    string   // the election address that was queried
	Presence   Presence // Process is 0 if there was no response
	Problem    string   // why there was no response
	Unresolved bool     // the name does not resolve
	Final      bool     // the queried server will never admit a member; see Problem

	closed         bool   // no process listens at the address
	wrongToken     bool   // the server responded, but its join token differs from this server's; see Problem
	claimedMembers string // the membership in such a response
	owner          uint64 // the process that this silent address belongs to, if it is known; see markOwners
}

// Decision is the action to take after a round. Exactly one of the fields Enter, ID, Waits and Fails is set.
type Decision struct {
	Enter   string              // send Bootstrap.Request to the member at this address; continue the rounds unless it is granted
	ID      messages.ServerID   // this server is a founder with this id, and votes even though it has no data
	Members messages.Membership // the founders
	Waits   string              // what this server is waiting for
	Fails   string              // why this server can never join
}

const (
	// emptyListenMs is how long an empty server waits before it bootstraps an ensemble. If it already belongs to an ensemble, the members
	// dial it during that time, at least every 600 ms.
	emptyListenMs = 1000
	// storedListenMs replaces emptyListenMs for a server with data, which becomes the only first voter.
	storedListenMs = 10_000
	// peerExpiryMs is how long a server that is not in Hosts is still queried after it was last seen.
	peerExpiryMs = 10_000
	// unresolvedTimeoutMs is how long a name must fail to resolve before its pod counts as absent. The delay is needed because headless
	// services publish names late. Outside a StatefulSet, an unresolved name never counts as absent, because it may belong to a member
	// with data and the local resolver may be at fault.
	unresolvedTimeoutMs = 5000
)

// Presence returns the state that this server publishes.
func (b *Bootstrap) Presence() Presence {
	return Presence{
		Process: b.Process, ID: b.Line.ID, Begins: b.Expect > 0, Revision: revision,
		Waiting: &waitingState{
			Line: b.Line.String(), Expect: b.Expect, Standing: b.Standing, Seed: b.Seed, Known: b.contacted, Promise: b.promise,
			Founder: b.Expect > 0 && !b.Observer && b.Pod < b.Expect && (b.Standing != Stored || b.firstHost),
			Peers:   slices.Sorted(maps.Keys(b.peers)), IPs: b.ips,
		},
	}
}

// Request returns this server's request for admission.
func (b *Bootstrap) Request() Request {
	line := b.Line
	line.Role = messages.Observer
	return Request{Process: b.Process, ID: line.ID, Line: line.String(), Standing: b.Standing, Voter: !b.Observer}
}

// Asked records the server that sent a query, and returns the response. This lets servers find each other even if their "join" settings
// all list just one common host.
func (b *Bootstrap) Asked(by Presence, now int64) Presence {
	if line, ok := lineOf(by); ok {
		b.met(electionAddress(line), now)
	}
	return b.Presence()
}

// Contacted records that a member has dialed this server's election port. m is the membership that the member reported, or empty if it
// reported none.
func (b *Bootstrap) Contacted(m messages.Membership) {
	b.contacted = true
	for _, o := range m.Members {
		if len(o.Addresses) > 0 && !slices.Contains(b.listed, electionAddress(o)) {
			b.listed = append(b.listed, electionAddress(o))
		}
	}
}

// Addresses returns the election addresses to query in addition to Hosts.
func (b *Bootstrap) Addresses() []string {
	all := slices.Concat(slices.Collect(maps.Keys(b.peers)), b.gossiped, b.listed, []string{b.promise.Address})
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a string) bool { return a == "" || a == electionAddress(b.Line) })
}

func (b *Bootstrap) met(address string, now int64) {
	if b.peers == nil {
		b.peers = map[string]int64{}
	}
	b.peers[address] = now
}

// lineOf returns the membership entry that a waiting server publishes.
func lineOf(p Presence) (m messages.Member, ok bool) {
	if p.Waiting == nil {
		return m, false
	}
	m, err := messages.ParseMember(p.ID, p.Waiting.Line)
	return m, err == nil
}

// Step returns the decision after one round of queries.
func (b *Bootstrap) Step(round []Sighting, now int64) Decision {
	if b.rounds++; b.rounds == 1 {
		b.started = now
	}
	b.learn(round, now)
	list := b.findings(round, now)
	b.firstHost = b.firstHost || b.isFirst(list)
	if d, ok := b.completeFounding(round); ok {
		return d
	}
	b.releasePromise(round)
	d, ok := b.chooseMember(round)
	if !ok {
		d, ok = b.obstacle(round, list)
	}
	switch {
	case ok:
		b.withdraw()
		return d
	case b.Expect == 0:
		return Decision{Waits: b.noMember(list)}
	}
	return b.found(round, now)
}

// noMember explains the wait of a server without bootstrapExpect. It suggests no number, because Hosts need not list every voter, and
// too low a number lets a server that has lost its disk found a second ensemble.
func (b *Bootstrap) noMember(list []finding) string {
	var reason strings.Builder
	reason.WriteString("no member of an ensemble was found at " + strings.Join(b.Hosts, ", "))
	for _, f := range list {
		if f.kind == unclear || f.kind == absent {
			reason.WriteString("; " + f.silence())
		}
	}
	return reason.String() + ". If the ensemble exists, start its members or add a reachable one to --join. Only for a new ensemble, or to " +
		"grow a standalone server, restart all servers with --bootstrap-expect set to the total number of voters"
}

// learn collects addresses and the evidence of an existing ensemble.
func (b *Bootstrap) learn(round []Sighting, now int64) {
	b.gossiped = nil
	for _, s := range round {
		p := s.Presence
		if line, ok := lineOf(p); ok && p.Process != b.Process {
			b.met(electionAddress(line), now)
			b.gossiped = append(b.gossiped, p.Waiting.Peers...)
		}
		// A member with a different join token cannot admit this server, but it still proves that an ensemble exists.
		if text := cmp.Or(p.Members, s.claimedMembers); text != "" {
			m, _ := messages.ParseMembership(text) // the member itself counts even if its membership cannot be parsed
			b.Contacted(m)
			b.met(s.Address, now)
		}
	}
	maps.DeleteFunc(b.peers, func(_ string, at int64) bool { return now-at >= peerExpiryMs })
	// The ensemble has ceased to exist only if an empty server responds at the address of every member.
	occupied := func(address string) bool {
		w := at(round, address).Waiting
		return address != electionAddress(b.Line) && (w == nil || w.Standing != Empty)
	}
	if len(b.listed) > 0 && !slices.ContainsFunc(b.listed, occupied) && !slices.ContainsFunc(round, isMember) {
		b.listed, b.contacted = nil, false
	}
}

func isMember(s Sighting) bool { return s.Presence.Members != "" }

// at returns the response from an address. Its Process is 0 if there was none.
func at(round []Sighting, address string) Presence {
	for _, s := range round {
		if s.Address == address && s.Presence.Process != 0 {
			return s.Presence
		}
	}
	return Presence{}
}

// chooseMember picks the member to ask for admission. It prefers members that have a leader, and rotates among them because one may be
// partitioned.
func (b *Bootstrap) chooseMember(round []Sighting) (d Decision, ok bool) {
	var all, led []string
	var known Sighting
	for _, s := range round {
		if !isMember(s) {
			continue
		}
		if id := s.Presence.Ensemble; id != 0 && known.Presence.Ensemble != 0 && id != known.Presence.Ensemble {
			return Decision{Waits: fmt.Sprintf("%s and %s belong to different ensembles, %v and %v: stop the wrong one, or correct --join",
				known.Address, s.Address, known.Presence.Ensemble, id)}, true
		} else if id != 0 {
			known = s
		}
		all = append(all, s.Address)
		if s.Presence.Leader != 0 {
			led = append(led, s.Address)
		}
	}
	if len(led) > 0 {
		all = led
	}
	if len(all) == 0 {
		return d, false
	}
	return Decision{Enter: all[b.rounds%len(all)]}, true
}

// obstacle returns a reason why this server must not found an ensemble even though no member responds.
func (b *Bootstrap) obstacle(round []Sighting, list []finding) (d Decision, ok bool) {
	if text := refusals(list); text != "" {
		return Decision{Fails: text}, true
	}
	for _, s := range round {
		if s.wrongToken && (s.Host != "" || s.claimedMembers != "") {
			return Decision{Waits: s.Problem}, true
		}
	}
	if b.contacted {
		return Decision{Waits: "an ensemble exists, but none of its members responds (" + strings.Join(b.Addresses(), ", ") +
			"): start them, or add a reachable one to --join"}, true
	}
	for _, s := range round {
		p, w := s.Presence, s.Presence.Waiting
		expect := 0
		if w != nil {
			expect = w.Expect
		}
		switch {
		case p.Process == 0 || p.Process == b.Process:
		case w != nil && w.Known:
			return Decision{Waits: s.Address + " knows of an existing ensemble, but none of its members responds"}, true
		case expect != b.Expect && (expect > 0 || p.Begins || s.Host != ""):
			return Decision{Waits: fmt.Sprintf("%s has bootstrapExpect=%d and this server has %d: give all servers the same value",
				s.Address, expect, b.Expect)}, true
		}
	}
	for _, f := range list {
		if f.kind == unclear && b.Expect > 0 {
			return Decision{Waits: fmt.Sprintf("%s; %s and may belong to an ensemble: start it, or remove it from --join",
				b.progress(b.founders(round)), f.silence())}, true
		}
	}
	return d, false
}

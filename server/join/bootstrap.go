package join

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// Bootstrap decides whether a server without an ensemble waits, joins a member, or founds a new ensemble. It does no I/O and is not safe
// for concurrent use. Times are monotonic milliseconds.
//
// In each round the caller sends Presence to every address of Hosts and to Addresses, and passes the responses to Step. It responds to
// the queries of other servers with Asked.
type Bootstrap struct {
	Process  uint64
	Hosts    []string        // the key join
	Line     messages.Member // how the others find this server; ID 0: any
	Standing Standing
	Seed     string // identifies the data that an empty server will load at its start, such as a backup; "": none
	Observer bool
	Expect   int // bootstrapExpect; 0: the first host founds the ensemble alone
	Pod      int // its number in a stateful set; -1: it is in none

	rounds    int
	started   int64            // time of the first round
	passes    bool             // it is not the first host
	listening bool             // it is the first host, and has seen that its name leads to it,
	since     int64            // first at this time
	missing   map[string]int64 // since when names have had no address
	peers     map[string]int64 // election addresses of other servers, and when they were last met
	hearsay   []string         // addresses that other servers published in the last round
	listed    []string         // election addresses of the members of an existing ensemble
	contacted bool             // a member has dialled this server, or responded to it
	promise   proposal
	proposals int // how many this server has made
}

// Sighting is the result of one query.
type Sighting struct {
	Host       string   // the entry of Bootstrap.Hosts; "" for one of Bootstrap.Addresses
	Address    string   // the election address that was queried
	Presence   Presence // Process 0: no response
	Problem    string   // why there was none
	Unresolved bool     // the name has no address
	Final      bool     // the server there will never admit a member, see Problem
}

// Decision is what to do after a round. Exactly one of Enter, ID, Waits and Fails is set.
type Decision struct {
	Enter   string              // send Bootstrap.Request to the member at this address, and go on with the rounds unless it is granted
	ID      messages.ServerID   // this server is a founder with this id, and votes although it is empty
	Members messages.Membership // the founders
	Waits   string              // what it waits for
	Fails   string              // why it can never join
}

const (
	// aloneListenMs is how long a server listens for members that know it before it starts an ensemble alone.
	aloneListenMs = 10_000
	// expectListenMs is the same with bootstrapExpect. Members dial at least every 600 ms.
	expectListenMs = 1000
	// peerExpiryMs is how long a server that is not in Hosts is queried after it was last met.
	peerExpiryMs = 10_000
	// missingPatience is how long a name may have no address before no pod is there, in milliseconds: headless services publish names late.
	// Elsewhere a name that isn't known may be that of a member with data, and it is this server's resolver that fails.
	missingPatience = 5000
)

// Presence returns what this server publishes.
func (b *Bootstrap) Presence() Presence {
	return Presence{
		Process: b.Process, ID: b.Line.ID, Begins: b.Expect > 0 || !b.passes && b.Pod <= 0, Revision: revision,
		Waiting: &waitingState{
			Line: b.Line.String(), Expect: b.Expect, Standing: b.Standing, Seed: b.Seed, Known: b.contacted, Promise: b.promise,
			Founder: b.Expect > 0 && !b.Observer && b.Pod < b.Expect && (b.Standing != Stored || b.listening),
			Peers:   slices.Sorted(maps.Keys(b.peers)),
		},
	}
}

// Request returns this server's request for admission.
func (b *Bootstrap) Request() Request {
	line := b.Line
	line.Role = messages.Observer
	return Request{Process: b.Process, ID: line.ID, Line: line.String(), Standing: b.Standing, Voter: !b.Observer}
}

// Asked records the server that sent a query, and returns the response. That is how servers that all name one host find each other.
func (b *Bootstrap) Asked(by Presence, now int64) Presence {
	if line, ok := lineOf(by); ok {
		b.met(electionAddress(line), now)
	}
	return b.Presence()
}

// Contacted records that a member has dialled this server's election port. m is that member's membership, or empty if it is unknown.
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
	all := slices.Concat(slices.Collect(maps.Keys(b.peers)), b.hearsay, b.listed, []string{b.promise.Address})
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(a string) bool { return a == "" || a == electionAddress(b.Line) })
}

func (b *Bootstrap) met(address string, now int64) {
	if b.peers == nil {
		b.peers = map[string]int64{}
	}
	b.peers[address] = now
}

// lineOf returns the line that a waiting server publishes.
func lineOf(p Presence) (m messages.Member, ok bool) {
	if p.Waiting == nil {
		return m, false
	}
	m, err := messages.ParseMember(p.ID, p.Waiting.Line)
	return m, err == nil
}

// Step decides after one round.
func (b *Bootstrap) Step(round []Sighting, now int64) Decision {
	if b.rounds++; b.rounds == 1 {
		b.started = now
	}
	b.learn(round, now)
	list := b.findings(round, now)
	first := b.isFirst(list)
	if b.passes = !first; first && !b.listening {
		b.listening, b.since = true, now
	}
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
	case b.Expect > 0:
		return b.found(round, now)
	}
	if v := judge(list, first); !v.begin {
		return Decision{Waits: v.waits}
	}
	if now-b.since < aloneListenMs {
		return Decision{Waits: waitsAlone}
	}
	m := membershipOf([]messages.Member{b.Line})
	return Decision{ID: m.Members[0].ID, Members: m}
}

const waitsAlone = "it listens ten seconds for members that already know it before it starts an ensemble alone"

// learn collects addresses and the evidence of an existing ensemble.
func (b *Bootstrap) learn(round []Sighting, now int64) {
	b.hearsay = nil
	for _, s := range round {
		p := s.Presence
		if line, ok := lineOf(p); ok && p.Process != b.Process {
			b.met(electionAddress(line), now)
			b.hearsay = append(b.hearsay, p.Waiting.Peers...)
		}
		if p.Members != "" {
			m, _ := messages.ParseMembership(p.Members) // without it the member itself still counts
			b.Contacted(m)
			b.met(s.Address, now)
		}
	}
	maps.DeleteFunc(b.peers, func(_ string, at int64) bool { return now-at >= peerExpiryMs })
	// The ensemble has ceased to exist only if an empty server responds in the place of every member.
	occupied := func(address string) bool {
		w := at(round, address).Waiting
		return address != electionAddress(b.Line) && (w == nil || w.Standing != Empty)
	}
	if len(b.listed) > 0 && !slices.ContainsFunc(b.listed, occupied) && !slices.ContainsFunc(round, isMember) {
		b.listed, b.contacted = nil, false
	}
}

func isMember(s Sighting) bool { return s.Presence.Members != "" }

// at returns the response from an address; Process 0: there was none.
func at(round []Sighting, address string) Presence {
	for _, s := range round {
		if s.Address == address && s.Presence.Process != 0 {
			return s.Presence
		}
	}
	return Presence{}
}

// findings classifies the responses of Hosts.
func (b *Bootstrap) findings(round []Sighting, now int64) (list []finding) {
	for _, s := range round {
		f := finding{where: s.Host, text: s.Problem}
		switch p := s.Presence; {
		case s.Host == "" || p.Process == 0 && !s.Final && otherFamilyResponds(round, s):
			continue
		case s.Unresolved:
			f.kind = nobody
		case s.Final:
			f.kind = hopeless
		case p.Process == 0:
		case p.Process == b.Process:
			f.kind = self
		case p.Members != "":
			f.kind, f.address = member, s.Address
		case p.Begins:
			f.kind = beginner
		default:
			f.kind = waiting
		}
		list = append(list, f)
	}
	b.awaitNames(list, now)
	return list
}

// otherFamilyResponds reports whether a silent address belongs to a dual-stack name whose servers listen in the other IP family only.
func otherFamilyResponds(round []Sighting, silent Sighting) (responds bool) {
	for _, s := range round {
		if s.Host != silent.Host || s.Presence.Process == 0 {
			continue
		}
		if strings.HasPrefix(s.Address, "[") == strings.HasPrefix(silent.Address, "[") {
			return false
		}
		responds = true
	}
	return responds
}

// awaitNames makes of names without an address something that isn't known, as long as they may get one.
func (b *Bootstrap) awaitNames(list []finding, now int64) {
	if b.missing == nil {
		b.missing = map[string]int64{}
	}
	for i := range list {
		f := &list[i]
		if f.kind != nobody {
			delete(b.missing, f.where)
			continue
		}
		if since, known := b.missing[f.where]; !known {
			b.missing[f.where] = now
		} else if b.Pod >= 0 && now-since >= missingPatience {
			continue
		}
		f.kind, f.text = unclear, "this name has no address yet"
	}
}

// isFirst reports whether this server is pod 0, or outside of stateful sets the only server at the first host. Either way one of the
// names must lead to it.
func (b *Bootstrap) isFirst(list []finding) bool {
	own := false
	for _, f := range list {
		switch {
		case b.Pod >= 0:
			own = own || f.kind == self && b.Pod == 0
		case f.where != b.Hosts[0]:
		case f.kind != self:
			return false
		default:
			own = true
		}
	}
	return own
}

// chooseMember picks the member to ask for admission. Members with a leader come first, and take turns: one of them may be cut off.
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
		if all = append(all, s.Address); s.Presence.Leader != 0 || s.Presence.Revision == 0 {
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

// obstacle returns a reason not to found an ensemble in any form, although no member responds.
func (b *Bootstrap) obstacle(round []Sighting, list []finding) (d Decision, ok bool) {
	if v := judge(list, false); v.fails != "" {
		return Decision{Fails: v.fails}, true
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
			return Decision{Waits: s.Address + " knows of an existing ensemble, none of whose members responds"}, true
		case expect != b.Expect && (expect > 0 || p.Begins || s.Host != ""):
			return Decision{Waits: fmt.Sprintf("%s has bootstrapExpect=%d and this server has %d: give all servers the same value",
				s.Address, expect, b.Expect)}, true
		}
	}
	for _, f := range list {
		if f.kind == unclear && b.Expect > 0 {
			return Decision{Waits: fmt.Sprintf("%s; %s does not respond (%s) and may belong to an ensemble: start it, or leave it out of --join",
				b.progress(b.founders(round)), f.where, strings.TrimSpace(f.text))}, true
		}
	}
	return d, false
}

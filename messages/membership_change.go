package messages

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// MembershipChange is what a reconfig request asks for. Either Members holds a whole new membership, or Joining and
// Leaving say who comes and who goes.
type MembershipChange struct {
	Joining  string  // server.N=… lines with commas between them
	Leaving  string  // ids with commas between them
	Members  *string // server, group and weight lines with commas or line feeds between them; nil: Joining and Leaving count
	Expected int64   // the version that the present membership must have; -1: any
}

// ChangeRules are the settings of the server that bear on what a membership may be.
type ChangeRules struct {
	StandaloneEnabled bool // a single voter would be a server that runs alone, so at least two must vote
	MultiAddress      bool // a member may have several addresses
	ExtendedTypes     bool // the highest id is not to be had, because TTL nodes need it
	TLSPort           bool // a member hides client addresses: it has hideClientAddresses or a TLS client port, which may be unlisted
	Verbatim          bool // the lines are complete, so none inherits client addresses
}

// Change is the membership after a change that gets the given version. It decides as ZooKeeper does, also where that is
// lenient: who leaves need not be there, who joins and is there already is replaced, and a change that changes nothing is a
// new version. The error wraps the ErrCode that the client gets (ErrBadVersion, ErrBadArguments, ErrMarshalling), and says
// what is wrong. Whether a quorum of the new membership is at hand is for the leader to judge.
func (m Membership) Change(c MembershipChange, rules ChangeRules, version Zxid) (Membership, error) {
	if c.Expected != -1 && Zxid(c.Expected) != m.Version {
		return Membership{}, fmt.Errorf("%w: the membership has version %x, but the request expects %x",
			ErrBadVersion, uint64(m.Version), uint64(c.Expected))
	}
	next, err := m.changed(c, rules)
	if err == nil && c.Members != nil && len(next.Members) == 0 && !rules.StandaloneEnabled {
		err = fmt.Errorf("%w: the new membership is empty", ErrMarshalling)
	}
	if err != nil {
		return Membership{}, err
	}
	if err := rules.check(next); err != nil {
		return Membership{}, err
	}
	next.Version = version
	if n := len(next.String()); n > MaxMembershipBytes {
		return Membership{}, badChange("the new membership would be %d bytes as text, but the maximum is %d", n, MaxMembershipBytes)
	}
	return next, nil
}

// MaxMembershipBytes is how long the text of a membership may become by a change. Each notification of an election has it.
const MaxMembershipBytes = 64 << 10

func (m Membership) changed(c MembershipChange, rules ChangeRules) (Membership, error) {
	var hidden Membership // the members whose client addresses the sender may not have seen
	hides := rules.TLSPort || slices.ContainsFunc(m.Members, func(a Member) bool { return a.SecurePort != 0 })
	if hides && !rules.Verbatim {
		hidden = m
	}
	if c.Members != nil {
		next, err := parseMembers(*c.Members)
		for i, a := range next.Members {
			if next.Members[i], err = hidden.keepClients(a); err != nil {
				break
			}
		}
		return next, err
	}
	if len(m.Groups) > 0 {
		return Membership{}, badChange("the membership has groups, so it cannot be changed incrementally; specify the complete new membership")
	}
	next := Membership{Members: slices.Clone(m.Members)}
	if err := next.leave(c.Leaving); err != nil {
		return Membership{}, err
	}
	err := next.join(c.Joining, hidden)
	return next, err
}

// keepClients gives a line without client addresses those that its member has in m. With TLS or hideClientAddresses, ZooKeeper's
// clients do not see the client addresses, and would otherwise delete them by sending back the lines that they have read.
func (m Membership) keepClients(a Member) (Member, error) {
	old, found := m.Member(a.ID)
	if !found || a.AnyClient() != "" {
		return a, nil
	}
	moved := !slices.ContainsFunc(a.Addresses, func(at MemberAddress) bool { return old.hasHost(at.Host) })
	for _, host := range []*string{&old.ClientAddress, &old.SecureAddress} {
		switch {
		case *host == "", a.hasHost(*host), onEveryMachine(*host):
		case old.hasHost(*host):
			*host = a.Addresses[0].Host
		case moved: // the new machine may be unable to listen there
			return a, badChange("server %d moves to another host, but its line omits its client address on %s; add ;[address:]port, "+
				"or ;;[address:]port for TLS only", a.ID, *host)
		}
	}
	old.Addresses, old.Role = a.Addresses, a.Role
	return old, nil
}

func (m Member) hasHost(host string) bool {
	return slices.ContainsFunc(m.Addresses, func(at MemberAddress) bool { return strings.EqualFold(at.Host, host) })
}

// onEveryMachine reports whether a host is a loopback or wildcard address.
func onEveryMachine(host string) bool {
	ip, err := netip.ParseAddr(host)
	return strings.EqualFold(host, "localhost") || (err == nil && (ip.IsLoopback() || ip.IsUnspecified()))
}

func badChange(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrBadArguments}, args...)...)
}

// leave takes members out. Any whole number may be named, for who is not there has left.
func (m *Membership) leave(list string) error {
	for word := range strings.SplitSeq(list, ",") {
		if word = strings.TrimSpace(word); word == "" {
			continue
		}
		id, err := strconv.ParseInt(word, 10, 64)
		if err != nil {
			return fmt.Errorf("%w: invalid id %.40q in the list of leaving servers", ErrMarshalling, word)
		}
		m.Members = slices.DeleteFunc(m.Members, func(a Member) bool { return int64(a.ID) == id })
	}
	return nil
}

// join adds members. Clients must be able to find a new member, so its line needs a plaintext or a TLS client port.
func (m *Membership) join(list string, hidden Membership) error {
	for line := range strings.SplitSeq(list, ",") {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		if !ok || strings.Contains(value, "=") {
			return badChange("joining server %.200q is not of the form server.N=…", line)
		}
		// As in ZooKeeper nothing but the number counts.
		id, err := changeID(strings.TrimSpace(key[strings.LastIndexByte(key, '.')+1:]))
		if err != nil {
			return err
		}
		a, err := ParseMember(id, strings.TrimSpace(value))
		if err != nil {
			return badChange("joining server %d: %w", id, err)
		}
		if a, err = hidden.keepClients(a); err != nil {
			return err
		}
		if a.ClientPort == 0 && a.SecurePort == 0 {
			return badChange("joining server %d has no client port; add ;[address:]port, or ;;[address:]port for TLS only", id)
		}
		for _, other := range m.Members {
			if text, taken := clash(a, other); taken && other.ID != id {
				return badChange("joining server %d and server %d both have the address %s", id, other.ID, text)
			}
		}
		m.Members = insertBy(m.Members, a, memberKey)
	}
	return nil
}

func memberKey(m Member) int { return int(m.ID) }

// changeID reads an id of a request. What is no number at all has a code of its own.
func changeID(text string) (ServerID, error) {
	id, err := strconv.ParseInt(text, 10, 64)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return 0, fmt.Errorf("%w: invalid server id %.40q", ErrMarshalling, text)
	}
	if err != nil || id < 0 || id > MaxServerID {
		return 0, badChange("invalid server id %.40s: must be from 0 to %d", text, MaxServerID)
	}
	return ServerID(id), nil
}

// clash finds an address that two members share. Loopback and wildcard addresses are no evidence: they mean another
// machine for each.
func clash(a, b Member) (string, bool) {
	theirs := endpoints(b)
	for _, e := range endpoints(a) {
		if slices.Contains(theirs, e) {
			return e, true
		}
	}
	return "", false
}

func endpoints(m Member) (list []string) {
	add := func(host string, port int) {
		if port == 0 || onEveryMachine(host) {
			return
		}
		if ip, err := netip.ParseAddr(host); err == nil {
			host = ip.Unmap().String() // one spelling of each address
		}
		list = append(list, bracketed(strings.ToLower(host))+":"+strconv.Itoa(port))
	}
	for _, a := range m.Addresses {
		add(a.Host, a.QuorumPort)
		add(a.Host, a.ElectionPort)
	}
	add(m.ClientAddress, m.ClientPort)
	add(m.SecureAddress, m.SecurePort)
	return list
}

// parseMembers reads the whole new membership of a request. A version in it is that of the file it was copied from and
// counts nothing, but must be one.
func parseMembers(text string) (Membership, error) {
	var b MembershipBuilder
	for line := range strings.Lines(strings.ReplaceAll(text, ",", "\n")) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		key, value, ok := strings.Cut(line, "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if !ok {
			return Membership{}, badChange("%.200q is not of the form server.N=…, group.N=… or weight.N=…", line)
		}
		if key == "version" {
			if _, err := ParseVersion(value); err != nil {
				return Membership{}, fmt.Errorf("%w: %w", ErrMarshalling, err)
			}
			continue
		}
		if id, found := strings.CutPrefix(key, "server."); found {
			if _, err := changeID(id); err != nil {
				return Membership{}, err
			}
		}
		if err := b.Add(key, value); err != nil {
			return Membership{}, badChange("%.200q: %w", line, err)
		}
	}
	m := b.Membership()
	if len(b.weights) > 0 && len(b.groups) == 0 {
		return Membership{}, badChange("weights require groups; add group.N lines")
	}
	return m, nil
}

// check is what must hold for each member and for all of them together.
func (r ChangeRules) check(m Membership) error {
	for _, a := range m.Members {
		if err := r.checkMember(a); err != nil {
			return err
		}
	}
	least := 1
	if r.StandaloneEnabled {
		least = 2
	}
	if n := len(m.Voters()); n < least {
		return badChange("the change would leave %d participants, but the minimum is %d", n, least)
	}
	if problems := m.GroupProblems(); len(problems) > 0 {
		return badChange("%s", strings.Join(problems, "; "))
	}
	return nil
}

func (r ChangeRules) checkMember(a Member) error {
	if a.ID == 0 {
		return badChange("invalid server id 0: member ids must be from 1 to %d", MaxServerID)
	}
	if r.ExtendedTypes && a.ID == MaxServerID {
		return badChange("server id %d cannot be used with TTL nodes; use an id up to %d", a.ID, MaxServerID-1)
	}
	if len(a.Addresses) > 1 && !r.MultiAddress {
		return badChange("server %d has multiple addresses, which requires multiAddress.enabled=true", a.ID)
	}
	for _, at := range a.Addresses {
		switch at.ElectionPort {
		case 0:
			return badChange("server %d has no election port; use %s:<electionPort>", a.ID, at)
		case at.QuorumPort:
			return badChange("server %d uses port %d as both its quorum port and its election port; they must differ", a.ID, at.QuorumPort)
		}
	}
	return nil
}

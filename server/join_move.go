package server

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/join"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

// mover moves a server that has joined an ensemble to the addresses in its configuration.
type mover struct {
	s         *Server
	candidate *join.Candidate
	stored    persistence.Affiliation
	members   messages.Membership // the newest stored membership
	was       messages.Member     // this server's line in members or, if it was removed, the line with which it joined
}

// moveIfNeeded returns the options with which a server that has joined an ensemble can start. If the configuration gives that server a
// new address, moveIfNeeded blocks until the other members are located or ctx is done.
func moveIfNeeded(ctx context.Context, o Options) (Options, error) {
	joinedAs, listed := o.Config.Ensemble.Self()
	if !o.Config.Join.Joined || !listed {
		return o, nil
	}
	stored, err := persistence.ReadAffiliation(o.FS, o.Config.Data.Dir)
	if err != nil { // the peer reports the damage and repairs it
		o.Log.Warn().Err(err).Msg("cannot check whether this member's address has changed; starting with its previous address")
		return o, nil
	}
	m, err := newMover(o, joinedAs, stored)
	if err != nil {
		return o, err
	}
	address := m.address()
	if sameAddress(address, m.was.Addresses[0]) {
		err = m.stay(joinedAs)
	} else if err = m.move(ctx, address); err != nil {
		err = fmt.Errorf("move from %s to the address in join.address: %w", m.was.Addresses[0], err)
	}
	return m.s.o, err
}

func newMover(o Options, joinedAs messages.Member, stored persistence.Affiliation) (m *mover, err error) {
	m = &mover{stored: stored, members: o.Config.Ensemble.Membership, was: joinedAs}
	if m.s, m.candidate, err = newCandidate(o); err != nil {
		return nil, err
	}
	if kept := m.stored.Kept; len(kept.Current.Members) > 0 && kept.Current.Version >= m.members.Version {
		m.members = kept.Current
	}
	if line, member := m.members.Member(joinedAs.ID); member {
		m.was = line
	}
	return m, nil
}

func sameAddress(a, b messages.MemberAddress) bool {
	return strings.EqualFold(a.Host, b.Host) && a.QuorumPort == b.QuorumPort && a.ElectionPort == b.ElectionPort
}

// hostLabel returns the first label of a host name, which may have a port.
func hostLabel(host string) string {
	host, _, _ = strings.Cut(host, ":")
	host, _, _ = strings.Cut(host, ".")
	return strings.ToLower(host)
}

// address returns the address that the configuration gives this server, without a name lookup. The host is "" if the server should use a
// host name that is new.
func (m *mover) address() messages.MemberAddress {
	j, was := m.s.config.Join, m.was.Addresses[0]
	a, _ := j.OwnAddress() // validated when the configuration was read
	if a.Host != "" {
		return a
	}
	if j.Address == "" {
		a = was
	}
	name, err := os.Hostname()
	named := slices.ContainsFunc(j.Hosts, func(host string) bool { return hostLabel(host) == hostLabel(name) })
	renamed := err == nil && net.ParseIP(was.Host) == nil && hostLabel(name) != hostLabel(was.Host)
	// A later start may omit the join.address of the first one, so a differing host name is not enough.
	if a.Host = was.Host; renamed && len(j.Hosts) > 0 && (named || j.Address != "") {
		a.Host = ""
	}
	return a
}

// withClients returns a line with the client addresses of the configuration.
func withClients(line messages.Member, c *config.Config) messages.Member {
	if c.Client.Port > 0 {
		line.ClientAddress, line.ClientPort = cmp.Or(c.Client.Address, "0.0.0.0"), c.Client.Port
	} else if c.Client.Port < 0 {
		line.ClientAddress, line.ClientPort = "", 0
	}
	if c.Client.SecurePort > 0 {
		line.SecureAddress, line.SecurePort = cmp.Or(c.Client.SecureAddress, "0.0.0.0"), c.Client.SecurePort
	} else if c.Client.SecurePort < 0 {
		line.SecureAddress, line.SecurePort = "", 0
	}
	return line
}

// stay handles a start at the stored address. The client addresses may still have changed, which needs no election.
func (m *mover) stay(joinedAs messages.Member) error {
	c, log := m.s.config, m.s.joinLog()
	known := func(host string) bool {
		host, _, _ = strings.Cut(host, ":")
		return slices.ContainsFunc(m.members.Members, func(o messages.Member) bool { return strings.EqualFold(o.Addresses[0].Host, host) })
	}
	if len(c.Join.Hosts) > 0 {
		event := log.Warn
		if c.Join.Pod || slices.ContainsFunc(c.Join.Hosts, known) {
			event = log.Info
		}
		event().Strs("join", c.Join.Hosts).Stringer("address", m.was.Addresses[0]).Msg("--join is not used, because this server is already " +
			"a member and uses the stored addresses; to move it, also set --join-address to its new address")
	}
	line := withClients(m.was, c)
	joinedAs.Role = line.Role
	sameKinds := (line.ClientPort == 0) == (m.was.ClientPort == 0) && (line.SecurePort == 0) == (m.was.SecurePort == 0)
	switch {
	case sameKinds && withClients(joinedAs, c).Equal(joinedAs) && slices.Equal(joinedAs.Addresses, line.Addresses):
		return nil // the configuration is unchanged; a reconfiguration may have changed the client address
	case !line.Equal(m.was):
		log.Info().Str("line", line.String()).Msg("this server's client address has changed; the leader will store it in the membership")
		m.s.o.moved = []messages.Member{line}
		return nil
	case slices.ContainsFunc(m.members.Members, m.was.Equal):
		return m.rememberMembers(m.members) // the server binds the addresses in that file
	}
	return nil
}

// move locates the other members and prepares the data directory for the new address.
func (m *mover) move(ctx context.Context, address messages.MemberAddress) (err error) {
	s, c := m.s, m.candidate
	defer s.startCalls()()
	defer s.serveEarlyProbes("waiting to move to a new address", c.Waits)()
	if c.Process, err = s.process(); err != nil {
		return err
	}
	if err := s.openNetwork(); err != nil {
		return err
	}
	s.members.ShareNames(s.ports.network)
	if address.Host, err = s.ownHost(ctx, address.Host); err != nil || sameAddress(address, m.was.Addresses[0]) {
		return err
	}
	line := m.newLine(address)
	// Report a port that is in use before any membership changes.
	ports, err := s.openClientPorts()
	if err != nil {
		return err
	}
	ports.Close()
	id := m.stored.Identity
	move := &join.Move{
		Process: c.Process, Line: line, Members: m.members, Entries: id.Roster.Entries, Empty: s.standing() == join.Empty,
		Ordered: m.stored.Ordered,
	}
	if id.Roster.Confirmed {
		move.Ensemble = id.Roster.Ensemble
	}
	if admitted := id.AdmittedAs == line.ID; admitted || id.Trusted {
		move.Directory, move.Renewed = id.Directory, !admitted
	}
	c.Calls, c.Observer = s.members, c.Observer && line.Role == messages.Observer
	c.ListenForMove(move)
	if !move.Empty {
		recovery.ReportWaiting(s.members, line.ID)
	}
	if err := s.listenForCalls(address, func(a engine.Acceptor) engine.Acceptor { return a }); err != nil {
		return err
	}
	others, committed, err := c.Locate(ctx)
	if err != nil {
		return err
	}
	c.Log.Info().Stringer("from", m.was.Addresses[0]).Stringer("to", address).Msg("moving this member to a new address")
	s.o.moved = append(others, line)
	return m.record(move, committed)
}

// newLine returns this server's line at a new address. A client address that the configuration has taken from the old line moves too.
func (m *mover) newLine(address messages.MemberAddress) messages.Member {
	c, line := *m.s.config, m.was
	for key, host := range map[string]*string{"clientPortAddress": &c.Client.Address, "secureClientPortAddress": &c.Client.SecureAddress} {
		if !c.IsSet(key) && *host == line.Addresses[0].Host {
			*host = address.Host
		}
	}
	m.s.config, m.s.o.Config = &c, &c
	line.Addresses = []messages.MemberAddress{address}
	return withClients(line, &c)
}

// record stores a move. The argument committed has version 0 unless a leader has already changed the address.
//
// Release 0.7 discards the stored membership unless the "joined" file equals its current or its configured part. Each write preserves that.
func (m *mover) record(move *join.Move, committed messages.Membership) error {
	o, kept := m.s.o, m.stored.Kept
	joined := committed
	if committed.Version == 0 {
		joined = m.members
		for _, line := range o.moved {
			if stored, member := joined.Member(line.ID); member {
				line.Role = stored.Role
				joined = joined.With(line)
			}
		}
		kept.Configured, kept.Current = joined, m.members
	} else {
		kept = persistence.Memberships{Configured: m.members, Current: committed, Former: kept.Former}
	}
	if !move.Empty {
		// Without a leader, no directory can be admitted. The quorum that has responded would know if this directory had been replaced.
		trusted := committed.Version == 0 && move.Directory != 0
		if err := m.rememberMembers(m.members); err != nil {
			return err
		}
		if err := persistence.RecordMove(o.FS, o.Config.Data.Dir, kept, move.Process, trusted); err != nil {
			return err
		}
	}
	return m.rememberMembers(joined)
}

// rememberMembers replaces the membership in the "joined" file and in the configuration.
func (m *mover) rememberMembers(members messages.Membership) error {
	o := &m.s.o
	o.Config = o.Config.AsMember(m.was.ID, members)
	return disk.WriteFileAtomic(o.FS, o.Config.JoinedPath(), []byte(o.Config.Join.Text(members)))
}

package server

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file handles a member whose server.N lines are replaced by "join".

// keepMembership writes the "joined" file and returns its contents, if the configuration describes exactly the stored membership and this
// server's place in it. Otherwise it returns nil. Such a member needs no admission, which no leader could grant if all members restart.
func keepMembership(o Options) ([]byte, error) {
	c := o.Config
	stored, _ := persistence.ReadAffiliation(o.FS, c.Data.Dir) // a member with damaged files requests admission
	address, _ := c.Join.OwnAddress()                          // validated when the configuration was read
	m := stored.Kept.Current
	own, member := m.Member(messages.ServerID(c.Ensemble.MyID))
	if !member || m.Version == 0 || !sameAddress(address, own.Addresses[0]) || len(m.Members) != len(c.Join.Hosts) {
		return nil, nil
	}
	for _, other := range m.Members {
		election := net.JoinHostPort(other.Addresses[0].Host, strconv.Itoa(other.Addresses[0].ElectionPort))
		if !slices.ContainsFunc(c.Join.Hosts, func(host string) bool { return strings.EqualFold(host, election) }) {
			return nil, nil
		}
	}
	text := []byte(c.Join.Text(m))
	if err := rememberEnsemble(o, own.ID, false, text); err != nil {
		return nil, fmt.Errorf("store the ensemble membership in %s: %w", c.Data.Dir, err)
	}
	return text, nil
}

// joinObstacle returns why this running server could not restart with "join", or "".
func (s *Server) joinObstacle() string {
	if s.following.active {
		if f := s.board.Status().Following; f == nil || f.Phase != zookeeper.PhaseTakenOver {
			return "this server still follows ZooKeeper: run troupe takeover first"
		}
	}
	if e := &s.config.Ensemble; len(e.Membership.Members) > 1 && !e.ReconfigEnabled {
		return "the ensemble runs with reconfigEnabled=false, so it could not admit this member again: first restart all members with their " +
			"server.N lines and reconfigEnabled=true"
	}
	return ""
}

// ownMember returns this server's membership entry. It prefers the stored membership to the configuration, because the other members
// may be unable to reach the configured address. A removed server takes its address from the list of former members. The result known
// is false if no entry is found.
func (s *Server) ownMember() (m messages.Member, known bool) {
	id := messages.ServerID(s.config.Ensemble.MyID)
	kept, _, err := s.store.Membership()
	if err != nil {
		kept = persistence.Memberships{}
	}
	if m, member := kept.Current.Member(id); member {
		return m, true
	}
	if m, member := s.config.Ensemble.Self(); member {
		return m, true
	}
	former, known := kept.Former.Member(id)
	if known {
		m = s.ownLine(s.client)
		m.Addresses = former.Addresses[:1]
	}
	return m, known
}

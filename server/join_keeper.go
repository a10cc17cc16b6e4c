package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/join"
)

var errNotJoined = errors.New("this server has no ensemble yet: call Join first and pass the options that it returns to New")

// startMembership handles join and leave requests and starts the membership reconciler if it is needed.
func (s *Server) startMembership(*words.Environment) (p feature.Parts, _ error) {
	if !s.asMember() {
		return p, nil
	}
	process, err := s.process()
	if err != nil {
		return p, err
	}
	c, j := s.config, s.config.Join
	token, err := c.JoinToken()
	if err != nil {
		return p, err
	}
	h := &join.Host{
		Process: process, Calls: s.members, Status: s.board.Status, Change: s.changeMembers, Former: s.formerMembers,
		Open: c.Ensemble.ReconfigEnabled, Token: token, Log: s.joinLog(),
		Audit: s.audit.Server, BootstrapExpect: j.BootstrapExpect, Shrunk: s.admin.VotersRemoved,
	}
	stopRelocator := s.startRelocator(h)
	h.Listen()
	keeps, votes := c.KeepsPlace()
	line, known := s.ownMember()
	k := &join.Keeper{Host: h, Seeks: keeps && known, Observer: !votes, Line: line, RemoveAfter: j.RemoveAfter}
	stop := func() {}
	if h.Open && (k.Seeks || k.RemoveAfter > 0) {
		stop = k.Reconciler().Start(s.runtime)
	}
	p.Stop = func() {
		stopRelocator()
		stop() // stop the reconciler first, or it might request readmission after this server leaves
		if j.LeaveAtStop {
			s.closeStageSessions() // a server that has left cannot write
			s.leaveVote(h)
		}
	}
	return p, nil
}

// startRelocator lets members move to new addresses, if the membership can change.
func (s *Server) startRelocator(h *join.Host) (stop func()) {
	if !h.Open {
		return func() {}
	}
	system := s.runtime.System
	h.Relocator = &join.Relocator{
		Host: h, Identity: s.store.Identity,
		Linked: func(id messages.ServerID) bool { c, _ := s.board.Contact(id); return c.Up },
		Peer:   func(m cluster.MemberMoved) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
	}
	return h.Relocator.Start(s.runtime)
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

// leaveTimeout limits how long a server waits at shutdown for the point at which it can stop without breaking the quorum.
const leaveTimeout = 5 * time.Second

// leaveVote removes this server from the ensemble if the others would have no quorum without it.
func (s *Server) leaveVote(h *join.Host) {
	if _, serves := s.Serving(); !serves {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	if err := h.Leave(ctx); err != nil {
		log := s.joinLog()
		log.Warn().Err(err).Msg("could not leave the ensemble before shutdown; the remaining members may lose quorum")
	}
}

// formerMembers returns the former members that this server knows of.
func (s *Server) formerMembers() messages.Membership {
	kept, _, err := s.store.Membership()
	if err != nil {
		return messages.Membership{}
	}
	return kept.Former
}

// changeMembers performs a reconfiguration on the leader and returns when it is in effect.
func (s *Server) changeMembers(ctx context.Context, c messages.MembershipChange) error {
	v := s.view.Load()
	if v == nil || v.Role != stage.RoleLeader {
		return errors.New("this server is no longer the leader")
	}
	type outcome struct {
		version messages.Zxid
		err     error
	}
	begun := make(chan outcome, 1)
	s.runtime.System.Root.Send(v.Prep(), stage.ChangeMembers{Change: c, Done: func(version messages.Zxid, err error) {
		begun <- outcome{version, err}
	}})
	var next outcome
	select {
	case next = <-begun:
	case <-ctx.Done():
		return fmt.Errorf("the leader's prep stage did not reply: %w", ctx.Err())
	}
	if next.err != nil {
		return next.err
	}
	poll := time.NewTicker(transferPoll)
	defer poll.Stop()
	for s.board.Status().Members.Version < next.version {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return fmt.Errorf("reconfiguration %v is not in effect yet: %w", next.version, ctx.Err())
		}
	}
	return nil
}

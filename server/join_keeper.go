package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/join"
	"github.com/troupekeeper/troupe/server/members"
)

var errNotJoined = errors.New("this server has no ensemble yet: call Join first, and make it from what that returns")

// newCalls makes the calls of a server that has no id yet, and knows no members.
func newCalls(self messages.ServerID) *members.Calls { return members.New(members.Options{Self: self}) }

// keepMembers lets this server take part in the coming and going of members.
func (s *Server) keepMembers() error {
	process, err := s.process()
	if err != nil {
		return err
	}
	c, j := s.config, s.config.Join
	h := &join.Host{
		Process: process, Calls: s.members, Status: s.board.Status, Change: s.changeMembers, Former: s.formerMembers,
		Open: c.Ensemble.ReconfigEnabled, Log: s.joinLog(),
		Audit: s.audit.Server, BootstrapExpect: j.BootstrapExpect, Shrunk: s.admin.VotersRemoved,
	}
	h.Listen()
	keeps, votes := c.KeepsPlace()
	line, known := s.ownPlace()
	k := &join.Keeper{Host: h, Seeks: keeps && known, Observer: !votes, Line: line, RemoveAfter: j.RemoveAfter}
	stop := func() {}
	if h.Open && (k.Seeks || k.RemoveAfter > 0) {
		stop = k.Reconciler().Start(s.runtime)
	}
	s.keeper = func() {
		stop() // first, or it might request the membership again that this server gives up
		if j.LeaveAtStop {
			s.leaveVote(h)
		}
	}
	return nil
}

// ownPlace is how the others find this server: as they have last said it, or else as its configuration does, where its own address may be
// one that means nothing to them. A server that was removed finds its address among the former places. known is false if it isn't there.
func (s *Server) ownPlace() (m messages.Member, known bool) {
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

// leavePatience is how long a server that stops waits until it may go without taking the majority with it.
const leavePatience = 5 * time.Second

// leaveVote gives up this server's vote if the others were no majority without it.
func (s *Server) leaveVote(h *join.Host) {
	if _, serves := s.Serving(); !serves {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leavePatience)
	defer cancel()
	if err := h.Leave(ctx); err != nil {
		log := s.joinLog()
		log.Warn().Err(err).Msg("could not leave the ensemble before shutdown; the remaining members may lose quorum")
	}
}

// formerMembers are those that were members before, as far as this server knows.
func (s *Server) formerMembers() messages.Membership {
	kept, _, err := s.store.Membership()
	if err != nil {
		return messages.Membership{}
	}
	return kept.Former
}

// changeMembers brings a change of members about while this server leads, and returns when it is in effect.
func (s *Server) changeMembers(ctx context.Context, c messages.MembershipChange) error {
	v := s.view.Load()
	if v == nil || v.Role != stage.RoleLeader {
		return errors.New("this server does not lead any more")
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
		return fmt.Errorf("the leader's prep does not answer: %w", ctx.Err())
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
			return fmt.Errorf("the change of members %v is not in effect yet: %w", next.version, ctx.Err())
		}
	}
	return nil
}

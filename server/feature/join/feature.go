package join

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature"
)

// Server describes the member that Start runs on.
type Server struct {
	Process     uint64                              // see Host.Process
	Own         func() (m messages.Member, ok bool) // returns its membership entry
	Shrunk      func(before int)                    // see Host.Shrunk
	BeforeLeave func()                              // finishes the server's own writes, which it cannot make after it has left
}

// Start handles join and leave requests on a member, and starts the membership reconciler if it is needed.
func Start(env *feature.Env, s Server) (p feature.Parts, _ error) {
	c := env.Config
	j := c.Join
	token, err := c.JoinToken()
	if err != nil {
		return p, err
	}
	h := &Host{
		Process: s.Process, Calls: env.Members, Status: env.Board.Status,
		Change: func(ctx context.Context, c messages.MembershipChange) error { return changeMembers(ctx, env, c) },
		Former: func() messages.Membership { return FormerMembers(env.Store) },
		Open:   c.Ensemble.ReconfigEnabled, Token: token, Log: env.Log("join"),
		Audit: env.Audit.Server, BootstrapExpect: j.BootstrapExpect, Shrunk: s.Shrunk,
	}
	stopRelocator := startRelocator(env, h)
	h.Listen()
	keeps, votes := c.KeepsPlace()
	line, known := s.Own()
	k := &Keeper{Host: h, Seeks: keeps && known, Observer: !votes, Line: line, RemoveAfter: j.RemoveAfter}
	stop := func() {}
	if h.Open && (k.Seeks || k.RemoveAfter > 0) {
		stop = k.Reconciler().Start(env.Runtime)
	}
	p.Stop = func() {
		stopRelocator()
		stop() // stop the reconciler first, or it might request readmission after this server leaves
		if j.LeaveAtStop {
			s.BeforeLeave()
			leaveVote(env, h)
		}
	}
	return p, nil
}

// startRelocator lets members move to new addresses, if the membership can change.
func startRelocator(env *feature.Env, h *Host) (stop func()) {
	if !h.Open {
		return func() {}
	}
	system := env.Runtime.System
	h.Relocator = &Relocator{
		Host: h, Identity: env.Store.Identity,
		Linked: func(id messages.ServerID) bool { c, _ := env.Board.Contact(id); return c.Up },
		Peer:   func(m cluster.MemberMoved) { system.Root.Send(system.NewLocalPID(cluster.PeerName()), m) },
	}
	return h.Relocator.Start(env.Runtime)
}

// leaveTimeout limits how long a server waits at shutdown for the point at which it can stop without breaking the quorum.
const leaveTimeout = 5 * time.Second

// leaveVote removes this server from the ensemble if the others would have no quorum without it.
func leaveVote(env *feature.Env, h *Host) {
	if env.View() == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()
	if err := h.Leave(ctx); err != nil {
		h.Log.Warn().Err(err).Msg("could not leave the ensemble before shutdown; the remaining members may lose quorum")
	}
}

// FormerMembers returns the former members that this server knows of.
func FormerMembers(store *persistence.Store) messages.Membership {
	kept, _, err := store.Membership()
	if err != nil {
		return messages.Membership{}
	}
	return kept.Former
}

// changePollInterval is how often changeMembers checks whether a change is in effect.
const changePollInterval = 2 * time.Millisecond

// changeMembers performs a reconfiguration on the leader and returns when it is in effect.
func changeMembers(ctx context.Context, env *feature.Env, c messages.MembershipChange) error {
	v := env.View()
	if v == nil || v.Role != stage.RoleLeader {
		return errors.New("this server is no longer the leader")
	}
	type outcome struct {
		version messages.Zxid
		err     error
	}
	begun := make(chan outcome, 1)
	env.Runtime.System.Root.Send(v.Prep(), stage.ChangeMembers{Change: c, Done: func(version messages.Zxid, err error) {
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
	poll := time.NewTicker(changePollInterval)
	defer poll.Stop()
	for env.Board.Status().Members.Version < next.version {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return fmt.Errorf("reconfiguration %v is not in effect yet: %w", next.version, ctx.Err())
		}
	}
	return nil
}

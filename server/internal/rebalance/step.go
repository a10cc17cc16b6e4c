package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	callTimeout = 2 * time.Second
	// maxWait limits the wait for moved clients. A step must end before the admin server's write timeout.
	maxWait = 45 * time.Second
	// retryInterval is how long a client that has returned to a full member is left alone.
	retryInterval = 10 * time.Minute
)

// send gives an order to all members. It returns all reported connections, and the loads of the members that are to be balanced. The
// error names those of them that have failed.
func (s *service) send(o order) (conns []conn, loads []*load, err error) {
	ctx, cancel := context.WithTimeout(s.running, callTimeout)
	defer cancel()
	for _, a := range members.AskAll[report](ctx, s.env.Members, callMember, o) {
		conns = append(conns, a.Value.Conns...)
		m, listed := s.env.Members.Members().Member(a.ID)
		switch {
		case !listed || a.Value.Refuses || (m.Role != messages.Participant && !o.Observers):
		case a.Err != nil:
			err = errors.Join(err, fmt.Errorf("no report from server %d (see troupe status): %s", a.ID, members.Problem(a.Err, callTimeout)))
		default:
			loads = append(loads, &load{Member: a.ID, Clients: len(a.Value.Conns)})
		}
	}
	return conns, loads, err
}

// step returns a new plan, and makes its first o.Count moves. It runs on the leader, so that one lock excludes all other moves. It ignores
// the caller's context, because the disconnected clients depend on it.
func (s *service) step(_ context.Context, o options) (*plan, error) {
	if o.Count > 0 {
		if !s.moving.TryLock() {
			return nil, errors.New("another rebalance is in progress")
		}
		defer s.moving.Unlock()
	}
	conns, loads, err := s.send(order{options: o})
	p := &plan{Members: loads, Skipped: map[string]int{}}
	for _, c := range conns {
		if _, returned := s.returned.Load(c.Session); returned {
			c.Skip = cmp.Or(c.Skip, "returned")
		}
		switch i := slices.IndexFunc(loads, func(l *load) bool { return l.Member == c.Member }); {
		case i < 0:
		case c.Skip != "":
			p.Skipped[c.Skip]++
		default:
			loads[i].movable = append(loads[i].movable, c)
		}
	}
	moves, receivers := p.choose()
	moves = moves[:min(len(moves), o.Count)]
	if err != nil || len(moves) == 0 {
		return p, err
	}
	if _, _, err := s.send(order{Conns: moves, TurnAway: true, Receivers: receivers, options: o}); err != nil {
		return nil, err
	}
	conns, _, err = s.send(order{Conns: moves, Close: true, options: o})
	for _, c := range conns {
		moves = slices.DeleteFunc(moves, func(m conn) bool { return c.is(m) && c.Skip != "" })
	}
	s.await(p, moves, receivers) // also after an error, because some connections may be closed
	s.env.Runtime.Log.Info().Int("moved", p.Moved).Int("returned", p.Returned).Strs("missing", p.Missing).Msg("rebalanced clients")
	return p, err
}

// await keeps sessions alive until their clients have reconnected, and records the results. It takes at least a second, which limits the
// pace.
func (s *service) await(p *plan, pending []conn, receivers []messages.ServerID) {
	rt := s.env.Runtime
	ctx, cancel := context.WithTimeout(s.running, maxWait)
	defer cancel()
	for len(pending) > 0 && ctx.Err() == nil {
		if v := s.env.View(); v != nil {
			for _, c := range pending {
				rt.System.Root.Send(v.Touches(), &messages.Touch{Session: c.Session, Now: engine.MonoMs(rt.Clock)})
			}
		}
		time.Sleep(time.Second)
		conns, _, _ := s.send(order{Conns: pending}) // the clients of a member that fails remain pending
		for _, c := range conns {
			i := slices.IndexFunc(pending, func(old conn) bool { return old.Session == c.Session && !old.is(c) })
			if i < 0 {
				continue
			}
			pending = slices.Delete(pending, i, i+1)
			if slices.Contains(receivers, c.Member) {
				p.Moved++
				continue
			}
			p.Returned++
			s.returned.Store(c.Session, true)
			rt.Clock.After(retryInterval, func() { s.returned.Delete(c.Session) })
		}
		pending = slices.DeleteFunc(pending, s.isClosed)
	}
	for _, c := range pending {
		p.Missing = append(p.Missing, c.Session.String())
	}
}

// isClosed reports whether a session has ended, as when its client has returned only to close it.
func (s *service) isClosed(c conn) bool {
	open := true
	if v := s.env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) { _, open = t.Session(c.Session) })
	}
	return !open
}

package rebalance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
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
	// maxReturns is how often a client may return with a new session before it is left alone. No member can turn such a client away.
	maxReturns = 3
)

// send gives an order to all members. It returns all reported connections, and the loads of the members that are to be balanced. The
// error names those of them that have failed.
func (s *service) send(o order) (conns []conn, loads []*Load, err error) {
	ctx, cancel := context.WithTimeout(s.running, callTimeout)
	defer cancel()
	for _, a := range members.AskAll[report](ctx, s.env.Members, callMember, o) {
		conns = append(conns, a.Value.Conns...)
		m, listed := s.env.Members.Members().Member(a.ID)
		switch {
		case a.Value.NoUsers && !a.Value.Refuses: // clients may also list an observer
			err = errors.Join(err, fmt.Errorf("server %d refuses stored users in FIPS 140-only mode: see troupe help fips", a.ID))
		case !listed || a.Value.Refuses || (m.Role != messages.Participant && !o.Observers):
		case a.Err != nil:
			err = errors.Join(err, fmt.Errorf("no report from server %d (see troupe status): %s", a.ID, members.Problem(a.Err, callTimeout)))
		default:
			loads = append(loads, &Load{Member: a.ID, Clients: len(a.Value.Conns)})
		}
	}
	return conns, loads, err
}

// step returns a new plan, and makes its first o.Count moves. It runs on the leader, so that one lock excludes all other moves. It ignores
// the caller's context, because the disconnected clients depend on it.
func (s *service) step(_ context.Context, o Request) (*Plan, error) {
	if o.Count > 0 {
		if !s.moving.TryLock() {
			return nil, errors.New("another rebalance is in progress")
		}
		defer s.moving.Unlock()
	}
	conns, loads, err := s.send(order{Request: o})
	p := &Plan{Members: loads, Skipped: map[string]int{}}
	p.Unmatched = slices.DeleteFunc(slices.Clone(o.Omit), func(user string) bool {
		return slices.ContainsFunc(conns, func(c conn) bool { return c.hasUser([]string{user}) })
	})
	known := map[messages.SessionID]bool{}
	for _, c := range conns {
		known[c.Session] = true
		stored, _ := s.returned.Load(c.Session)
		c.returns, _ = stored.(int)
		if o.omits(c) {
			c.Skip = "user"
		} else if c.returns >= maxReturns {
			c.Skip = cmp.Or(c.Skip, "returned")
		}
		switch i := slices.IndexFunc(loads, func(l *Load) bool { return l.Member == c.Member }); {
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
	if _, _, err := s.send(order{Conns: moves, TurnAway: true, Receivers: receivers, Request: o}); err != nil {
		return nil, err
	}
	conns, _, err = s.send(order{Conns: moves, Close: true, Request: o})
	for _, c := range conns {
		moves = slices.DeleteFunc(moves, func(m conn) bool { return c.is(m) && c.Skip != "" })
	}
	s.await(p, moves, receivers, known) // also after an error, because some connections may be closed
	s.env.Runtime.Log.Info().Int("moved", p.Moved).Int("returned", p.Returned).Strs("missing", p.Missing).Msg("rebalanced clients")
	return p, err
}

// await keeps sessions alive until their clients have reconnected, and records the results. It takes at least a second, which limits the
// pace. Some clients never resume a session, so a similar new one counts as a reconnect. That guess may be wrong, so the old session is
// still kept alive.
func (s *service) await(p *Plan, pending []conn, receivers []messages.ServerID, known map[messages.SessionID]bool) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(s.running, maxWait)
	defer cancel()
	rounds := map[messages.SessionID]int{}
	for len(pending) > 0 && ctx.Err() == nil {
		for _, c := range pending {
			s.postpone(c.Session, 0)
		}
		time.Sleep(time.Second)
		conns, _, _ := s.send(order{}) // the clients of a member that fails remain pending
		for _, c := range conns {
			rounds[c.Session]++
		}
		pending = slices.DeleteFunc(pending, func(old conn) bool {
			i := slices.IndexFunc(conns, func(c conn) bool { return c.Session == old.Session })
			returns := maxReturns
			if i < 0 {
				i = slices.IndexFunc(conns, func(c conn) bool { return !known[c.Session] && c.mayReplace(old, rounds[c.Session]) })
				returns = old.returns + 1
			}
			switch {
			case i < 0 || old.is(conns[i]):
				closed := s.isClosed(old)
				if closed && time.Since(start) > min(3*old.Timeout, maxWait/2) { // it has outlasted its postponement, so it has expired
					p.Missing = append(p.Missing, old.Session.String())
				}
				return closed
			case slices.Contains(receivers, conns[i].Member):
				p.Moved++
			default:
				p.Returned++
				id := conns[i].Session
				s.returned.Store(id, returns)
				s.env.Runtime.Clock.After(retryInterval, func() { s.returned.Delete(id) })
			}
			if conns[i].Session != old.Session {
				s.postpone(old.Session, maxWait-time.Since(start))
			}
			known[conns[i].Session] = true
			return true
		})
	}
	for _, c := range pending {
		p.Missing = append(p.Missing, c.Session.String())
	}
}

// mayReplace reports whether a new session, which was seen in a number of rounds, may belong to the client of an old one. A short job of
// the same application lasts for one round. An owner of ephemeral nodes must resume its session, or it loses them.
func (c conn) mayReplace(old conn, rounds int) bool {
	return rounds > 1 && !old.Owner && old.Names != nil && slices.Equal(c.Names, old.Names) && c.Timeout == old.Timeout
}

// postpone postpones the expiry of a session now, and then every second for a duration.
func (s *service) postpone(id messages.SessionID, d time.Duration) {
	if v := s.env.View(); v != nil && v.Role == stage.RoleLeader {
		s.env.Runtime.System.Root.Send(v.Sessions, session.Postpone{Session: id})
	}
	if d > 0 && s.running.Err() == nil {
		s.env.Runtime.Clock.After(time.Second, func() { s.postpone(id, d-time.Second) })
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

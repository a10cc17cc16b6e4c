package rebalance

import (
	"context"
	"crypto/fips140"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// minTimeout is the shortest timeout of a session that is moved. Curator gives up by itself after one timeout without a connection. Members
// turn it away for a third of that, and it may then wait two seconds before its next attempt.
const minTimeout = 6 * time.Second

// conn is a client's connection.
type conn struct {
	Member  messages.ServerID
	ID      messages.ConnID
	Session messages.SessionID
	Timeout time.Duration
	Skip    string   // the reason why it must not be closed, or ""
	Names   []string // the client's address and logins, as scheme:name
	Owner   bool     // its session owns ephemeral nodes
	returns int      // recent returns to a full member; only the leader knows them
}

// order is the argument of callMember. Without Conns, it only requests a report on all connections.
type order struct {
	Request
	Conns           []conn              // limits the order to these sessions
	TurnAway, Close bool                // what to do with them
	Receivers       []messages.ServerID // the members that turn no session away
}

// report is the result of callMember.
type report struct {
	Refuses bool // the member is a leader with leaderServes=no
	NoUsers bool // it refuses the logins of stored users, so a client that reaches it loses its session
	Conns   []conn
}

// execute carries out an order on this member. It ignores in-process connections, and those without a session.
func (s *service) execute(_ context.Context, o order) (r report, err error) {
	rt, v, self := s.env.Runtime, s.env.View(), s.env.Members.Self()
	if v == nil || v.Role == stage.RoleReadOnly {
		return r, errors.New("it has no leader")
	}
	r.NoUsers = fips140.Enforced() && len(s.env.Auth.StoredUsers().Table().All()) > 0
	r.Refuses = v.Role == stage.RoleLeader && !s.env.Config.Ensemble.LeaderServes
	ordered := map[messages.SessionID]conn{}
	for _, c := range o.Conns {
		ordered[c.Session] = c
		if o.TurnAway && !slices.Contains(o.Receivers, self) {
			connection.TurnAway(rt, c.Session, c.Timeout/3)
		}
	}
	for _, e := range rt.Conns.All() {
		c := conn{Member: self, ID: e.ID, Session: messages.SessionID(e.Stats.Session.Load())}
		old, selected := ordered[c.Session]
		if c.Session == 0 || e.Stats.InProcess || (o.Conns != nil && !selected) {
			continue
		}
		c.Timeout = time.Duration(e.Stats.Timeout.Load()) * time.Millisecond
		if ids := e.Stats.Identities.Load(); ids != nil {
			for _, id := range *ids {
				c.Names = append(c.Names, id.Scheme+":"+auth.ReportedName(id))
			}
		}
		v.Tree.Read(func(t *tree.Tree) {
			ephemerals, _ := t.EphemeralUse(c.Session)
			c.Owner = ephemerals > 0
			c.Skip = skipReason(t, c, e.Stats, o.Ephemerals)
		})
		if o.Close && c.is(old) && c.Skip == "" {
			rt.SendToConn(c.ID, &messages.CloseConn{Conn: c.ID, Why: messages.EndRebalanced, Reason: "an operator ran troupe rebalance"})
		}
		r.Conns = append(r.Conns, c)
	}
	return r, nil
}

func (c conn) is(other conn) bool { return c.Member == other.Member && c.ID == other.ID }

// hasUser reports whether the client is one of the users, each of which is a name or scheme:name.
func (c conn) hasUser(users []string) bool {
	return slices.ContainsFunc(c.Names, func(full string) bool {
		_, name, _ := strings.Cut(full, ":")
		return slices.Contains(users, full) || slices.Contains(users, name)
	})
}

// omits reports whether the options exclude a client. An unknown client could be any user.
func (o Request) omits(c conn) bool {
	return (len(o.Only) > 0 && !c.hasUser(o.Only)) || (len(o.Omit) > 0 && (c.Names == nil || c.hasUser(o.Omit)))
}

func skipReason(t *tree.Tree, c conn, stats *engine.ConnStats, moveOwners bool) string {
	_, global := t.Session(c.Session)
	switch {
	case stats.ClickHouse.Load(): // it never resumes a session
		return "clickhouse"
	case !global:
		return "local_session"
	case c.Timeout < minTimeout:
		return "short_timeout"
	case c.Owner && !moveOwners:
		return "ephemerals"
	}
	return ""
}

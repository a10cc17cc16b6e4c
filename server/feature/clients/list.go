package clients

import (
	"context"
	"encoding/binary"
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// List holds the clients of all members, individually or grouped.
type List struct {
	Clients     []Client  `json:"clients"`     // the first matches, sorted by the requested column
	Groups      []Group   `json:"groups"`      // replaces Clients if the query asks for groups
	Matching    int       `json:"matching"`    // all matching clients, including those omitted from the list
	Connections int       `json:"connections"` // total, regardless of filters
	Sessions    int       `json:"sessions"`
	Gone        int       `json:"gone"` // sessions in the state Gone or Unknown
	Missing     []Missing `json:"missing"`

	// Uncounted is true if the responding member does not serve or is read-only, so that Sessions and Gone are unknown or outdated.
	Uncounted bool `json:"uncounted,omitempty"`
}

// memberList is one member's report on its own connections.
type memberList struct {
	Clients     []Client `json:"clients"`
	Groups      []Group  `json:"groups"`
	Matching    int      `json:"matching"`
	Connections int      `json:"connections"`
	Sessions    []byte   `json:"sessions"` // the ids of all sessions that it serves, eight bytes each
}

// List queries all members for their clients.
func (s *Service) List(ctx context.Context, q Query) (*List, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	answers, missing := askAll[*memberList](ctx, s, callList, &q)
	l := &List{Clients: []Client{}, Groups: []Group{}, Missing: missing}
	served := map[messages.SessionID]bool{}
	groups := map[string]*Group{}
	for _, a := range answers {
		l.Clients = append(l.Clients, a.Value.Clients...)
		l.Matching += a.Value.Matching
		l.Connections += a.Value.Connections
		for i := range a.Value.Groups {
			add(groups, &a.Value.Groups[i])
		}
		for ids := a.Value.Sessions; len(ids) >= 8; ids = ids[8:] {
			served[messages.SessionID(binary.BigEndian.Uint64(ids))] = true
		}
	}
	l.unserved(s, &q, served)
	if q.Group != "" {
		l.Groups, l.Clients = q.firstGroups(groups, q.Limit), []Client{}
		return l, nil
	}
	l.Clients = q.first(l.Clients)
	for i := range l.Clients {
		l.Clients[i].Address = withoutZeroPort(l.Clients[i].Address)
	}
	s.addTimeLeft(ctx, l.Clients)
	return l, nil
}

// unserved adds the sessions that are not connected to any member.
func (l *List) unserved(s *Service, q *Query, served map[messages.SessionID]bool) {
	v := s.env.View()
	l.Uncounted = v == nil || v.Role == stage.RoleReadOnly
	if v == nil {
		l.Missing = append(l.Missing, Missing{Member: s.env.Members.Self(), Problem: ErrNotServing.Error()})
		return
	}
	state := Gone
	if len(l.Missing) > 0 {
		state = Unknown
	}
	var sessions []messages.SessionInfo
	v.Tree.Read(func(t *tree.Tree) { sessions = t.Sessions() })
	l.Sessions = len(sessions)
	var gone []Client
	for _, one := range sessions {
		if served[one.Session] {
			continue
		}
		l.Gone++
		c := Client{Session: ID(one.Session), State: state, Users: []string{}, TimeoutMs: int64(one.Timeout)}
		if q.matches(&c) {
			gone = append(gone, c)
		}
	}
	countEphemerals(v.Tree, gone)
	l.Matching += len(gone)
	l.Clients = append(l.Clients, gone...)
}

// batchSize is the number of sessions or nodes that are looked up per read lock on the tree. Writes wait while the lock is held.
const batchSize = 1000

func countEphemerals(shared *tree.Shared, list []Client) {
	for part := range slices.Chunk(list, batchSize) {
		shared.Read(func(t *tree.Tree) {
			for i := range part {
				part[i].Ephemerals, _ = t.EphemeralUse(messages.SessionID(part[i].Session))
			}
		})
	}
}

// ownList runs a query on this server's own connections.
func (s *Service) ownList(ctx context.Context, q Query) (*memberList, error) {
	if err := q.check(); err != nil {
		return nil, err
	}
	all, closed := s.own(ctx)
	m := &memberList{Connections: len(all)}
	for i := range all {
		if id := all[i].Session; id != 0 {
			m.Sessions = binary.BigEndian.AppendUint64(m.Sessions, uint64(id))
		}
	}
	excluded := func(c Client) bool { return !q.matches(&c) }
	matching := slices.DeleteFunc(all, excluded)
	closed = slices.DeleteFunc(closed, excluded)
	if m.Matching = len(matching); q.Group != "" {
		m.Groups = q.groups(append(matching, closed...))
		return m, nil
	}
	if q.Closed {
		matching = append(matching, closed...)
		m.Matching = len(matching)
	}
	m.Clients = q.first(matching)
	return m, nil
}

// own lists all clients that are connected to this server, and the rows for the connections that have closed during the measurement.
func (s *Service) own(ctx context.Context) (list, closed []Client) {
	conns := s.env.Runtime.Conns.All()
	now := s.env.Runtime.Clock.MonoUs()
	wall := s.env.Runtime.Clock.WallMs()
	present := &sample{at: now, conns: make(map[messages.ConnID]counts, len(conns)), closed: map[origin]closedRow{}}
	for _, c := range conns {
		present.conns[c.ID] = countsOf(c.Stats)
	}
	base, closed := s.sampler.next(present)
	for i := range closed {
		closed[i].Member = s.env.Members.Self()
	}
	v := s.env.View()
	watches := map[messages.ConnID]int{}
	if v != nil {
		if a, err := ask[*final.ConnWatches](ctx, s, v.Final, final.WatchesByConn{}); err == nil {
			watches = a.Paths
		}
	}
	list = make([]Client, len(conns))
	for i, conn := range conns {
		c := &list[i]
		*c = clientOf(conn.Stats, wall)
		c.Member = s.env.Members.Self()
		c.Watches = watches[conn.ID]
		if base != nil { // a new connection has the same window, so that its first burst is not extrapolated
			c.Now = rates(base.conns[conn.ID], present.conns[conn.ID], now-base.at)
		} else {
			c.Now = rates(counts{}, present.conns[conn.ID], max(wall-conn.Stats.Established, 1)*1000)
		}
	}
	if v != nil {
		countEphemerals(v.Tree, list)
	}
	return list, closed
}

func countsOf(s *engine.ConnStats) counts {
	return counts{
		requests: s.Received.Load(), in: s.BytesIn.Load(), out: s.BytesOut.Load(), replies: s.Replies.Load(), latency: s.SumLatency.Load(),
	}
}

func clientOf(s *engine.ConnStats, nowMs int64) Client {
	c := Client{
		Session: ID(s.Session.Load()), State: Connected, Address: s.Remote, Via: s.Via, Users: []string{}, ConnectedMs: s.Established,
		Requests: s.Received.Load(), BytesIn: s.BytesIn.Load(), BytesOut: s.BytesOut.Load(), SlowestUs: s.MaxLatency.Load(),
		Waiting: max(s.Outstanding.Load(), 0) + s.Queued.Load(), LastMs: s.LastReply.Load(), TimeoutMs: int64(s.Timeout.Load()),
	}
	c.Limited = s.Limited.Load()
	c.UnreadBytes = s.Unread.Load()
	if ms := nowMs - s.FullSince.Load(); c.UnreadBytes > 0 && ms >= minUnreadMs {
		c.UnreadMs = ms
	}
	c.TLS = tlsOf(s)
	if n := s.Replies.Load(); n > 0 {
		c.AverageUs = s.SumLatency.Load() / n
	}
	if c.LastMs != 0 {
		c.LastOp = messages.OpCode(s.LastOp.Load()).String()
	}
	if ids := s.Identities.Load(); ids != nil {
		c.Users = usersOf(*ids)
	}
	return c
}

// tlsOf returns the value of Client.TLS.
func tlsOf(s *engine.ConnStats) *bool {
	if s.InProcess || s.BytesOut.Load() == 0 {
		return nil
	}
	return new(s.Encrypted.Load())
}

// usersOf returns the names of identities, without addresses and secrets. It never returns nil.
func usersOf(ids []messages.Identity) []string {
	users := []string{}
	for _, id := range ids {
		if id.Scheme != messages.SchemeIP {
			users = append(users, id.Scheme+":"+auth.ReportedName(id))
		}
	}
	return slices.Compact(users)
}

package clients

import (
	"context"
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/members"
)

// maxPaths is the page size for ephemerals and watches.
const maxPaths = 1000

// Session describes a client with one page each of its ephemerals and watches. Client holds the totals.
type Session struct {
	Client
	Paths   []string      `json:"paths"`   // ephemerals, oldest first
	Watched []WatchedPath `json:"watched"` // newest first
	Missing []Missing     `json:"missing"`
	// HiddenPaths and HiddenWatched count the entries of this page that are omitted because of ACLs.
	HiddenPaths   int `json:"hidden_paths,omitempty"`
	HiddenWatched int `json:"hidden_watched,omitempty"`
}

// WatchedPath is a path that a client watches.
type WatchedPath struct {
	Path  string   `json:"path"`
	Kinds []string `json:"kinds"` // see Watcher
}

// Holder returns the client of a session, or ErrNoSession if there is none. If the session may be connected to a member that did not
// respond, it returns the client together with an IncompleteError.
func (s *Service) Holder(ctx context.Context, session messages.SessionID) (*Client, error) {
	l, err := s.List(ctx, Query{Sessions: []ID{ID(session)}})
	switch {
	case err != nil:
		return nil, err
	case len(l.Clients) == 0 && len(l.Missing) > 0:
		return nil, errors.Join(ErrNoSession, IncompleteError(l.Missing))
	case len(l.Clients) == 0:
		return nil, ErrNoSession
	}
	c := &l.Clients[0]
	if c.State == Unknown {
		return c, IncompleteError(l.Missing)
	}
	return c, nil
}

// Session returns a client with one page of its ephemerals and watches, starting at the given offsets.
func (s *Service) Session(ctx context.Context, id messages.SessionID, skipPaths, skipWatches int) (*Session, error) {
	c, err := s.Holder(ctx, id)
	if c == nil && s.env.View() == nil { // without a tree, the session may well exist
		return nil, ErrNotServing
	}
	if c == nil {
		return nil, err
	}
	missing, _ := missingOf(err)
	a := &Session{Client: *c, Paths: []string{}, Watched: []WatchedPath{}, Missing: missing}
	if v := s.env.View(); v != nil {
		v.Tree.Read(func(t *tree.Tree) {
			a.Ephemerals, _ = t.EphemeralUse(id)
			a.Paths = append(a.Paths, t.EphemeralPage(id, skipPaths, maxPaths)...)
		})
	}
	visible := s.visibleTo(ctx)
	a.Paths, a.HiddenPaths = visible.Paths(a.Paths)
	if a.State != Connected {
		return a, nil
	}
	// The count of watches may be 0 only because the member was too busy to count them, so every connected session is queried.
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	watched, err := members.Ask[[]WatchedPath](ctx, s.env.Members, c.Member, callWatched, watchedRequest{Session: ID(id), Skip: skipWatches})
	if err != nil {
		a.Missing = append(a.Missing, Missing{Member: c.Member, Problem: members.Problem(err, callTimeout)})
	}
	a.Watched = append(a.Watched, watched...)
	all := len(a.Watched)
	if all > 0 {
		a.Watches = max(a.Watches, skipWatches+all)
	}
	a.Watched = slices.DeleteFunc(a.Watched, func(w WatchedPath) bool { return !visible.Path(w.Path) })
	a.HiddenWatched = all - len(a.Watched)
	return a, nil
}

type watchedRequest struct {
	Session ID  `json:"session"`
	Skip    int `json:"skip"`
}

// ownWatched returns the paths that a session watches through a connection to this server.
func (s *Service) ownWatched(ctx context.Context, q watchedRequest) ([]WatchedPath, error) {
	list := []WatchedPath{}
	v := s.env.View()
	if v == nil {
		return list, nil
	}
	for _, c := range s.env.Runtime.Conns.All() {
		if c.Stats.Session.Load() != int64(q.Session) {
			continue
		}
		a, err := ask[*final.WatchList](ctx, s, v.Final, final.WatchesOfConn{Conn: c.ID, Skip: q.Skip, Most: maxPaths})
		if err != nil {
			return nil, err
		}
		for _, w := range a.Watches {
			list = append(list, WatchedPath{Path: w.Path, Kinds: w.Kinds})
		}
	}
	return list, nil
}

// maxWatchers is the maximum number of watchers of a path that each member sends.
const maxWatchers = 1000

// memberWatchers holds the watchers on one member.
type memberWatchers struct {
	Watchers []Watcher `json:"watchers"`
	Total    int       `json:"total"`
}

func (s *Service) watchers(ctx context.Context, path string) (list []Watcher, total int, err error) {
	answers, missing := askAll[*memberWatchers](ctx, s, callWatchers, path)
	list = []Watcher{}
	for _, a := range answers {
		list = append(list, a.Value.Watchers...)
		total += a.Value.Total
	}
	for i := range list {
		list[i].Address = withoutZeroPort(list[i].Address)
	}
	if len(missing) > 0 {
		err = IncompleteError(missing)
	}
	return list, total, err
}

func (s *Service) ownWatchers(ctx context.Context, path string) (*memberWatchers, error) {
	m := &memberWatchers{Watchers: []Watcher{}}
	v := s.env.View()
	if v == nil {
		return m, nil
	}
	a, err := ask[*final.WatchList](ctx, s, v.Final, final.WatchesOfPath{Path: path, Most: maxWatchers})
	if err != nil {
		return nil, err
	}
	m.Total = a.Total
	conns := map[messages.ConnID]Client{}
	for _, c := range s.env.Runtime.Conns.All() {
		conns[c.ID] = clientOf(c.Stats, s.env.Runtime.Clock.WallMs())
	}
	for _, w := range a.Watches {
		c, ok := conns[w.Conn]
		if !ok {
			m.Total-- // the connection has just closed
			continue
		}
		c.Member = s.env.Members.Self()
		m.Watchers = append(m.Watchers, Watcher{Client: c, Path: w.Path, Kinds: w.Kinds})
	}
	return m, nil
}

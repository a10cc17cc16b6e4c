package clients

import (
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// The console has the same routes under other patterns.
var (
	listClients  = adminport.Endpoint[ListRequest, any]{Pattern: "GET /sessions"}
	getSession   = adminport.Endpoint[PageRequest, any]{Pattern: "GET /sessions/{id}"}
	getLegacy    = adminport.Endpoint[SessionRequest, any]{Pattern: "GET /sessions/{id}/legacy"}
	endSession   = adminport.Endpoint[SessionRequest, any]{Pattern: "POST /sessions/{id}/end"}
	listLocks    = adminport.Endpoint[LocksRequest, any]{Pattern: "GET /locks"}
	listWatchers = adminport.Endpoint[WatchersRequest, any]{Pattern: "GET /watchers"}
)

// Start adds the routes, and starts to record what happens to sessions.
func (s *Service) Start() feature.Parts {
	view := feature.Rule{Need: access.Viewer}
	return feature.Parts{Stop: s.Observe(), Routes: []feature.Route{
		s.route(listClients, view, s.AnswerList),
		s.route(getSession, view, s.AnswerSession),
		s.route(getLegacy, view, s.AnswerLegacy),
		s.route(listLocks, view, s.AnswerLocks),
		s.route(listWatchers, view, s.AnswerWatchers),
		s.route(endSession, feature.Rule{Need: access.Operator, Always: true}, s.AnswerEnd),
	}}
}

func (s *Service) route[Q any](e adminport.Endpoint[Q, any], rule feature.Rule, answer func(*feature.Call, Q) (any, error)) feature.Route {
	return s.env.Handle(e, rule, func(c *feature.Call, q Q) (any, error) {
		document, err := answer(c, q)
		return document, feature.Fail(StatusOf(err), err)
	})
}

// StatusOf returns the HTTP status for the error of a request.
func StatusOf(err error) int {
	switch {
	case errors.Is(err, messages.ErrBadArguments):
		return http.StatusBadRequest
	case errors.Is(err, ErrNoSession), errors.Is(err, messages.ErrNoNode):
		return http.StatusNotFound
	case errors.Is(err, messages.ErrNoAuth):
		return http.StatusForbidden
	}
	return http.StatusServiceUnavailable
}

// Watching lists the clients that watch a path.
type Watching struct {
	Watchers []Watcher `json:"watchers"`
	Total    int       `json:"total"` // includes watchers that are omitted from the list
	Missing  []Missing `json:"missing"`
}

// ListRequest has the fields of Query, and those for group=path.
type ListRequest struct {
	By      string `param:"by"`
	Filter  string `param:"filter"`
	Address string `param:"address"`
	User    string `param:"user"`
	State   string `param:"state"`
	Group   string `param:"group"`
	Limit   count  `param:"limit" empty:""`
	Closed  bool   `param:"closed"`
	Path    string `param:"path"`
	Depth   string `param:"depth"`
}

// AnswerList lists clients. With group=path, it returns Subtrees instead, after measuring for one second. With group=events or
// group=incidents, it returns Stories.
func (s *Service) AnswerList(c *feature.Call, q ListRequest) (any, error) {
	switch q.Group {
	case byPath:
		return s.answerSubtrees(c.Context(), q)
	case byEvents, byIncidents:
		return s.answerStories(c.Context(), q)
	}
	query := Query{By: q.By, Filter: q.Filter, Address: q.Address, User: q.User, State: q.State, Group: q.Group, Limit: int(q.Limit)}
	query.Closed = q.Closed
	return s.List(c.Context(), query)
}

// WatchersRequest selects the watchers of a node.
type WatchersRequest struct {
	Path  string `param:"path"`
	Below string `param:"below"` // "true" counts the watches on the node and its descendants instead
}

// AnswerWatchers lists the watchers of a node.
func (s *Service) AnswerWatchers(c *feature.Call, q WatchersRequest) (any, error) {
	ctx := c.Context()
	path := q.Path
	if !messages.ValidPath(path) {
		return nil, misuse("path must be a node path, such as /app/config")
	}
	visible := s.visibleTo(ctx)
	if !visible.Path(path) {
		return nil, s.hiddenError(path)
	}
	if q.Below == "true" {
		return s.Below(ctx, path), nil
	}
	list, total, err := s.watchers(ctx, path)
	missing, err := missingOf(err)
	shown := slices.DeleteFunc(list, func(w Watcher) bool { return !visible.Path(w.Path) }) // a node above the caller's subtree may be hidden
	return Watching{Watchers: shown, Total: total - len(list) + len(shown), Missing: missing}, err
}

// LocksRequest selects the lock queue at Path or, without one, all queues whose paths contain Filter.
type LocksRequest struct {
	Path   string `param:"path"`
	Filter string `param:"filter"`
}

// AnswerLocks returns lock queues.
func (s *Service) AnswerLocks(c *feature.Call, q LocksRequest) (any, error) {
	if q.Path == "" {
		return s.Lines(c.Context(), q.Filter)
	}
	if !messages.ValidPath(q.Path) {
		return nil, misuse("invalid path %q: expected a node path, such as /app/lock", q.Path)
	}
	return s.Line(c.Context(), q.Path, c.Caller.IDs)
}

// SessionRequest names a session.
type SessionRequest struct {
	ID string `param:"id"`
}

func (q SessionRequest) session() (messages.SessionID, error) {
	var id ID
	if err := id.UnmarshalText([]byte(q.ID)); err != nil || id == 0 {
		return 0, misuse("id must be a session id, such as 0x10000a3f2c40001, not %q", q.ID)
	}
	return messages.SessionID(id), nil
}

// PageRequest names a session, and the numbers of its ephemerals and watches to skip.
type PageRequest struct {
	SessionRequest
	Paths   count `param:"paths" empty:""`
	Watches count `param:"watches" empty:""`
}

// AnswerSession describes a session: its client, ephemerals and watches.
func (s *Service) AnswerSession(c *feature.Call, q PageRequest) (any, error) {
	id, err := q.session()
	if err != nil {
		return nil, err
	}
	return s.Session(c.Context(), id, int(q.Paths), int(q.Watches))
}

// AnswerLegacy describes the effects of ending a session.
func (s *Service) AnswerLegacy(c *feature.Call, q SessionRequest) (any, error) {
	id, err := q.session()
	if err != nil {
		return nil, err
	}
	return s.Legacy(c.Context(), id)
}

// AnswerEnd ends a session, and records the request in the audit log.
func (s *Service) AnswerEnd(c *feature.Call, q SessionRequest) (any, error) {
	id, err := q.session()
	if err != nil {
		c.Audit("endSession", true)
		return nil, err
	}
	ended, err := s.End(c.Context(), id)
	c.Audit("endSession\tsession="+id.String(), err != nil)
	return ended, err
}

// count is a parameter that is a non-negative integer.
type count int

// UnmarshalText implements encoding.TextUnmarshaler.
func (c *count) UnmarshalText(text []byte) error {
	n, err := strconv.ParseUint(string(text), 10, 31)
	if err != nil {
		return misuse("must be a non-negative integer")
	}
	*c = count(n)
	return nil
}

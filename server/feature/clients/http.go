package clients

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Answer is a Service method that returns the response document for a request's parameters.
type Answer func(ctx context.Context, parameters url.Values) (any, error)

// StatusOf returns the HTTP status for an error from an Answer.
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

// Handler adapts an Answer to HTTP. The id parameter may be part of the URL path. write sends the response document. done, if not nil,
// is called with the outcome.
func Handler(
	answer Answer, write func(w http.ResponseWriter, status int, document any), done func(r *http.Request, parameters url.Values, err error),
) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		parameters := r.URL.Query()
		if id := r.PathValue("id"); id != "" {
			parameters.Set("id", id)
		}
		document, err := answer(r.Context(), parameters)
		if done != nil {
			done(r, parameters, err)
		}
		if err != nil {
			http.Error(w, err.Error(), StatusOf(err))
			return
		}
		write(w, http.StatusOK, document)
	}
}

// Watching lists the clients that watch a path.
type Watching struct {
	Watchers []Watcher `json:"watchers"`
	Total    int       `json:"total"` // includes watchers that are omitted from the list
	Missing  []Missing `json:"missing"`
}

// AnswerList lists clients. The parameters are the fields of Query. With group=path, it returns Subtrees instead, after measuring for
// one second. The parameters are then path, depth, by and limit. With group=events or group=incidents, it returns Stories.
func (s *Service) AnswerList(ctx context.Context, v url.Values) (any, error) {
	switch v.Get("group") {
	case byPath:
		return s.answerSubtrees(ctx, v)
	case byEvents, byIncidents:
		return s.answerStories(ctx, v)
	}
	q := Query{
		By: v.Get("by"), Filter: v.Get("filter"), Address: v.Get("address"), User: v.Get("user"), State: v.Get("state"), Group: v.Get("group"),
	}
	var err error
	if q.Limit, err = number(v, "limit"); err != nil {
		return nil, err
	}
	return s.List(ctx, q)
}

// AnswerWatchers lists the watchers of the path parameter. With below=true, it counts the watches on the path and its descendants.
func (s *Service) AnswerWatchers(ctx context.Context, v url.Values) (any, error) {
	path := v.Get("path")
	if !messages.ValidPath(path) {
		return nil, misuse("path must be a node path, such as /app/config")
	}
	visible := s.visibleTo(ctx)
	if !visible.Path(path) {
		return nil, s.hiddenError(path)
	}
	if v.Get("below") == "true" {
		return s.Below(ctx, path), nil
	}
	list, total, err := s.watchers(ctx, path)
	missing, err := missingOf(err)
	shown := slices.DeleteFunc(list, func(w Watcher) bool { return !visible.Path(w.Path) }) // a node above the caller's subtree may be hidden
	return Watching{Watchers: shown, Total: total - len(list) + len(shown), Missing: missing}, err
}

// AnswerSession describes the session in the id parameter: its client, ephemerals and watches. The parameters "paths" and "watches" are
// the numbers of ephemerals and watches to skip.
func (s *Service) AnswerSession(ctx context.Context, v url.Values) (any, error) {
	id, err := sessionOf(v)
	if err != nil {
		return nil, err
	}
	paths, err := number(v, "paths")
	if err != nil {
		return nil, err
	}
	watches, err := number(v, "watches")
	if err != nil {
		return nil, err
	}
	return s.Session(ctx, id, paths, watches)
}

// AnswerLocks returns the lock queue of the path parameter. Without a path, it lists all queues whose paths contain the filter
// parameter.
func (s *Service) AnswerLocks(ctx context.Context, v url.Values) (any, error) {
	path := v.Get("path")
	if path == "" {
		return s.Lines(ctx, v.Get("filter"))
	}
	if !messages.ValidPath(path) {
		return nil, misuse("invalid path %q: expected a node path, such as /app/lock", path)
	}
	return s.Line(ctx, path, access.CallerOf(ctx).IDs)
}

// AnswerLegacy describes the effects of ending the session in the id parameter.
func (s *Service) AnswerLegacy(ctx context.Context, v url.Values) (any, error) {
	id, err := sessionOf(v)
	if err != nil {
		return nil, err
	}
	return s.Legacy(ctx, id)
}

// AnswerEnd ends the session in the id parameter.
func (s *Service) AnswerEnd(ctx context.Context, v url.Values) (any, error) {
	id, err := sessionOf(v)
	if err != nil {
		return nil, err
	}
	return s.End(ctx, id)
}

// AuditEnd returns the operation to record in the audit log for an AnswerEnd request.
func AuditEnd(v url.Values) string {
	id, err := sessionOf(v)
	if err != nil {
		return "endSession"
	}
	return "endSession\tsession=" + id.String()
}

func sessionOf(v url.Values) (messages.SessionID, error) {
	var id ID
	if err := id.UnmarshalText([]byte(v.Get("id"))); err != nil || id == 0 {
		return 0, misuse("id must be a session id, such as 0x10000a3f2c40001, not %q", v.Get("id"))
	}
	return messages.SessionID(id), nil
}

// number parses a non-negative integer parameter. It returns 0 if the parameter is absent.
func number(v url.Values, name string) (int, error) {
	text := v.Get(name)
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, misuse("%s must be a non-negative integer, not %q", name, text)
	}
	return int(n), nil
}

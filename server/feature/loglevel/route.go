package loglevel

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	callRaise   = "log-level"
	callTimeout = 2 * time.Second
	maxDuration = 24 * time.Hour
)

// request is the argument of callRaise.
type request struct {
	Level  string              `json:"level"`
	For    time.Duration       `json:"for"`
	Caller string              `json:"caller"`
	Only   []messages.ServerID `json:"only"` // nil selects all members
}

// result is one member's part of the response.
type result struct {
	Member  messages.ServerID `json:"member"`
	Level   string            `json:"level,omitempty"` // that is in effect now
	Problem string            `json:"problem,omitempty"`
}

type service struct{ env *words.Environment }

// Start starts the feature.
func Start(env *words.Environment) (feature.Parts, error) {
	s := service{env}
	members.HandleJSON(env.Members, callRaise, s.raise)
	route := feature.Route{Pattern: "POST /log-level", Need: access.Admin, Parameters: []string{"level", "for", "member"}, Handler: s.serve}
	return feature.Parts{Routes: []feature.Route{route}}, nil
}

func (s service) raise(_ context.Context, q request) (string, error) {
	rt := s.env.Runtime
	level, err := zerolog.ParseLevel(q.Level)
	switch {
	case err != nil:
		return "", err
	case q.Only != nil && !slices.Contains(q.Only, s.env.Members.Self()):
		return "", nil
	case rt.LogLevel == nil:
		return "", errors.New("the program that embeds this server controls its log")
	}
	level = rt.LogLevel.Raise(level, q.For)
	rt.Log.Warn().Str("component", "log").Stringer("new_level", level).Stringer("for", q.For).Str("client", q.Caller).
		Msg("an admin has changed the log level temporarily")
	return level.String(), nil
}

func (s service) parse(r *http.Request) (q request, err error) {
	v := r.URL.Query()
	q = request{Level: v.Get("level"), Caller: access.CallerOf(r.Context()).Address}
	if !slices.Contains([]string{"trace", "debug", "info", "warn", "error"}, q.Level) {
		return q, fmt.Errorf("invalid log level %q: use trace, debug, info, warn or error", q.Level)
	}
	if q.For, err = notation.Duration(v.Get("for")); err != nil || q.For <= 0 || q.For > maxDuration {
		return q, fmt.Errorf("invalid duration %q: use a time such as 10m, of at most 24h", v.Get("for"))
	}
	if v.Has("member") {
		id, err := strconv.ParseUint(v.Get("member"), 10, 8)
		if q.Only = []messages.ServerID{messages.ServerID(id)}; err != nil || !slices.Contains(s.env.Members.IDs(), q.Only[0]) {
			return q, fmt.Errorf("invalid member %q: this ensemble has no server with that id", v.Get("member"))
		}
	}
	return q, nil
}

func (s service) serve(w http.ResponseWriter, r *http.Request) {
	q, err := s.parse(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), callTimeout)
	defer cancel()
	results, failed := []result{}, false
	for _, a := range members.AskAll[string](ctx, s.env.Members, callRaise, q) {
		switch {
		case q.Only != nil && a.ID != q.Only[0]:
		case a.Err != nil:
			results, failed = append(results, result{Member: a.ID, Problem: members.Problem(a.Err, callTimeout)}), true
		default:
			results = append(results, result{Member: a.ID, Level: a.Value})
		}
	}
	caller := access.CallerOf(r.Context())
	s.env.Audit.Operator(caller.IDs, caller.Address, "logLevel", failed)
	feature.WriteJSON(&s.env.Runtime.Log, w, http.StatusOK, map[string][]result{"members": results})
}

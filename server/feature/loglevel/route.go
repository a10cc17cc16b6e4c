package loglevel

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const (
	callRaise   = "log-level"
	callTimeout = 2 * time.Second
	maxDuration = 24 * time.Hour
)

// Raise changes the log level of the members for a limited time.
var Raise = adminport.Endpoint[Request, Response]{Pattern: "POST /log-level"}

// Request is the request of Raise.
type Request struct {
	Level  string             `param:"level"`
	For    time.Duration      `param:"for"`
	Member *messages.ServerID `param:"member"` // nil selects all members
}

// Response is the response of Raise.
type Response struct {
	Members []Result `json:"members"`
}

// Result is one member's part of a Response.
type Result struct {
	Member  messages.ServerID `json:"member"`
	Level   string            `json:"level,omitempty"` // that is in effect now
	Problem string            `json:"problem,omitempty"`
}

// order is the argument of callRaise.
type order struct {
	Level  string              `json:"level"`
	For    time.Duration       `json:"for"`
	Caller string              `json:"caller"`
	Only   []messages.ServerID `json:"only"` // nil selects all members
}

type service struct{ env *feature.Env }

// Start starts the feature.
func Start(env *feature.Env) feature.Parts {
	s := service{env}
	members.HandleJSON(env.Members, callRaise, s.execute)
	return feature.Parts{Routes: []feature.Route{env.Handle(Raise, feature.Rule{Need: access.Admin}, s.raise)}}
}

func (s service) execute(_ context.Context, q order) (string, error) {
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

func (s service) raise(c *feature.Call, q Request) (r Response, err error) {
	o := order{Level: q.Level, For: q.For, Caller: c.Caller.Address}
	switch {
	case !slices.Contains([]string{"trace", "debug", "info", "warn", "error"}, q.Level):
		return r, feature.Failf(http.StatusBadRequest, "invalid log level %q: use trace, debug, info, warn or error", q.Level)
	case q.For <= 0 || q.For > maxDuration:
		return r, feature.Failf(http.StatusBadRequest, "invalid duration %q: use a time such as 10m, of at most 24h", q.For)
	case q.Member != nil && !slices.Contains(s.env.Members.IDs(), *q.Member):
		return r, feature.Failf(http.StatusBadRequest, `invalid member "%d": this ensemble has no server with that id`, *q.Member)
	case q.Member != nil:
		o.Only = []messages.ServerID{*q.Member}
	}
	ctx, cancel := context.WithTimeout(c.Context(), callTimeout)
	defer cancel()
	for _, a := range members.AskAll[string](ctx, s.env.Members, callRaise, o) {
		switch {
		case q.Member != nil && a.ID != *q.Member:
		case a.Err != nil:
			r.Members = append(r.Members, Result{Member: a.ID, Problem: members.Problem(a.Err, callTimeout)})
		default:
			r.Members = append(r.Members, Result{Member: a.ID, Level: a.Value})
		}
	}
	c.Audit("logLevel", r.Failed())
	return r, nil
}

// Failed reports whether a member was not changed.
func (r Response) Failed() bool {
	return slices.ContainsFunc(r.Members, func(m Result) bool { return m.Problem != "" })
}

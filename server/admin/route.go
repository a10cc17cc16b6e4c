package admin

import (
	"errors"
	"net/http"
	"strings"

	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// ruleOf returns the rule that applies to a request.
func ruleOf(r *feature.Route, q *http.Request) access.Rule {
	if r.RuleFor != nil {
		return r.RuleFor(q)
	}
	rule := access.Rule{Need: r.Need, Exempt: access.Everyone, Data: r.Data, Summary: r.Summary}
	switch {
	case r.Always:
		rule.Exempt = access.OwnerOfOpenRoot
	case r.Need > access.Viewer:
		rule.Exempt = access.Owner
	}
	return rule
}

// strict reports whether the route rejects query parameters that it does not list.
func strict(r *feature.Route) bool {
	return r.Parameters != nil || strings.HasPrefix(r.Pattern, http.MethodPost)
}

// handler serves the given routes.
func (a *Server) handler(routes []feature.Route) http.Handler {
	mux := http.NewServeMux()
	for _, r := range routes {
		mux.Handle(r.Pattern, a.guarded(&r))
		if path, posts := strings.CutPrefix(r.Pattern, "POST "); posts {
			// A proxy consumes an upload before the server can demand a login, so commands first send OPTIONS, which has the same rule.
			check := r
			check.Pattern = "OPTIONS " + path
			check.Handler = func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }
			mux.Handle(check.Pattern, a.guarded(&check))
		}
	}
	return forbidTrace(mux)
}

// guarded wraps a route's handler with its access checks.
func (a *Server) guarded(r *feature.Route) http.Handler {
	h := http.Handler(r.Handler)
	if strict(r) {
		h = a.onlyParameters(r.Parameters, h)
	}
	if r.SameOrigin {
		h = sameOriginOnly(h)
	}
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("X-Accel-Buffering", "no") // otherwise nginx holds back a stream until its buffer is full
		q, rejection := a.authorizer.Authorize(q, ruleOf(r, q))
		switch {
		case rejection == nil:
			if access.AtClientPort(q) && access.CallerOf(q.Context()).Role >= access.Viewer {
				a.operators.keep(q)
			}
			h.ServeHTTP(w, q)
		case r.Reject != nil:
			r.Reject(w, q, rejection)
		default:
			rejection.ServeHTTP(w, q)
		}
	})
}

// ifEnabled returns h or, if the setting with the given key disables it, a handler that reports this with the status of a disabled command.
func ifEnabled(enabled bool, key string, h http.HandlerFunc) http.HandlerFunc {
	if enabled {
		return h
	}
	return func(w http.ResponseWriter, r *http.Request) {
		http.Error(w, r.URL.Path+" is disabled by "+key+"=false: remove that setting and restart the server", http.StatusServiceUnavailable)
	}
}

var errNotServing = errcode.NoLeader.Mark(errors.New("this server is not currently serving"))

// failText sends an error as plain text.
func failText(w http.ResponseWriter, status int, err error) {
	errcode.Of(err).SetHeader(w)
	http.Error(w, err.Error(), status)
}

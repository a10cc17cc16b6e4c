package admin

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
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
	return r.Strict || strings.HasPrefix(r.Pattern, http.MethodPost)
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
		h = onlyParameters(r.Parameters, h)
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

// onlyParameters rejects requests with an unknown query parameter. Otherwise a request with a misspelled "dry_run" parameter would
// change data, and a request with a misspelled "member" parameter would act on the wrong server.
func onlyParameters(known []string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, err := url.ParseQuery(r.URL.RawQuery)
		for key := range query {
			if !slices.Contains(known, key) {
				allowed := "it takes no parameters"
				if len(known) > 0 {
					allowed = "allowed: " + strings.Join(known, ", ")
				}
				err = errcode.UnknownParameter.Mark(fmt.Errorf("%s has no parameter %q; %s", r.URL.Path, key, allowed))
			}
		}
		if err != nil {
			feature.WriteError(w, feature.Failf(http.StatusBadRequest, "request rejected: %w", err), true)
			return
		}
		next.ServeHTTP(w, r)
	})
}

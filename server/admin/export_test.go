package admin

import (
	"net/http"
	"net/http/httptest"
	"slices"

	"github.com/troupekeeper/troupe/server/internal/access"
)

// SuperDigest is the digest of the superuser, whose login is super:secret.
const SuperDigest = "super:" + superHash

// Handler returns the handler of the admin port.
func (a *Server) Handler() http.Handler { return a.served }

// AccessOptions returns the options of the server's authorizer.
func (a *Server) AccessOptions() access.Options { return a.accessOptions() }

// WithoutHandlers returns the patterns of all routes, and a function that reports whether a request would reach its handler.
func (a *Server) WithoutHandlers() (patterns map[string]bool, admitted func(access.Options, *http.Request) bool) {
	patterns = map[string]bool{}
	routes := slices.Clone(a.routes())
	passed := false
	for i := range routes {
		routes[i].Handler = func(http.ResponseWriter, *http.Request) { passed = true }
		patterns[routes[i].Pattern] = true
	}
	h := a.handler(routes)
	return patterns, func(o access.Options, r *http.Request) bool {
		passed = false
		a.authorizer = access.New(o) // resets the count of failed logins
		h.ServeHTTP(httptest.NewRecorder(), r)
		return passed
	}
}

// MetricsAddress returns the address of the first metrics port.
func (a *Server) MetricsAddress() string { return a.ports[1].listener.Addr().String() }

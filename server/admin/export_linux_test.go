package admin

import (
	"net/http"
	"net/http/httptest"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// ServedRoute describes a route or an admin command.
type ServedRoute struct {
	Need       access.Role
	Strict     bool // parameters other than the following are rejected
	Parameters []string
	Command    *words.Info
}

// ServedRoutes returns the routes and commands by method and path.
func (a *Server) ServedRoutes() map[string]ServedRoute {
	all, request := map[string]ServedRoute{}, httptest.NewRequest(http.MethodGet, "/", http.NoBody)
	for _, r := range a.routes() {
		if r.Pattern == "/" || strings.HasPrefix(r.Pattern, "/commands/") { // the handler of unknown paths, and the commands
			continue
		}
		name := strings.TrimSuffix(r.Pattern, "{$}")
		if name[0] == '/' { // these handlers check the method themselves
			name = "GET " + name
		}
		all[name] = ServedRoute{Need: ruleOf(&r, request).Need, Strict: strict(&r), Parameters: r.Parameters}
	}
	for _, c := range words.List() {
		method := http.MethodGet
		if c.Post {
			method = http.MethodPost
		}
		request.SetPathValue("name", c.Names[0])
		all[method+" /commands/"+c.Names[0]] = ServedRoute{Need: commandRule(request).Need, Command: &c}
	}
	return all
}

// Registries returns the metrics for a caller that may list the root, and for one that may not.
func (a *Server) Registries() (complete *prometheus.Registry, restricted prometheus.Gatherer) {
	r := a.registry()
	a.metricsRoute(r) // registers the handler's own metric
	return r, withoutNamespaces{r, func(string) bool { return false }}
}

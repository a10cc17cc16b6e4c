package admin

import (
	"net/http"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// routes returns the admin server's own routes and those of the features, each with the role that it requires. The manual's text for
// each route is in testdata/routes.yaml.
func (a *Server) routes() []feature.Route {
	commands := newHTTPCommands(a.env)
	own := []feature.Route{
		{Pattern: "GET /members", Need: access.Viewer, Summary: true, Handler: a.membersRoute},
		{Pattern: "/", Need: access.Viewer, Handler: notFound},
		{Pattern: commands.base, Need: access.Viewer, Handler: commands.list},
		{Pattern: commands.base + "/{$}", Need: access.Viewer, Handler: commands.list},
		{Pattern: commands.base + "/{name}", RuleFor: commandRule, Reject: commands.reject, Handler: commands.command},
		{Pattern: "/healthz", Need: access.Nobody, Handler: commands.health},
	}
	if a.env.Config.Console.Enabled {
		own = append(own, feature.Route{Pattern: access.LoginPattern, Need: access.Viewer, SameOrigin: true, Handler: a.authorizer.LogIn},
			feature.Route{Pattern: "POST /console/api/logout", Need: access.Nobody, SameOrigin: true, Handler: a.authorizer.LogOut})
	}
	if a.env.Config.Admin.Metrics {
		own = append(own, feature.Route{Pattern: "/metrics", Need: access.Viewer, Handler: a.metricsRoute(a.registry()).ServeHTTP})
	}
	return append(own, a.features.Routes()...)
}

// commandRule returns the rule for the command that a request names. As in ZooKeeper, anyone who can reach an open admin port may reset
// statistics and set the trace mask.
func commandRule(r *http.Request) access.Rule {
	about, known := words.Find(r.PathValue("name"))
	rule := access.Rule{Need: access.Viewer, Exempt: access.Everyone}
	switch {
	case about.Probe:
		rule.Need = access.Nobody
	case about.Guarded:
		rule = access.Rule{Need: access.Admin, Exempt: access.OwnerWithAnyUser, Data: true}
	case about.Post:
		rule = access.Rule{Need: access.Operator, Exempt: access.Owner}
	case about.Changes:
		rule.Need = access.Operator
	}
	if known {
		rule.Name = about.Names[0]
	}
	return rule
}

// Members is the response to /members. It identifies this server and lists the members of its ensemble.
type Members struct {
	Self    messages.ServerID `json:"self"` // 0 if standalone
	Clients []string          `json:"clients"`
	Members []Member          `json:"members"`
}

// Member is one entry of Members.
type Member struct {
	ID     messages.ServerID `json:"id"`
	Role   string            `json:"role"`   // participant or observer
	Client string            `json:"client"` // host:port from its server line; empty if the line has none
}

func (a *Server) membersRoute(w http.ResponseWriter, _ *http.Request) {
	m := Members{Self: a.env.Members.Self(), Clients: []string{a.env.ClientAddress()}, Members: []Member{}}
	if a.env.SecureAddress() != "" {
		m.Clients = append(m.Clients, a.env.SecureAddress())
	}
	if s, ok := a.env.Ensemble(); ok {
		for _, one := range s.Members.Members {
			m.Members = append(m.Members, Member{ID: one.ID, Role: one.Role.String(), Client: one.AnyClient()})
		}
	}
	feature.WriteJSON(w, http.StatusOK, m)
}

// notFound answers an unknown path. It reveals a proxy that the response would not show, so that a command keeps a mistyped prefix.
func notFound(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != "" {
		w.Header().Set("Via", "1.1 proxy")
	}
	http.NotFound(w, r)
}

package admin

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// routes returns the admin server's own routes and those of the features, each with the role that it requires. The manual's text for
// each route is in testdata/routes.yaml.
func (a *Server) routes() []feature.Route {
	return slices.Concat([]feature.Route{
		{Pattern: "GET /members", Need: access.Viewer, Summary: true, Handler: a.membersRoute},
		{Pattern: "GET /status", Need: access.Viewer, Summary: true, Handler: a.statusRoute},
		{Pattern: "GET /actors", Need: access.Viewer, Handler: a.actorsRoute},
		{Pattern: "GET /status/bundle", Need: access.Operator, SameOrigin: true, Handler: a.bundleRoute},
		{Pattern: "POST /leave", Need: access.Operator, SameOrigin: true, Handler: a.leaveRoute, Parameters: []string{"member"}},
		{Pattern: "GET /backups", Need: access.Admin, SameOrigin: true, Handler: a.backupListRoute},
		{Pattern: "GET /restore", Need: access.Viewer, Handler: a.restoredRoute},
		{Pattern: "GET /recovery", Need: access.Viewer, Handler: a.env.Recovery.Look(a.writeJSON)},
		{Pattern: "POST /recovery", Need: access.Admin, SameOrigin: true, Handler: a.env.Recovery.Act(a.writeJSON, a.auditAs("recover")),
			Parameters: []string{"agreed", "accept_loss"}},
		{Pattern: "/", Need: access.Viewer, Handler: notFound},
	}, a.dataRoutes(), a.commandRoutes(), a.optionalRoutes(), a.probeRoutes(), a.clientRoutes(), feature.RoutesOf(&a.env.Features))
}

// dataRoutes returns the routes that read or replace data regardless of ACLs. History counts as a snapshot, because it reveals the same
// values.
func (a *Server) dataRoutes() []feature.Route {
	c := a.env.Config.Admin
	data := func(pattern string, h http.HandlerFunc, parameters []string) feature.Route {
		return feature.Route{
			Pattern: pattern, Need: access.Admin, Always: true, Data: true, SameOrigin: true, Handler: h, Parameters: parameters,
		}
	}
	reads := func(pattern string, h http.HandlerFunc) feature.Route {
		return data(pattern, ifEnabled(c.SnapshotEnabled, "admin.snapshot.enabled", h), nil)
	}
	replaces := func(pattern string, h http.HandlerFunc, parameters ...string) feature.Route {
		return data(pattern, ifEnabled(c.RestoreEnabled, "admin.restore.enabled", h), parameters)
	}
	return []feature.Route{
		reads("GET /backup", a.backupRoute),
		reads("GET /history", a.historyRoute),
		reads("GET /history/value", a.historyValueRoute),
		replaces("POST /restore", a.restoreRoute, "dry_run", "at_ms", "at_zxid", "name", "progress", "keep_users"),
		replaces("POST /restore/subtree", a.subtreeRoute, "path", "dry_run", "at_ms", "at_zxid", "name"),
		replaces("POST /undelete", a.undeleteRoute, "path", "as", "at", "dry_run"),
	}
}

// commandRoutes returns the routes of the admin commands.
func (a *Server) commandRoutes() []feature.Route {
	base := "/" + strings.Trim(a.env.Config.Admin.CommandURL, "/")
	commands := &httpCommands{env: a.env, base: base, log: a.log, streams: a.streams(), watchLists: a.slots.watchLists}
	return []feature.Route{
		{Pattern: base, Need: access.Viewer, Handler: commands.list},
		{Pattern: base + "/{$}", Need: access.Viewer, Handler: commands.list},
		{Pattern: base + "/{name}", RuleFor: commandRule, Reject: commands.reject, Handler: commands.command},
		{Pattern: "/healthz", Need: access.Nobody, Handler: commands.health},
	}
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

// optionalRoutes returns the routes of the metrics and of the console's login, if they are enabled.
func (a *Server) optionalRoutes() (list []feature.Route) {
	if a.env.Config.Console.Enabled {
		logIn := func(w http.ResponseWriter, r *http.Request) { a.authorizer.LogIn(w, r) }
		logOut := func(w http.ResponseWriter, r *http.Request) { a.authorizer.LogOut(w, r) }
		list = append(list, feature.Route{Pattern: "POST /console/api/login", Need: access.Viewer, SameOrigin: true, Handler: logIn},
			feature.Route{Pattern: "POST /console/api/logout", Need: access.Nobody, SameOrigin: true, Handler: logOut})
	}
	if a.env.Config.Admin.Metrics {
		list = append(list, feature.Route{Pattern: "/metrics", Need: access.Viewer, Handler: a.metricsRoute(a.registry()).ServeHTTP})
	}
	return list
}

// clientRoutes returns the routes that show the ensemble's clients to the shell and to scripts.
func (a *Server) clientRoutes() []feature.Route {
	c := a.env.Clients
	view := func(pattern string, answer clients.Answer) feature.Route {
		return feature.Route{Pattern: pattern, Need: access.Viewer, Handler: clients.Handler(answer, a.writeJSON, nil)}
	}
	end := clients.Handler(c.AnswerEnd, a.writeJSON, func(r *http.Request, parameters url.Values, err error) {
		a.auditAs(clients.AuditEnd(parameters))(r, err != nil)
	})
	return []feature.Route{
		view("GET /sessions", c.AnswerList), view("GET /sessions/{id}", c.AnswerSession), view("GET /sessions/{id}/legacy", c.AnswerLegacy),
		view("GET /locks", c.AnswerLocks), view("GET /watchers", c.AnswerWatchers),
		{Pattern: "POST /sessions/{id}/end", Need: access.Operator, Always: true, SameOrigin: true, Handler: end},
	}
}

// staticRule lets a browser without credentials load the console's files, which contain the login form and no data.
func staticRule(r *http.Request) access.Rule {
	if strings.HasPrefix(r.UserAgent(), "Mozilla/") && r.Header.Get("Authorization") == "" {
		return access.Rule{Need: access.Nobody}
	}
	return access.Rule{Need: access.Viewer, Exempt: access.Everyone}
}

// auditAs returns a function that records the outcome of an operation in the audit log.
func (a *Server) auditAs(operation string) func(r *http.Request, failed bool) {
	return func(r *http.Request, failed bool) {
		caller := access.CallerOf(r.Context())
		a.env.Audit.Operator(caller.IDs, caller.Address, operation, failed)
	}
}

// writeJSON sends a JSON response.
func (a *Server) writeJSON(w http.ResponseWriter, status int, answer any) {
	feature.WriteJSON(&a.log, w, status, answer)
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
	if a.env.SecureAddress != nil && a.env.SecureAddress() != "" {
		m.Clients = append(m.Clients, a.env.SecureAddress())
	}
	if s, ok := a.env.Ensemble(); ok {
		for _, one := range s.Members.Members {
			m.Members = append(m.Members, Member{ID: one.ID, Role: one.Role.String(), Client: one.AnyClient()})
		}
	}
	a.writeJSON(w, http.StatusOK, m)
}

// notFound answers an unknown path. It reveals a proxy that the response would not show, so that a command keeps a mistyped prefix.
func notFound(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != "" {
		w.Header().Set("Via", "1.1 proxy")
	}
	http.NotFound(w, r)
}

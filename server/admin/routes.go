package admin

import (
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/access"
	"github.com/troupekeeper/troupe/server/clients"
	"github.com/troupekeeper/troupe/server/takeover"
)

// route is an endpoint of the admin port other than a command. Its pattern is an http.ServeMux pattern that includes the method.
type route struct {
	pattern string
	need    access.Role
	always  bool // the role is required even if the port is open to everyone
	remote  bool // the role is required of remote callers even if the port is open to everyone
	changes bool // cross-origin requests are rejected
	handler http.HandlerFunc
	// parameters lists the allowed query parameters. A POST with any other parameter is rejected. A GET is checked in the same way only if
	// the list is not nil.
	parameters []string
}

// routes returns all routes.
func (a *Server) routes() []route {
	return slices.Concat([]route{
		{pattern: "POST /restore", need: access.Admin, always: true, changes: true, handler: a.restoreRoute,
			parameters: []string{"dry_run", "at_ms", "at_zxid", "progress"}},
		{pattern: "GET /restore", need: access.Viewer, handler: a.restoredRoute},
		{pattern: "GET /members", need: access.Viewer, handler: a.membersRoute},
		{pattern: "GET /history", need: access.Admin, always: true, changes: true, handler: a.historyRoute},
		{pattern: "GET /history/value", need: access.Admin, always: true, changes: true, handler: a.historyValueRoute},
		{pattern: "POST /undelete", need: access.Admin, always: true, changes: true, handler: a.undeleteRoute,
			parameters: []string{"path", "as", "at", "dry_run"}},
		{pattern: "POST /restore/subtree", need: access.Admin, always: true, changes: true, handler: a.subtreeRoute,
			parameters: []string{"path", "dry_run", "at_ms", "at_zxid"}},
		{pattern: "POST /leave", need: access.Operator, changes: true, handler: a.leaveRoute, parameters: []string{"member"}},
		{pattern: "GET /status", need: access.Viewer, handler: a.statusRoute},
		{pattern: "GET /status/bundle", need: access.Operator, remote: true, changes: true, handler: a.bundleRoute},
		{pattern: "GET /backup", need: access.Admin, always: true, changes: true, handler: a.backupRoute},
		{pattern: "GET /recovery", need: access.Viewer, handler: a.env.Recovery.Look(a.writeJSON)},
		{pattern: "POST /recovery", need: access.Admin, changes: true, handler: a.env.Recovery.Act(a.writeJSON, a.auditAs("recover")),
			parameters: []string{"agreed"}},
		{pattern: "GET /takeover", need: access.Viewer, handler: a.takeover.Look(a.writeJSON)},
		{pattern: "POST /takeover", need: access.Admin, changes: true, handler: a.takeover.Act(a.writeJSON, a.auditAs("takeover")),
			parameters: []string{takeover.ParameterStep, takeover.ParameterZxid}},
	}, a.probeRoutes(), a.clientRoutes(), a.consoleRoutes())
}

// clientRoutes returns the routes that show the ensemble's clients to the shell and to scripts.
func (a *Server) clientRoutes() []route {
	c := a.env.Clients
	view := func(pattern string, answer clients.Answer) route {
		return route{pattern: pattern, need: access.Viewer, handler: clients.Handler(answer, a.writeJSON, nil)}
	}
	end := clients.Handler(c.AnswerEnd, a.writeJSON, func(r *http.Request, parameters url.Values, err error) {
		a.auditAs(clients.AuditEnd(parameters))(r, err != nil)
	})
	return []route{
		view("GET /sessions", c.AnswerList), view("GET /sessions/{id}", c.AnswerSession), view("GET /sessions/{id}/legacy", c.AnswerLegacy),
		view("GET /locks", c.AnswerLocks), view("GET /watchers", c.AnswerWatchers),
		{pattern: "POST /sessions/{id}/end", need: access.Operator, always: true, changes: true, handler: end},
	}
}

// consoleRoutes returns the routes of the web console.
func (a *Server) consoleRoutes() (list []route) {
	if a.console == nil {
		return nil
	}
	machine, _ := os.Hostname() // IP addresses still work without a host name
	for _, r := range a.console.Routes() {
		if !r.Open && !a.env.Config.AdminAccess.Required {
			r.Handler = onlySafeNames(a.env.Config.Admin, machine, r.Handler)
		}
		list = append(list, route{
			pattern: r.Pattern, need: r.Need, always: r.Guarded, changes: !r.Open, handler: r.Handler, parameters: r.Parameters,
		})
	}
	return list
}

// auditAs returns a function that records the outcome of an operation in the audit log.
func (a *Server) auditAs(operation string) func(r *http.Request, failed bool) {
	return func(r *http.Request, failed bool) {
		caller := access.CallerOf(r.Context())
		a.env.Audit.Operator(caller.IDs, caller.Address, operation, failed)
	}
}

func (a *Server) addRoutes(mux *http.ServeMux) {
	for _, r := range a.routes() {
		mux.Handle(r.pattern, a.guarded(&r))
	}
}

// guarded wraps a route's handler with its access checks.
func (a *Server) guarded(r *route) http.Handler {
	h := http.Handler(r.handler)
	if r.parameters != nil || strings.HasPrefix(r.pattern, http.MethodPost) {
		h = a.onlyParameters(r.parameters, h)
	}
	if r.changes {
		h = sameOriginOnly(h)
	}
	switch {
	case r.always:
		return a.authorizer.WrapAlways(r.need, h)
	case r.remote:
		return a.authorizer.WrapRemote(r.need, h)
	}
	return a.authorizer.Wrap(r.need, h)
}

// writeJSON sends a JSON response.
func (a *Server) writeJSON(w http.ResponseWriter, status int, answer any) {
	body, err := json.Marshal(answer)
	if err != nil {
		a.log.Error().Err(err).Msg("failed to encode a response as JSON")
		http.Error(w, "failed to encode the response; see the server log", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(append(body, '\n'))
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
			m.Members = append(m.Members, Member{ID: one.ID, Role: one.Role.String(), Client: one.Client()})
		}
	}
	a.writeJSON(w, http.StatusOK, m)
}

package feature

import (
	"cmp"
	"net/http"

	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// Route is an admin route. The admin server authorizes each request before it calls the handler. Most routes come from Env.Handle.
type Route struct {
	Pattern string // an http.ServeMux pattern
	Rule
	Parameters []string // the query parameters
	Strict     bool     // other query parameters are rejected; implied for a POST
	Handler    http.HandlerFunc

	RuleFor func(*http.Request) access.Rule                             // if set, it replaces Need, Always, Data and Summary
	Reject  func(http.ResponseWriter, *http.Request, *access.Rejection) // if nil, rejections are sent as plain text
}

// Rule specifies who may use a route.
//
// While no login is configured, anyone who can reach the admin port has the viewer role, and the owner needs no role. The owner is root or
// the server's own user on this machine.
type Rule struct {
	Need       access.Role // for a feature, at least access.Viewer
	Public     bool        // a feature's route may require no role, as a probe does
	Always     bool        // the owner needs the role too, unless the ACL of / grants it all permissions
	Data       bool        // see access.Rule.Data
	Summary    bool        // see access.Rule.Summary
	SameOrigin bool        // cross-origin requests are rejected; for a feature, implied unless the pattern's method is GET
	// Audit is the operation under which an endpoint's requests are recorded in the audit log, unless they have the status 400. If the
	// entry depends on the request, use Call.Audit instead.
	Audit string
}

// DataRule is the rule of a route that reads or replaces data regardless of ACLs.
var DataRule = Rule{Need: access.Admin, Always: true, Data: true, SameOrigin: true}

// Handle returns the route of an endpoint that responds with a JSON document. An error has the status that Fail has given it, or else 500.
func (env *Env) Handle[Request, Response any](
	e adminport.Endpoint[Request, Response], rule Rule, handle func(*Call, Request) (Response, error),
) Route {
	return env.HandleRaw(e, rule, func(c *Call, q Request) error {
		response, err := handle(c, q)
		if err == nil {
			WriteJSON(c.Writer, cmp.Or(e.Status, http.StatusOK), response)
		}
		return err
	})
}

// HandleStream is like Handle for a response of JSON lines. After the first call of send, only a line can report an error to the caller.
func (env *Env) HandleStream[Request, Line any](
	e adminport.Endpoint[Request, Line], rule Rule, handle func(c *Call, q Request, send func(...Line) error) error,
) Route {
	return env.HandleRaw(e, rule, func(c *Call, q Request) error { return handle(c, q, c.Send[Line]) })
}

// HandleRaw is like Handle for a function that writes a successful response itself, such as a download.
func (env *Env) HandleRaw[Request, Response any](
	e adminport.Endpoint[Request, Response], rule Rule, handle func(*Call, Request) error,
) Route {
	serve := func(w http.ResponseWriter, r *http.Request) {
		c := env.NewCall(w, r)
		defer c.Finish()
		q, err := e.Parse(r)
		if err != nil {
			WriteError(w, Fail(http.StatusBadRequest, err), e.JSONErrors)
			return
		}
		err = handle(c, q)
		if rule.Audit != "" && StatusOf(err) != http.StatusBadRequest {
			c.Audit(rule.Audit, err != nil)
		}
		if err != nil && !c.Streaming() {
			WriteError(c.Writer, err, e.JSONErrors)
		}
	}
	return Route{Pattern: e.Pattern, Rule: rule, Parameters: e.Parameters(), Strict: e.Strict, Handler: serve}
}

// EnabledBy returns the route or, if the setting with the given key disables it, one that reports this.
func (r Route) EnabledBy(key string, enabled bool) Route {
	if !enabled {
		r.Handler = func(w http.ResponseWriter, q *http.Request) {
			http.Error(w, q.URL.Path+" is disabled by "+key+"=false: remove that setting and restart the server", http.StatusServiceUnavailable)
		}
	}
	return r
}

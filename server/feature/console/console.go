package console

import (
	"context"
	"io/fs"
	"net/http"
	"os"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/clients"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Service handles the console's requests. It is safe for concurrent use.
type Service struct {
	env         *feature.Env
	status      *status.Collector
	clients     *clients.Service
	pages       fs.FS // the manual in Markdown; nil if the binary has none
	dial        Dialer
	sessions    sessions
	overviews   overviews
	streams     chan struct{} // a semaphore that limits the change streams
	tail        *history.Tail // shared by all change streams
	comparisons comparisons
	life        context.Context //nolint:containedctx // canceled when the service closes
	end         context.CancelFunc
}

// Dialer is like feature.Env.Connect, for a session whose watch events are passed to onEvent.
type Dialer func(ctx context.Context, address string, ids []messages.Identity, onEvent func(client.Event)) (*client.Client, error)

// Start starts the console, if it is enabled. When it stops, it closes the sessions of its users and ends all streaming responses.
func Start(env *feature.Env, collector *status.Collector, connected *clients.Service, dial Dialer, manual fs.FS) feature.Parts {
	if !env.Config.Console.Enabled {
		return feature.Parts{}
	}
	s := &Service{
		env: env, status: collector, clients: connected, pages: manual, dial: dial,
		streams: make(chan struct{}, maxStreams), tail: history.NewTail(),
	}
	s.comparisons.slots = make(chan struct{}, maxComparisons)
	s.sessions.connect, s.sessions.awaitLeader = s.connect, s.awaitLeader
	s.life, s.end = context.WithCancel(context.Background())
	routes := s.routes()
	machine, _ := os.Hostname() // IP addresses still work without a host name
	for i := range routes {
		r := &routes[i]
		r.SameOrigin = r.RuleFor == nil // other origins may link to the static files
		if r.SameOrigin && !env.Config.AdminAccess.Required {
			r.Handler = access.OnlySafeNames(env.Config.Admin, machine, r.Handler)
		}
	}
	return feature.Parts{Routes: routes, Stop: s.stop}
}

func (s *Service) stop() {
	s.end()
	s.sessions.close()
}

// staticRule lets a browser load the console's files, which contain the login form and no data. It ignores credentials, which may
// be those of a proxy.
func staticRule(r *http.Request) access.Rule {
	if strings.HasPrefix(r.UserAgent(), "Mozilla/") {
		return access.Rule{Need: access.Nobody}
	}
	return access.Rule{Need: access.Viewer, Exempt: access.Everyone}
}

func (s *Service) routes() []feature.Route {
	c := s.clients
	searches := make(chan struct{}, maxSearches)
	find := func(w http.ResponseWriter, r *http.Request) { s.find(w, r, searches) }
	return []feature.Route{
		{Pattern: "GET /{$}", Need: access.Viewer, RuleFor: staticRule, Handler: page},
		{Pattern: "GET /console/{page}", Need: access.Viewer, RuleFor: staticRule, Handler: page},
		{Pattern: "GET /console/web/{file...}", Need: access.Viewer, RuleFor: staticRule, Handler: file},

		{Pattern: "GET /console/api/me", Need: access.Viewer, Handler: s.answer(s.me)},
		{Pattern: "GET /console/api/children", Need: access.Viewer, Handler: s.answer(s.children)},
		{Pattern: "GET /console/api/nearest", Need: access.Viewer, Handler: s.answer(s.nearest)},
		{Pattern: "GET /console/api/find", Need: access.Viewer, Handler: find},

		{Pattern: "GET /console/api/node", Need: access.Viewer, Handler: s.answer(s.node)},
		{Pattern: "GET /console/api/node/wait", Need: access.Viewer, Handler: s.answer(s.wait)},
		{Pattern: "POST /console/api/node/set", Need: access.Viewer, Handler: s.change(s.setNode)},
		{Pattern: "POST /console/api/node/create", Need: access.Viewer, Handler: s.change(s.createNode)},
		{Pattern: "GET /console/api/node/below", Need: access.Viewer, Handler: s.work(s.below)},
		{Pattern: "POST /console/api/node/delete", Need: access.Viewer, Handler: s.work(s.changing(s.deleteNode))},
		{Pattern: "POST /console/api/node/acl/preview", Need: access.Viewer, Handler: s.work(s.previewACL)},
		{Pattern: "POST /console/api/node/acl", Need: access.Viewer, Handler: s.work(s.changing(s.setACL))},
		{Pattern: "POST /console/api/check", Need: access.Viewer, Handler: withBodyTimeout(s.answer(s.check))},

		{Pattern: "GET /console/api/overview", Need: access.Viewer, Handler: s.answer(s.overview)},
		{Pattern: "GET /console/api/charts", Need: access.Viewer, Handler: s.answer(s.charts)},
		{Pattern: "GET /console/api/changes", Need: access.Viewer, Handler: s.changes},
		{Pattern: "GET /console/api/actors", Need: access.Viewer, Handler: s.answer(s.actors)},

		{Pattern: "GET /console/api/manual", Need: access.Viewer, Handler: s.answer(s.manual)},
		{Pattern: "GET /console/manual/{picture}", Need: access.Viewer, RuleFor: staticRule, Handler: s.picture},
		{Pattern: "GET /console/api/settings", Need: access.Viewer, Handler: s.answer(s.settings)},

		{Pattern: "GET /console/api/clients", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerList))},
		{Pattern: "GET /console/api/watchers", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerWatchers))},
		{Pattern: "GET /console/api/locks", Need: access.Viewer, Handler: s.answer(s.withLabels(ofClients(c.AnswerLocks)))},
		{Pattern: "GET /console/api/session", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerSession))},
		{Pattern: "GET /console/api/session/legacy", Need: access.Viewer, Handler: s.answer(s.withLabels(ofClients(c.AnswerLegacy)))},
		{Pattern: "POST /console/api/session/end", Need: access.Operator, Always: true, Handler: s.change(ofClients(c.AnswerEnd)),
			Parameters: []string{"id"}},

		// Each route of a member's page requires the same role as the admin route that offers the same: the command slow_writes, the
		// support bundle, and /move-leader. For backups, the page calls /backup and /backups directly.
		{Pattern: "GET /console/api/member/access", Need: access.Viewer, Handler: s.answer(s.memberAccess)},
		{Pattern: "GET /console/api/member/writes", Need: access.Viewer, Handler: s.answer(ofMember("slowest writes", s.status.SlowWrites))},
		{Pattern: "GET /console/api/member/warnings", Need: access.Operator, Handler: s.answer(ofMember("warnings", s.status.Warnings))},
		{Pattern: "POST /console/api/member/transfer", Need: access.Operator, Handler: s.change(s.transferLeadership),
			Parameters: []string{"from", "to"}},
	}
}

package console

import (
	"context"
	"net/http"

	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// Service handles the console's requests. It is safe for concurrent use.
type Service struct {
	env         *words.Environment
	status      *status.Collector
	sessions    sessions
	overviews   overviews
	streams     chan struct{} // a semaphore that limits the change streams
	tail        *history.Tail // shared by all change streams
	comparisons comparisons
	life        context.Context //nolint:containedctx // canceled when the service closes
	end         context.CancelFunc
}

// Start creates a server's console service. The caller must Close it.
func Start(env *words.Environment, collector *status.Collector) *Service {
	s := &Service{env: env, status: collector, streams: make(chan struct{}, maxStreams), tail: history.NewTail()}
	s.comparisons.slots = make(chan struct{}, maxComparisons)
	s.sessions.connect, s.sessions.awaitLeader = s.connect, s.awaitLeader
	s.life, s.end = context.WithCancel(context.Background())
	return s
}

// Close closes the sessions of all console users and ends all streaming responses.
func (s *Service) Close() {
	if s != nil {
		s.end()
		s.sessions.close()
	}
}

// Route is one HTTP route of the console. Package admin authorizes each request before it calls the handler.
type Route struct {
	Pattern string      // an http.ServeMux pattern with a method
	Need    access.Role // the role required if the port has access control
	// If Guarded is set, the role is required even if the port has no access control.
	Guarded bool
	Open    bool // the route is a static file, so other origins may link to it
	Handler http.HandlerFunc
	// Parameters lists the query parameters that a POST may have.
	Parameters []string
}

// Routes returns all routes of the console.
func (s *Service) Routes() []Route {
	c := s.env.Clients
	searches := make(chan struct{}, maxSearches)
	find := func(w http.ResponseWriter, r *http.Request) { s.find(w, r, searches) }
	return []Route{
		{Pattern: "GET /{$}", Need: access.Viewer, Open: true, Handler: page},
		{Pattern: "GET /console/{page}", Need: access.Viewer, Open: true, Handler: page},
		{Pattern: "GET /console/web/{file...}", Need: access.Viewer, Open: true, Handler: file},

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
		{Pattern: "GET /console/manual/{picture}", Need: access.Viewer, Open: true, Handler: s.picture},
		{Pattern: "GET /console/api/settings", Need: access.Viewer, Handler: s.answer(s.settings)},

		{Pattern: "GET /console/api/clients", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerList))},
		{Pattern: "GET /console/api/watchers", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerWatchers))},
		{Pattern: "GET /console/api/locks", Need: access.Viewer, Handler: s.answer(s.withLabels(c.AnswerLocks))},
		{Pattern: "GET /console/api/session", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerSession))},
		{Pattern: "GET /console/api/session/legacy", Need: access.Viewer, Handler: s.answer(s.withLabels(c.AnswerLegacy))},
		{Pattern: "POST /console/api/session/end", Need: access.Operator, Guarded: true, Handler: s.change(s.endSession),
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

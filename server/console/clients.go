package console

import (
	"github.com/troupekeeper/troupe/server/admin/access"
	"github.com/troupekeeper/troupe/server/clients"
)

// clientsRoutes returns the routes for sessions, connections, watches and locks.
func (s *Service) clientsRoutes() []Route {
	c := s.env.Clients
	return []Route{
		{Pattern: "GET /console/api/clients", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerList))},
		{Pattern: "GET /console/api/watchers", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerWatchers))},
		{Pattern: "GET /console/api/locks", Need: access.Viewer, Handler: s.answer(s.withLabels(c.AnswerLocks))},
		{Pattern: "GET /console/api/session", Need: access.Viewer, Handler: s.answer(ofClients(c.AnswerSession))},
		{Pattern: "GET /console/api/session/legacy", Need: access.Viewer, Handler: s.answer(s.withLabels(c.AnswerLegacy))},
		{Pattern: "POST /console/api/session/end", Need: access.Operator, Guarded: true, Handler: s.change(s.endSession),
			Parameters: []string{"id"}},
	}
}

// ofClients adapts a handler of package clients.
func ofClients(answer clients.Answer) func(*Request) (any, error) {
	return func(r *Request) (any, error) {
		a, err := answer(r.Context(), r.URL.Query())
		if err != nil {
			return nil, &problem{clients.StatusOf(err), err}
		}
		return a, nil
	}
}

func (s *Service) endSession(r *Request) (any, error) {
	a, err := ofClients(s.env.Clients.AnswerEnd)(r)
	s.env.Audit.Operator(r.Caller.IDs, r.Caller.Address, clients.AuditEnd(r.URL.Query()), err != nil)
	return a, err
}

package console

import (
	"github.com/troupekeeper/troupe/server/feature/clients"
)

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

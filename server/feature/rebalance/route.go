package rebalance

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

const callMember, callStep, callUserStep = "rebalance.member", "rebalance.step", "rebalance.user-step"

var (
	// Survey returns the plan.
	Survey = adminport.Endpoint[Selection, *Plan]{Pattern: "GET /rebalance", Strict: true}
	// Move makes the first moves of the plan.
	Move = adminport.Endpoint[Request, *Plan]{Pattern: "POST /rebalance"}
)

// Request is the request of Move, and the argument of the calls to the leader.
type Request struct {
	Count int `param:"count"` // in a call, 0 only requests the plan
	Selection
}

// Selection selects the clients to move.
type Selection struct {
	Ephemerals bool     `param:"ephemerals" empty:"false"`
	Observers  bool     `param:"observers" empty:"false"`
	Only       []string `param:"only_user"`
	Omit       []string `param:"skip_user"`
}

type service struct {
	env      *feature.Env
	running  context.Context //nolint:containedctx // it bounds a step by the server's lifetime
	moving   sync.Mutex
	returned sync.Map // conn.returns by session
}

// Start starts the feature.
func Start(env *feature.Env) feature.Parts {
	running, stop := context.WithCancel(context.Background())
	s := &service{env: env, running: running}
	members.HandleJSON(env.Members, callMember, s.execute)
	members.HandleJSON(env.Members, callStep, s.step) // members of 0.7 make this call
	members.HandleJSON(env.Members, callUserStep, s.step)
	return feature.Parts{Stop: stop, Routes: []feature.Route{
		env.Handle(Survey, feature.Rule{Need: access.Viewer}, s.survey),
		env.Handle(Move, feature.Rule{Need: access.Operator, Audit: "rebalance"}, s.move),
	}}
}

func (s *service) survey(c *feature.Call, q Selection) (*Plan, error) {
	return s.askLeader(c.Context(), Request{Selection: q})
}

func (s *service) move(c *feature.Call, q Request) (*Plan, error) {
	if q.Count < 1 || q.Count > 1000 {
		return nil, feature.Failf(http.StatusBadRequest, "invalid count %d: must be 1 to 1000", q.Count)
	}
	return s.askLeader(c.Context(), q)
}

func (s *service) askLeader(ctx context.Context, o Request) (p *Plan, err error) {
	ctx, cancel := context.WithTimeout(ctx, maxWait+5*callTimeout)
	defer cancel()
	switch status, member := s.env.Ensemble(); {
	case !member:
		err = errors.New("a standalone server has no other member for its clients")
	case status.State == messages.Looking:
		err = errors.New("this server has no leader")
	default:
		p, err = members.Ask[*Plan](ctx, s.env.Members, status.Leader, callUserStep, o)
	}
	if err != nil {
		return nil, feature.Failf(http.StatusConflict, "cannot rebalance: %s", err.Error())
	}
	return p, nil
}

package rebalance

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const callMember, callStep, callUserStep = "rebalance.member", "rebalance.step", "rebalance.user-step"

// options holds the parameters of the routes.
type options struct {
	Count                 int // 0 only requests the plan
	Ephemerals, Observers bool
	Only, Omit            []string // users
}

type service struct {
	env      *words.Environment
	running  context.Context //nolint:containedctx // it bounds a step by the server's lifetime
	moving   sync.Mutex
	returned sync.Map // conn.returns by session
}

// Start starts the feature.
func Start(env *words.Environment) (feature.Parts, error) {
	running, stop := context.WithCancel(context.Background())
	s := &service{env: env, running: running}
	members.HandleJSON(env.Members, callMember, s.execute)
	members.HandleJSON(env.Members, callStep, s.step) // members of 0.7 make this call
	members.HandleJSON(env.Members, callUserStep, s.step)
	parameters := []string{"count", "ephemerals", "observers", "only_user", "skip_user"}
	return feature.Parts{Stop: stop, Routes: []feature.Route{
		{Pattern: "GET /rebalance", Need: access.Viewer, Parameters: parameters[1:], Handler: s.serve},
		{Pattern: "POST /rebalance", Need: access.Operator, Parameters: parameters, Handler: s.serve},
	}}, nil
}

func (s *service) serve(w http.ResponseWriter, r *http.Request) {
	var invalid [3]error
	v, post := r.URL.Query(), r.Method == http.MethodPost
	o := options{Only: v["only_user"], Omit: v["skip_user"]}
	o.Ephemerals, invalid[0] = strconv.ParseBool(cmp.Or(v.Get("ephemerals"), "false"))
	o.Observers, invalid[1] = strconv.ParseBool(cmp.Or(v.Get("observers"), "false"))
	if post {
		o.Count, invalid[2] = strconv.Atoi(v.Get("count"))
	}
	if errors.Join(invalid[:]...) != nil || (post && o.Count < 1) || o.Count > 1000 {
		http.Error(w, "invalid parameter: count must be 1 to 1000, and the others true or false", http.StatusBadRequest)
		return
	}
	p, err := s.askLeader(r.Context(), o)
	if caller := access.CallerOf(r.Context()); post {
		s.env.Audit.Operator(caller.IDs, caller.Address, "rebalance", err != nil)
	}
	if err != nil {
		http.Error(w, "cannot rebalance: "+err.Error(), http.StatusConflict)
		return
	}
	feature.WriteJSON(&s.env.Runtime.Log, w, http.StatusOK, p)
}

func (s *service) askLeader(ctx context.Context, o options) (*plan, error) {
	status, member := s.env.Ensemble()
	switch {
	case !member:
		return nil, errors.New("a standalone server has no other member for its clients")
	case status.State == messages.Looking:
		return nil, errors.New("this server has no leader")
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait+5*callTimeout)
	defer cancel()
	return members.Ask[*plan](ctx, s.env.Members, status.Leader, callUserStep, o)
}

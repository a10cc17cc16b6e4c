package clients

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// Names of the calls between members.
const (
	callList     = "clients.list"
	callLeft     = "clients.left"
	callWatched  = "clients.watched"
	callWatchers = "clients.watchers"
	callBelow    = "clients.below"
	callSubtrees = "clients.subtrees"
	callSearch   = "clients.search"
	callEvents   = "clients.events"
)

const (
	// callTimeout is how long the members may take to respond. It is short because a user is waiting.
	callTimeout = 2 * time.Second
	// stageTimeout limits the wait for a stage of the member's own pipeline. This time counts toward callTimeout.
	stageTimeout = time.Second
)

// Service reports on the clients of one member and queries the other members. It is safe for concurrent use.
type Service struct {
	env           *feature.Env
	localSessions bool // localSessionsEnabled is in effect
	sampler       sampler
	meter         meter
	journal       journal
}

// New creates a Service and registers its handlers for calls from other members.
func New(env *feature.Env, localSessions bool) *Service {
	s := &Service{env: env, localSessions: localSessions, meter: meter{rt: env.Runtime}}
	members.HandleJSON(env.Members, callList, s.ownList)
	members.HandleJSON(env.Members, callLeft, s.ownLeft)
	members.HandleJSON(env.Members, callWatched, s.ownWatched)
	members.HandleJSON(env.Members, callWatchers, s.ownWatchers)
	members.HandleJSON(env.Members, callBelow, s.ownBelow)
	members.HandleJSON(env.Members, callSubtrees, s.ownSubtrees)
	members.HandleJSON(env.Members, callSearch, s.ownSearch)
	members.HandleJSON(env.Members, callEvents, s.ownEvents)
	return s
}

// visibleTo returns the filter for the caller of a request.
func (s *Service) visibleTo(ctx context.Context) *access.Filter {
	return access.NewFilter(s.env.View(), s.env.Auth, access.CallerOf(ctx))
}

// askAll calls all members. It returns their responses and the members that did not respond.
func askAll[A any](ctx context.Context, s *Service, name string, q any) (answers []members.Answer[A], missing []Missing) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	missing = []Missing{}
	for _, a := range members.AskAll[A](ctx, s.env.Members, name, q) {
		if a.Err != nil {
			missing = append(missing, Missing{Member: a.ID, Problem: members.Problem(a.Err, callTimeout)})
			continue
		}
		answers = append(answers, a)
	}
	return answers, missing
}

// ErrNotServing means that this member currently has no tree and no clients.
var ErrNotServing = fmt.Errorf("the server is not currently serving clients")

// ask sends a request to a stage of this server's pipeline and waits for the reply.
func ask[A any](ctx context.Context, s *Service, to *actor.PID, request any) (answer A, err error) {
	ctx, cancel := context.WithTimeout(ctx, stageTimeout)
	defer cancel()
	deadline, _ := ctx.Deadline()
	got, err := s.env.Runtime.System.Root.RequestFuture(to, request, time.Until(deadline)).Result()
	if err != nil {
		return answer, fmt.Errorf("%s did not reply: %w", to.Id, err)
	}
	answer, ok := got.(A)
	if !ok {
		return answer, fmt.Errorf("unexpected reply from %s: %T", to.Id, got)
	}
	return answer, nil
}

// leader returns the server that expires sessions, or false if there is currently none.
func (s *Service) leader() (messages.ServerID, bool) {
	now, ok := s.env.Ensemble()
	if !ok {
		return s.env.Members.Self(), true
	}
	return now.Leader, now.State != messages.Looking && now.Leader != 0
}

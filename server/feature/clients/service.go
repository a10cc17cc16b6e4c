package clients

import (
	"context"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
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

// Options gives a Service access to its server.
type Options struct {
	Members *members.Calls
	Runtime *engine.Runtime
	View    func() *actors.View           // returns nil while the server is not serving
	Status  func() (cluster.Status, bool) // returns false on a standalone server
	Auth    *auth.Registry
	// LocalSessions is the setting localSessionsEnabled.
	LocalSessions bool
}

// Service reports on the clients of one member and queries the other members. It is safe for concurrent use.
type Service struct {
	o       Options
	sampler sampler
	meter   meter
	journal journal
}

// Start creates a Service and registers its handlers for calls from other members.
func Start(o Options) *Service {
	s := &Service{o: o, meter: meter{rt: o.Runtime}}
	members.HandleJSON(o.Members, callList, s.ownList)
	members.HandleJSON(o.Members, callLeft, s.ownLeft)
	members.HandleJSON(o.Members, callWatched, s.ownWatched)
	members.HandleJSON(o.Members, callWatchers, s.ownWatchers)
	members.HandleJSON(o.Members, callBelow, s.ownBelow)
	members.HandleJSON(o.Members, callSubtrees, s.ownSubtrees)
	members.HandleJSON(o.Members, callSearch, s.ownSearch)
	members.HandleJSON(o.Members, callEvents, s.ownEvents)
	return s
}

// visibleTo returns the filter for the caller of a request.
func (s *Service) visibleTo(ctx context.Context) *access.Filter {
	return access.NewFilter(s.o.View(), s.o.Auth, access.CallerOf(ctx))
}

// askAll calls all members. It returns their responses and the members that did not respond.
func askAll[A any](ctx context.Context, s *Service, name string, q any) (answers []members.Answer[A], missing []Missing) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	missing = []Missing{}
	for _, a := range members.AskAll[A](ctx, s.o.Members, name, q) {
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
	got, err := s.o.Runtime.System.Root.RequestFuture(to, request, time.Until(deadline)).Result()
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
	now, ok := s.o.Status()
	if !ok {
		return s.o.Members.Self(), true
	}
	return now.Leader, now.State != messages.Looking && now.Leader != 0
}

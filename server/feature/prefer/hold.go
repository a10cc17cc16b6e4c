package prefer

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/members"
)

// A hold keeps a server from transferring the leadership to a preferred member. It belongs to the process, so it outlasts a new epoch.
// The messages of a transfer cannot carry it, so the member that has received the operator's request calls the others afterward. There
// is a minute for those calls, because no follower has been in sync for longer than the successor's term.
const (
	// AfterMove is the hold after an operator has chosen the leader.
	AfterMove = 10 * time.Minute
	// AfterPlan is the hold after a request for the plan of a rolling restart, which troupe roll repeats until it has finished.
	AfterPlan = time.Minute

	callHold    = "leader.hold" // takes a time.Duration
	callTimeout = 5 * time.Second
)

// Hold is the hold of one server. It is safe for concurrent use.
type Hold struct {
	clock   engine.Clock
	mu      sync.Mutex
	untilUs int64
}

// NewHold creates a server's Hold and registers its handler for calls from other members.
func NewHold(calls *members.Calls, rt *engine.Runtime) *Hold {
	h := &Hold{clock: rt.Clock}
	members.HandleJSON(calls, callHold, func(_ context.Context, d time.Duration) (struct{}, error) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.untilUs = max(h.untilUs, h.clock.MonoUs()+d.Microseconds())
		return struct{}{}, nil
	})
	return h
}

// Active reports whether the hold is in force.
func (h *Hold) Active() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.clock.MonoUs() < h.untilUs
}

// HoldLeader asks the leader for a hold, and logs a failure. After a move it always does, because a preferred member may appear later, and
// it also asks the other members in the background, because any may lead next. The request for a plan is repeated, so it causes a call only
// while features show that another member is preferred and the leader is not. The calls continue if ctx is canceled, because a transfer has
// already happened.
func HoldLeader(ctx context.Context, env *feature.Env, leader messages.ServerID, d time.Duration) {
	calls := env.Members
	status, _ := env.Ensemble()
	features := status.Features
	preferred := func(e messages.FeatureEntry) bool { return e.Features&messages.FeaturePreferred != 0 }
	leaderPreferred := slices.ContainsFunc(features, func(e messages.FeatureEntry) bool { return e.Server == leader && preferred(e) })
	if leader == 0 || (d == AfterPlan && (leaderPreferred || !slices.ContainsFunc(features, preferred))) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	context.AfterFunc(ctx, cancel) // the calls to the other members may outlast this function
	for _, id := range slices.DeleteFunc(calls.IDs(), func(id messages.ServerID) bool { return id == leader || d == AfterPlan }) {
		go func() { _, _ = members.Ask[struct{}](ctx, calls, id, callHold, d) }()
	}
	if _, err := members.Ask[struct{}](ctx, calls, leader, callHold, d); err != nil {
		env.Runtime.Log.Warn().Err(err).Uint8("leader", uint8(leader)).
			Msg("failed to suspend leader.prefer on the leader; if that key is set, the leadership may move to a preferred member")
	}
}

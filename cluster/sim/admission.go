package sim

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/stage"
)

// admission acts as an extra client listener of a server. It checks that the server publishes its role only after it has told the
// listeners to accept clients. Otherwise a client that sees the role and connects immediately would be rejected.
func (s *server) admission(l *life) *actor.PID {
	return actortest.Hearer(func(msg any) {
		m, ok := msg.(connection.Serve)
		if !ok || m.Options.RejectReason != "" {
			return
		}
		v := l.view.Load()
		if led := v != nil && v.Role == stage.RoleLeader && s.w.plan.leaderRefuses; v != nil && !led {
			s.w.fail("admission", "%s published its role before it notified its listeners", s.name)
		}
	}).At(l.rt.System, "admission")
}

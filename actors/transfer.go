package actors

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
)

// A leadership transfer closes no connections and neither loses nor repeats requests. First, prep is paused until every request that it
// has validated has completed on all servers. Any request still waiting in a commit processor at that point has never been validated,
// so it can safely be resubmitted. Each server keeps the stages that its clients depend on, connects to the new leader, and sends the
// waiting requests to the new leader's prep in arrival order. After a failure of the leader, stage.CatchUp first removes the requests
// that the old leader has executed.

// Leave stops and returns the stages that belong only to the current role. They must have finished their work.
func (p *Pipeline) Leave(ctx actor.Context) []*actor.PID {
	stopped := p.roleOnly
	p.roleOnly = nil
	for _, pid := range stopped {
		delete(p.classes, pid.Id)
		ctx.Stop(pid)
	}
	return stopped
}

// Depose stops the stages at AfterCommit that run only on a leader, because another server may have become the leader. Switch starts them
// again. Other stages keep running, because a stage that is switched off passes the requests that it holds without a check.
func (p *Pipeline) Depose(ctx actor.Context, base stage.Env) {
	for _, s := range base.Options.Stages {
		if pid := p.permanent[customName(s)]; pid != nil && s.StagePlace() == stage.AfterCommit {
			ctx.Send(pid, stage.Relink{Links: p.Links, Role: stage.RoleFollower, Epoch: base.Epoch})
		}
	}
}

// Switch starts the stages that base.Role needs and that are not running after Leave. It then sends the addresses of the new neighbors
// to the stages that kept running. It relinks downstream stages first and the request processor last, so that all stages are ready
// before new requests enter.
func (p *Pipeline) Switch(ctx actor.Context, base stage.Env, generation int) error {
	p.Generation = generation
	if err := p.spawn(ctx, base); err != nil {
		return err
	}
	for _, st := range append(customNames(base.Options.Stages),
		stage.NameSync, stage.NameSnapshotter, stage.NameFinal, stage.NameCommit, stage.NameLocalSessions, stage.NameRequest,
	) {
		if pid := p.permanent[st]; pid != nil {
			ctx.Send(pid, stage.Relink{Links: p.Links, Role: base.Role, Epoch: base.Epoch})
		}
	}
	return nil
}

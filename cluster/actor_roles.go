package cluster

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// roleActors starts the leader or learner actor and the pipeline, and holds their addresses.
type roleActors struct {
	m   *member
	env *zab.Environment

	pid        *actor.PID // the newest leader or learner actor
	generation int        // of that actor
	leaderLink *actor.PID // the newest link to a leader, or nil

	pipeline   *actors.Pipeline // nil if there is none
	pipelineID int              // the generation in which it started
	stages     stage.Env        // its environment in the current role
}

// leaderLinked is sent by a learner, so that the peer can close the link while the learner is blocked on the disk.
type leaderLinked struct{ pid *actor.PID }

func (r *roleActors) startLeader(ctx actor.Context, e peer.StartLeader) {
	if e.InPlace {
		links := r.pipeline.Links
		e.Start.InPlace = &links
		r.stages.Tree.Read(func(t *tree.Tree) { e.Start.Members.Identity.Digest = t.ReplicatedDigest() })
	}
	r.spawn(ctx, "leader", e.Generation, zab.NewLeaderActor(r.env, ctx.Self(), e.Generation, e.Start))
}

func (r *roleActors) startLearner(ctx actor.Context, e peer.StartLearner) {
	if e.InPlace {
		links := r.pipeline.Links
		e.Start.InPlace = &links
	}
	if e.Sums != nil {
		e.Start.ZooKeeper = r.zooKeeper(e)
	}
	m := r.m
	e.Start.Linked = func(pid *actor.PID) { m.post(leaderLinked{pid}) }
	r.spawn(ctx, "learner", e.Generation, zab.NewLearnerActor(r.env, ctx.Self(), e.Generation, e.Observer, e.Start))
}

func (r *roleActors) spawn(ctx actor.Context, kind string, generation int, props *actor.Props) {
	pid, err := ctx.SpawnNamed(props, fmt.Sprintf("%s-%d", kind, generation))
	if err != nil { // only a name that is in use can cause this, and generations are never reused
		panic(fmt.Errorf("start the %s: %w", kind, err))
	}
	r.pid, r.generation = pid, generation
}

// zooKeeper returns the constructor of the actor that represents ZooKeeper's leader to a learner.
func (r *roleActors) zooKeeper(e peer.StartLearner) func(*actor.PID) *actor.Props {
	o, leader := r.m.Follow.ZooKeeper, r.m.Follow.Leader
	if leader == nil {
		leader = zookeeper.NewLeader
	}
	o.Runtime, o.Status, o.Sums = r.m.rt, &r.m.Board.Following, e.Sums
	start := zookeeper.Start{Tree: e.Start.State.Tree, Epoch: e.Start.Accepted}
	return func(owner *actor.PID) *actor.Props { return leader(o, start, owner) }
}

func (r *roleActors) startPipeline(ctx actor.Context, e peer.StartPipeline) (err error) {
	r.setStages(e.Env)
	r.pipelineID = e.Generation
	r.pipeline, err = actors.Spawn(ctx, r.stages, e.Generation)
	return err
}

func (r *roleActors) switchPipeline(ctx actor.Context, e peer.SwitchPipeline) error {
	r.setStages(e.Env)
	return r.pipeline.Switch(ctx, r.stages, e.Generation)
}

// setStages completes the environment that the machine has chosen.
func (r *roleActors) setStages(env stage.Env) {
	m := r.m
	env.Runtime, env.Options, env.Auth, env.Store, env.Links.Commands = m.rt, m.Actors, m.Auth, m.Store, m.Commands
	if env.Role != stage.RoleReadOnly {
		env.Links.Member = r.pid
	}
	if env.Role == stage.RoleLeader {
		env.Links.Leader = r.pid
	}
	r.stages = env
}

// forgetPipeline releases the tree, so that it is not in memory together with the next one.
func (r *roleActors) forgetPipeline() { r.pipeline, r.stages = nil, stage.Env{} }

// view returns the view of the pipeline in a generation, or nil for generation 0.
func (r *roleActors) view(generation int) *actors.View {
	if generation == 0 {
		return nil
	}
	return &actors.View{Links: r.pipeline.Links, Role: r.stages.Role, Tree: r.stages.Tree, Generation: generation}
}

// roleGate implements zab.Gate with events that the machine handles even while it waits for the disk.
type roleGate struct{ m *member }

// SetOutdated implements zab.Gate.
func (g roleGate) SetOutdated(generation int, outdated bool) {
	g.m.post(peer.DataOutdated{Generation: generation, Outdated: outdated})
}

// Suspend implements zab.Gate.
func (g roleGate) Suspend(generation int, lastContactMs int64) {
	g.m.post(peer.LeaderLost{Generation: generation, ContactMs: lastContactMs})
}

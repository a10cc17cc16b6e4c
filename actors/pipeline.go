package actors

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/commit"
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/actors/prep"
	"github.com/troupekeeper/troupe/actors/proposal"
	"github.com/troupekeeper/troupe/actors/request"
	"github.com/troupekeeper/troupe/actors/session"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/upkeep"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// stagesOf lists the stages of each role. Downstream stages come first, which is the order in which they are spawned: a stage that
// sends finds its neighbour there. A write takes this way; package comments tell what each stage does with it.
//
//	STANDALONE  request ─┬─ every request ──────────────────────→ commit → final → connection
//	                     └─ writes → prep → sync ── committed ──→ commit
//
//	LEADER      request ─┬─ every request ──────────────────────→ commit → final → connection
//	                     └─ writes → prep → proposal ─┬→ sync ── ack ──→ leader actor ─┬─ committed → commit
//	                                                  └→ leader actor → followers      └─ committed → learners
//
//	FOLLOWER    request ─┬─ every request ──────────────────────→ commit → final → connection
//	                     └─ writes → leader's prep (by the link)
//	            learner actor ─┬─ proposals → sync ── ack ──→ leader (by the link)
//	                           └─ committed ────────────────→ commit
//
//	OBSERVER    as a follower, but it acknowledges nothing
//	READ-ONLY   request → commit → final → connection, while this member looks for a leader: it has neither prep nor log
//
// A request that prep rejects goes to the commit processor of the server whose client asked, with the zxid of the transaction before it.
// In an ensemble, a quorum first confirms the leader. Final tells prep, the session tracker and the snapshotter what it has applied.
//
// Stages marked Stays are the same on all roles of an ensemble. In a change of leader they go on, with everything that their
// clients wait for, and are told their new neighbours (stage.Relink).
var stagesOf = map[stage.Role][]stage.Spec{
	stage.RoleStandalone: {
		{ID: stage.NameFinal, Class: engine.Ordered, New: final.NewStage},
		{ID: stage.NameCommit, Class: engine.Ordered, New: commit.NewStage},
		{ID: stage.NameSync, Class: engine.Ordered, Pinned: true, Brief: true, New: proposal.NewSync},
		{ID: stage.NamePrep, Class: engine.Ordered, New: prep.NewStage},
		{ID: stage.NameRequest, Class: engine.Ordered, New: request.NewStage},
		{ID: stage.NameSessions, Class: engine.Rebuildable, New: session.NewTracker},
		{ID: stage.NameSnapshotter, Class: engine.Rebuildable, Pinned: true, New: final.NewSnapshotter},
		{ID: stage.NameSweeper, Class: engine.Rebuildable, New: upkeep.NewSweeper},
	},
	stage.RoleLeader: {
		{ID: stage.NameFinal, Class: engine.Ordered, Stays: true, New: final.NewStage},
		{ID: stage.NameCommit, Class: engine.Ordered, Stays: true, New: commit.NewStage},
		{ID: stage.NameSync, Class: engine.Ordered, Stays: true, Pinned: true, Brief: true, New: proposal.NewSync},
		{ID: stage.NameProposal, Class: engine.Ordered, New: proposal.NewStage},
		{ID: stage.NamePrep, Class: engine.Ordered, New: prep.NewStage},
		{ID: stage.NameRequest, Class: engine.Ordered, Stays: true, New: request.NewStage},
		{ID: stage.NameSessions, Class: engine.Rebuildable, New: session.NewTracker},
		{ID: stage.NameLocalSessions, Class: engine.Rebuildable, Stays: true, When: hasLocalSessions, New: session.NewLocalTracker},
		{ID: stage.NameSnapshotter, Class: engine.Rebuildable, Stays: true, Pinned: true, New: final.NewSnapshotter},
		{ID: stage.NameSweeper, Class: engine.Rebuildable, New: upkeep.NewSweeper},
	},
	stage.RoleFollower: learnerStages,
	stage.RoleObserver: learnerStages,
	stage.RoleReadOnly: {
		{ID: stage.NameFinal, Class: engine.Ordered, New: final.NewStage},
		{ID: stage.NameCommit, Class: engine.Ordered, New: commit.NewStage},
		{ID: stage.NameRequest, Class: engine.Ordered, New: request.NewStage},
		{ID: stage.NameLocalSessions, Class: engine.Rebuildable, New: session.NewLocalTracker},
	},
}

var learnerStages = []stage.Spec{
	{ID: stage.NameFinal, Class: engine.Ordered, Stays: true, New: final.NewStage},
	{ID: stage.NameCommit, Class: engine.Ordered, Stays: true, New: commit.NewStage},
	{ID: stage.NameSync, Class: engine.Ordered, Stays: true, Pinned: true, Brief: true, New: proposal.NewSync},
	{ID: stage.NameRequest, Class: engine.Ordered, Stays: true, New: request.NewStage},
	{ID: stage.NameSessions, Class: engine.Rebuildable, New: session.NewLearnerTracker},
	{ID: stage.NameLocalSessions, Class: engine.Rebuildable, Stays: true, When: hasLocalSessions, New: session.NewLocalTracker},
	{ID: stage.NameSnapshotter, Class: engine.Rebuildable, Stays: true, Pinned: true, New: final.NewSnapshotter},
}

func hasLocalSessions(env *stage.Env) bool { return env.Options.LocalSessions }

// Pipeline is one generation of the stages of a role, which are children of the role's actor. The number of the generation
// is in their names, so that no message to an earlier generation can reach them.
type Pipeline struct {
	Generation int
	Links      stage.Links
	reads      *final.DirectReads
	classes    map[string]engine.FailureClass // by name of the child
	permanent  map[string]*actor.PID          // stages that outlive a change of roles, by ID
	roleOnly   []*actor.PID                   // the others
}

// Class returns the failure class of a child; ok is false if the child doesn't belong to this generation.
func (p *Pipeline) Class(child string) (class engine.FailureClass, ok bool) {
	if p != nil {
		class, ok = p.classes[child]
	}
	if !ok {
		class = engine.Ordered
	}
	return class, ok
}

// Spawn starts the stages of base.Role as children of the actor that calls it. base.Links must have what lies outside of the
// pipeline (Commands, Leader, Member and, on a learner, Writes); Spawn fills in the rest.
func Spawn(ctx actor.Context, base stage.Env, generation int) (*Pipeline, error) {
	p := &Pipeline{Generation: generation, classes: map[string]engine.FailureClass{}, permanent: map[string]*actor.PID{}}
	return p, p.spawn(ctx, base)
}

// spawn starts the stages of base.Role that don't run yet.
func (p *Pipeline) spawn(ctx actor.Context, base stage.Env) error {
	p.link(ctx, &base)
	p.Links = base.Links
	spawned := map[string]*actor.PID{}
	for _, stage := range withCustom(stagesOf[base.Role], &base) {
		if p.permanent[stage.ID] != nil || !stage.On(&base) {
			continue
		}
		env := base
		env.Log = base.Runtime.Log.With().Str("component", stage.ID).Logger()
		pid, err := ctx.SpawnNamed(stage.Props(&env), p.name(stage.ID))
		if err != nil {
			return fmt.Errorf("failed to start stage %s: %w", stage.ID, err)
		}
		p.classes[pid.Id], spawned[stage.ID] = stage.Class, pid
		if stage.Stays {
			p.permanent[stage.ID] = pid
		} else {
			p.roleOnly = append(p.roleOnly, pid)
		}
	}
	sendFirstRequests(ctx, &base)
	announceSpawned(ctx, &base, spawned)
	return nil
}

func (p *Pipeline) name(stage string) string { return fmt.Sprintf("%s-%d", stage, p.Generation) }

// link fills in the addresses of the stages, which are known before the stages are spawned.
func (p *Pipeline) link(ctx actor.Context, base *stage.Env) {
	has := map[string]bool{}
	for _, s := range stagesOf[base.Role] {
		has[s.ID] = s.On(base)
	}
	set := func(to **actor.PID, stage string) {
		switch {
		case p.permanent[stage] != nil:
			*to = p.permanent[stage]
		case has[stage]:
			*to = base.System.NewLocalPID(ctx.Self().Id + "/" + p.name(stage))
		}
	}
	l := &base.Links
	set(&l.Request, stage.NameRequest)
	set(&l.Writes, stage.NamePrep)
	set(&l.Proposal, stage.NameProposal)
	set(&l.Sync, stage.NameSync)
	set(&l.Commit, stage.NameCommit)
	set(&l.Final, stage.NameFinal)
	set(&l.Sessions, stage.NameSessions)
	set(&l.LocalSessions, stage.NameLocalSessions)
	if base.Role == stage.RoleReadOnly {
		l.Sessions = l.LocalSessions // all sessions are local
	}
	set(&l.Snapshotter, stage.NameSnapshotter)
	l.LastZxid = base.Tree.LastZxid
	l.LeaderEpoch = base.Epoch
	if p.reads == nil {
		p.reads = final.NewDirectReads(base.Tree, base.Auth, base.Runtime)
	}
	p.reads.Exclude(custom.NeededReads(base.Options.Stages, base.Role))
	l.Reads = p.reads
	p.linkCustom(ctx, base)
}

// View is what code outside of the stages may know of a running pipeline.
type View struct {
	stage.Links
	Role       stage.Role
	Tree       *tree.Shared
	Generation int
}

// LastZxid is the last transaction in the tree; 0 while there is no pipeline.
func (v *View) LastZxid() messages.Zxid {
	if v == nil {
		return 0
	}
	return v.Tree.LastZxid()
}

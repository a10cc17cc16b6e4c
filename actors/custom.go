package actors

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// This file inserts custom stages into the pipeline. Each custom stage has a wrapper, which is an ordinary stage. The wrappers at the
// hook points BeforeRequest, AfterCommit and BeforeReply keep running across a role change, like the built-in stages next to them. If a
// custom stage does not run in the new role, its wrapper passes everything through. The wrappers at BeforePrep and BeforeProposal start
// and stop with prep, as do those of services that run only on the leader. If no custom stages are configured, no wrappers are created.

// customName returns the actor name of a stage's wrapper.
func customName(s stage.Custom) string { return "stage-" + s.StageID() }

func customNames(stages []stage.Custom) []string {
	names := make([]string, len(stages))
	for i := range stages {
		names[i] = customName(stages[i])
	}
	return names
}

// customStages returns the wrappers at one hook point.
func customStages(env *stage.Env, place stage.Place) (list []stage.Spec) {
	for _, s := range env.Options.Stages {
		stays := place == stage.BeforeRequest || place == stage.AfterCommit || place == stage.BeforeReply ||
			place == stage.Service && (s.RunsOn(stage.RoleFollower) || s.RunsOn(stage.RoleObserver))
		// A stage whose roles all lack its hook point gets an idle wrapper on the leader, which reports that mistake.
		misplaced := !s.RunsOn(stage.RoleStandalone) && (env.Role == stage.RoleLeader || env.Role == stage.RoleStandalone)
		if s.StagePlace() == place && (stays || misplaced || s.RunsOn(env.Role)) {
			list = append(list, stage.Spec{ID: customName(s), Class: engine.Ordered, Stays: stays, New: s.Wrapper(len(list))})
		}
	}
	return list
}

// withCustom inserts the wrappers among a role's stages, in spawn order. See announceSpawned for the messages that travel
// against that order.
func withCustom(stages []stage.Spec, env *stage.Env) []stage.Spec {
	if len(env.Options.Stages) == 0 {
		return stages
	}
	var all []stage.Spec
	for _, place := range []stage.Place{stage.BeforeReply, stage.AfterCommit} {
		all = append(all, customStages(env, place)...)
	}
	all = append(all, stages...)
	for _, place := range []stage.Place{stage.BeforeProposal, stage.BeforePrep, stage.BeforeRequest, stage.Service} {
		all = append(all, customStages(env, place)...)
	}
	return all
}

// linkCustom fills in the addresses of the wrappers and routes writes to the first wrapper before prep.
func (p *Pipeline) linkCustom(ctx actor.Context, base *stage.Env) {
	base.Links.Custom = nil
	if len(base.Options.Stages) == 0 {
		return
	}
	pids := func(place stage.Place) (list []*actor.PID) {
		for _, s := range customStages(base, place) {
			pid := p.permanent[s.ID]
			if pid == nil {
				pid = base.System.NewLocalPID(ctx.Self().Id + "/" + p.name(s.ID))
			}
			list = append(list, pid)
		}
		return list
	}
	l := &base.Links
	l.Custom = &stage.CustomLinks{
		BeforeRequest: append(pids(stage.BeforeRequest), l.Request),
		AfterCommit:   pids(stage.AfterCommit),
		BeforeReply:   append(pids(stage.BeforeReply), nil),
	}
	if base.Role == stage.RoleStandalone || base.Role == stage.RoleLeader {
		l.Custom.BeforePrep = append(pids(stage.BeforePrep), l.Writes)
		l.Custom.BeforeProposal = append(pids(stage.BeforeProposal), l.Writes)
		l.Writes = l.Custom.BeforePrep[0]
	}
}

// announceSpawned lets prep and the newly spawned wrappers start their work. spawned holds the new actors by stage ID.
func announceSpawned(ctx actor.Context, env *stage.Env, spawned map[string]*actor.PID) {
	if c := env.Custom; c != nil && len(c.BeforeProposal) > 1 {
		ctx.Send(c.BeforeProposal[len(c.BeforeProposal)-1], stage.Spawned{})
	}
	for _, name := range customNames(env.Options.Stages) {
		if pid := spawned[name]; pid != nil {
			ctx.Send(pid, stage.Spawned{})
		}
	}
}

// sendFirstRequests passes the writes that custom stages need at the start of a leadership directly to prep. The caller has not yet
// connected any client or learner to this prep, so these writes precede all others.
func sendFirstRequests(ctx actor.Context, env *stage.Env) {
	for _, s := range env.Options.Stages {
		if requests := s.FirstRequests(env); len(requests) > 0 {
			ctx.Send(env.Custom.BeforePrep[len(env.Custom.BeforePrep)-1], &messages.Requests{Items: requests})
		}
	}
}

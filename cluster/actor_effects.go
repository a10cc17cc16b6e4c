package cluster

import (
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/connection"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
)

// perform performs one effect. Package peer documents them.
func (a *peerActor) perform(ctx actor.Context, effect peer.Effect) {
	m := a.m
	switch e := effect.(type) {
	case peer.Send:
		a.send(ctx, e.To, a.complete(e.Message))
	case peer.After:
		m.postAfter(e.Delay, e.Event)
	case peer.Answer:
		e.To(e.Err)
	case peer.Disk:
		a.startJob(ctx, e)

	case peer.StartElection:
		a.done(a.startElection(ctx))
	case peer.StartLeader:
		a.roles.startLeader(ctx, e)
		a.ports.admitLearners(ctx, a.roles.pid)
	case peer.StartLearner:
		a.roles.startLearner(ctx, e)
	case peer.RefuseLearners:
		a.ports.admitLearners(ctx, nil)
	case peer.StopRoleActor:
		ctx.Stop(a.roles.pid)
	case peer.StartPipeline:
		a.done(a.roles.startPipeline(ctx, e))
	case peer.SwitchPipeline:
		a.done(a.roles.switchPipeline(ctx, e))
	case peer.DeposeStages:
		a.roles.pipeline.Depose(ctx, stage.Env{Options: m.Actors, Epoch: e.Epoch})
	case peer.StopChildren:
		a.stopChildren(ctx, e)
	case peer.KeepLog:
		m.Store.KeepLog()
	case peer.PrepareEpochs:
		ctx.Send(a.epochPreparer, epochEstablished(e.After))

	case peer.SetView:
		a.view.Store(a.roles.view(e.Generation))
	case peer.AdmitClients:
		o := m.Actors.Conn
		o.ReadOnly = o.ReadOnly || e.ReadOnly
		a.send(ctx, peer.Listeners, connection.Serve{Links: a.roles.pipeline.Links, Options: o, Auth: m.Auth})
	case peer.RejectClients:
		o := m.Actors.Conn
		o.RejectReason = e.Reason
		links := stage.Links{Commands: m.Commands, LastZxid: func() messages.Zxid { return 0 }}
		for _, l := range m.Listeners {
			if e.ExceptInProcess && l == m.InProcess {
				ctx.Send(l, connection.Serve{Links: a.roles.pipeline.Links, Options: m.Actors.Conn, Auth: m.Auth})
			} else {
				ctx.Send(l, connection.Serve{Links: links, Options: o, Auth: m.Auth})
			}
		}
	case peer.SuspendClients:
		a.send(ctx, peer.Listeners, m.suspension(e.Limits))

	case peer.UpdatePorts:
		a.ports.update(ctx, e)
	case peer.ResolveNames:
		a.names.resolve(e)

	case peer.ShowStatus:
		m.showStatus(e.Status)
	case peer.ShowFollowing:
		m.Board.Following.Store(e.Status)
	case peer.ShowRefusal:
		other := e.Credentials
		m.Board.PutRefusal(Refusal{Server: other.Server, Ensemble: other.Roster.Ensemble, Reason: e.Err.Error(), AtMs: m.rt.Clock.WallMs()})
	case peer.ShowCredentials:
		a.gate.own.Store(&e)
	case peer.Ready:
		if m.Ready != nil {
			m.Ready()
		}
	case peer.Lagging:
		if m.Lagging != nil {
			m.Lagging(a.roles.view(e.Generation))
		}
	case peer.Measure:
		measure(m.rt.Metrics, e)
	case peer.Log:
		m.writeLog(e)
	case peer.Unexpected:
		m.rt.Metrics.Unexpected.Inc()
		m.log.Warn().Str("actor", ctx.Self().Id).Msgf("dropped a message of unexpected type %T", e.Event)
	case peer.Fail:
		if e.Fatal {
			m.rt.Fatal(e.Err)
		} else {
			m.Failed(e.Err)
		}
	default:
		panic(fmt.Sprintf("the peer cannot perform the effect %T", e))
	}
}

// done reports the outcome of an operation that the peer has performed itself.
func (a *peerActor) done(err error) { a.pending = append(a.pending, peer.Done{Err: err}) }

func (a *peerActor) send(ctx actor.Context, to peer.Target, msg any) {
	r := &a.roles
	switch to {
	case peer.Self:
		ctx.Send(ctx.Self(), msg)
	case peer.Election:
		ctx.Send(a.election, msg)
	case peer.RoleActor:
		ctx.Send(r.pid, msg)
	case peer.LeaderLink:
		if r.leaderLink != nil {
			ctx.Send(r.leaderLink, msg)
			r.leaderLink = nil // the only message closes it
		}
	case peer.ZooKeeperLink:
		ctx.Send(r.stages.Links.Leader, msg)
	case peer.Listeners:
		for _, l := range a.m.Listeners {
			ctx.Send(l, msg)
		}
	case peer.RequestStage:
		ctx.Send(r.pipeline.Links.Request, msg)
	case peer.CommitStage:
		ctx.Send(r.pipeline.Links.Commit, msg)
	case peer.SyncStage:
		ctx.Send(r.pipeline.Links.Sync, msg)
	}
}

// complete adds the addresses and callbacks that a message from the machine lacks.
func (a *peerActor) complete(msg any) any {
	self, post, generation := a.m.peer, a.m.post, a.roles.generation
	switch m := msg.(type) {
	case stage.Quiesce:
		m.To = self
		return m
	case stage.QueryTail:
		m.To = self
		return m
	case stage.CatchUp:
		m.To = self
		return m
	case zab.DiskStalled:
		m.ReplyTo = self
		return m
	case stage.Relink:
		m.Links = a.roles.pipeline.Links
		return m
	case zab.PipelineReady:
		m.Links = a.roles.pipeline.Links
		return m
	case zab.Finish:
		m.Failed = func(err error) { post(peer.FinishFailed{Generation: generation, Err: err}) }
		return m
	case zookeeper.TakeOver:
		m.Done = func(err error) { post(peer.TakeOverRejected{Generation: generation, Err: err}) }
		return m
	}
	return msg
}

// suspension returns the message that makes connections wait for a new leader from now on.
func (m *member) suspension(limits peer.HoldLimits) connection.Suspend {
	began := engine.MonoMs(m.rt.Clock)
	waited := func() time.Duration { return time.Duration(engine.MonoMs(m.rt.Clock)-began) * time.Millisecond }
	return connection.Suspend{
		Remaining: func(timeout time.Duration) time.Duration { return limits.Remaining(timeout, waited(), m.reachesQuorum) },
		Handshake: func(timeout, unanswered time.Duration) time.Duration {
			return limits.Handshake(timeout, waited(), unanswered, len(m.Board.Status().Members.Members), m.reachesQuorum)
		},
	}
}

// reachesQuorum reports whether this server and the voters that it has election links to are a quorum.
func (m *member) reachesQuorum() bool {
	rule, err := quorum.RuleOf(m.Board.Status().Members)
	return err == nil && rule.Quorum(func(id messages.ServerID) bool {
		contact, _ := m.Board.Contact(id)
		return contact.Up || id == m.Self.ID
	})
}

// showStatus publishes the status, and the features that the stages may use.
func (m *member) showStatus(s peer.Status) {
	keeper := m.Actors.Keeper
	was := keeper.Ready()
	keeper.SetMembers(s.CommonFeatures&messages.FeatureKeeperEnabled != 0)
	switch ready := keeper.Ready(); {
	case ready && !was:
		m.log.Info().Msg("all members have keeper.compatible=true; ClickHouse Keeper's feature flags are on")
	case !ready && was:
		m.log.Info().Msg("ClickHouse Keeper's feature flags are off until all members are known to have keeper.compatible=true; " +
			"troupe status names the missing members")
	}
	s.ID = m.Self.ID
	s.Alone = m.Alone
	m.Board.PutPeer(s)
}

func measure(metrics *engine.Metrics, e peer.Measure) {
	switch e.Metric {
	case peer.ElectionTime:
		metrics.ElectionTime.Observe(e.Value, 1)
	case peer.UnavailableTime:
		metrics.UnavailableTime.Observe(e.Value, 1)
	case peer.LeaderUnavailableTime:
		metrics.LeaderUnavailableTime.Observe(e.Value, 1)
	case peer.PipelineRebuilds:
		metrics.PipelineRebuilds.Inc()
	case peer.OtherHistory:
		metrics.OtherHistory.Inc()
	case peer.DiskFull:
		metrics.DiskFull.Store(e.Value != 0)
	}
}

var logLevels = [...]zerolog.Level{peer.Info: zerolog.InfoLevel, peer.Warn: zerolog.WarnLevel, peer.Error: zerolog.ErrorLevel}

func (m *member) writeLog(e peer.Log) {
	if e.Level == peer.Warn && m.Stopping != nil && m.Stopping() { // members that stop together lose their leader or their quorum
		e.Level = peer.Info
	}
	var line *zerolog.Event
	if e.Limit == "" {
		line = m.log.WithLevel(logLevels[e.Level])
	} else {
		line = engine.Limited(m.rt).On(&m.log, logLevels[e.Level], e.Limit)
	}
	for i := 0; i < len(e.Fields); i += 2 {
		if value, ok := e.Fields[i+1].(fmt.Stringer); ok {
			line = line.Stringer(e.Fields[i].(string), value)
		} else {
			line = line.Fields(e.Fields[i : i+2])
		}
	}
	line.Msg(e.Message)
}

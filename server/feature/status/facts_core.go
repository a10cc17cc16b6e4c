package status

import (
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/recovery"
)

// CoreFacts returns the facts that decide whether an ensemble accepts writes and which failures it survives. It reads only values that the
// server has published, so it never blocks, and the simulation can call it. A Collector adds the values that it measures over time.
func CoreFacts(env *feature.Env) *Facts {
	f := &Facts{
		State: State(env.State()), Serving: env.View() != nil, Responsive: true, LogFull: env.Runtime.Metrics.DiskFull.Load(),
		Condition: env.Condition(), EnsembleID: idText(env.EnsembleID()),
		Learners: []Learner{}, Refusals: []Refusal{}, SecondLeaders: []recovery.SecondLeader{},
	}
	s, ok := env.Ensemble()
	if !ok {
		return f
	}
	now := env.Runtime.Clock.MonoUs()
	f.ID, f.Phase, f.Leader, f.Epoch = s.ID, s.Phase.String(), s.Leader, s.Epoch
	f.StateSeconds, f.Membership = (now-s.SinceUs)/1e6, s.Members.String()
	f.ExpectedVoters, f.ReconfigDisabled = env.Config.Join.BootstrapExpect, !env.Config.Ensemble.ReconfigEnabled
	f.Founders = s.Founders
	f.MemberList = differingList(s.List, s.Members)
	f.AwaitsBootstrap = s.Founders > 1 || (f.ExpectedVoters > 0 && s.Ensemble == 0 && awaitsFirstLeader(s))
	f.Abstains, f.Lagging = s.Candidacy != nil && s.Candidacy.Abstains, s.Lagging
	f.Recoverable = f.Abstains && s.Candidacy.Last != 0 && (s.Candidacy.Doubt == nil || s.Candidacy.Doubt.Reason.HistoryLoads())
	if s.Candidacy != nil {
		f.history = &recovery.State{ID: s.ID, State: recovery.Looking, Members: f.Membership, Ensemble: s.Ensemble, Mark: s.Recovery}
		f.history.SetCandidacy(s.Candidacy, !f.Abstains || env.Store.MayVote())
	}
	f.LeaseLapsed = s.LeaseLapsed
	f.LeaderPrefer = env.Config.Ensemble.LeaderPrefer
	if s.FalseAlarms > 0 {
		f.FalseAlarms = &FalseAlarms{
			Count: s.FalseAlarms, LastSeconds: (now - s.LastFalseAlarmUs) / 1e6, TimeoutMs: s.LeaderTimeout.Milliseconds(),
		}
	}
	if s.Excluded != nil {
		f.Excluded = &Exclusion{Kind: string(s.Excluded.Kind), Reason: s.Excluded.Reason, Command: s.Excluded.Command}
	}
	for _, r := range env.Refusals() {
		f.Refusals = append(f.Refusals, Refusal{Server: r.Server, EnsembleID: idText(r.Ensemble), Reason: r.Reason})
	}
	for _, n := range env.Board.UnresolvedNames() {
		f.Unresolved = append(f.Unresolved, UnresolvedName{Server: n.Server, Host: n.Host, Cached: len(n.Cached) > 0})
	}
	if !env.Config.Ensemble.ListenOnAllIPs {
		f.Loopback = env.Board.LoopbackProblem()
	}
	if end := s.LastEnd; end != nil && (!f.Serving || f.State == ReadOnly) && !s.LeaseLapsed {
		f.Outage = &Outage{
			Seconds: (now - end.FirstUs) / 1e6, Failures: end.Failures, Leader: end.Leader, Reason: end.Reason, Cause: outageCauses[end.Cause],
			LastSeconds: (now - end.LastUs) / 1e6,
		}
	}
	for _, l := range s.Learners {
		f.Learners = append(f.Learners, Learner{
			ID: l.ID, Connected: true, Synced: l.Synced, Zxid: l.Acked.String(), LagZxids: missing(l.Acked, s.Committed),
			Silent: now-l.HeardUs > silenceLimit(env).Microseconds(), DiskFull: l.DiskFull, Address: l.Address,
			MemberList: differingList(l.List, s.Members),
		})
	}
	return f
}

// awaitsFirstLeader reports whether a server has never had an established leader. A quorum may have elected one that still waits.
func awaitsFirstLeader(s cluster.Status) bool {
	if s.State == messages.Looking {
		return s.Candidacy != nil && s.Candidacy.Current == 0
	}
	return s.Epoch == 0 && s.Following == nil
}

// silenceLimit returns the time after which a learner has missed a heartbeat. The leader sends one every half tick.
func silenceLimit(env *feature.Env) time.Duration {
	return env.Config.Session.Tick/2 + time.Second
}

func idText(id messages.EnsembleID) string {
	if id == 0 {
		return ""
	}
	return id.String()
}

// The values of Outage.Cause.
const (
	causeOtherHistory = "different_data"
	causeQuorumPort   = "quorum_port"
)

var outageCauses = map[zab.EndCause]string{zab.EndedOtherHistory: causeOtherHistory, zab.EndedUnreachable: causeQuorumPort}

package sim

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/recovery"
)

// The services of package server block on calls between members, which a simulation on one goroutine cannot do. The commands here
// therefore collect the same facts from the simulated servers, pass them to the production decision functions, and send the production
// messages.

func (j *joining) commands() *commands {
	return &commands{
		discover: j.discover, starting: j.starting, leave: j.leave, backup: takeBackup,
		recover: decideRecovery, obstacle: recoveryObstacle, advise: readAdvice,
	}
}

func decideRecovery(at *server, reachable []*server) (*persistence.RecoveryOrder, bool) {
	report, order := compareSurvivors(at, reachable)
	return order, report.Missing != ""
}

func recoveryObstacle(at *server, reachable []*server) string {
	report, _ := compareSurvivors(at, reachable)
	return report.Obstacle
}

func compareSurvivors(at *server, reachable []*server) (recovery.Report, *persistence.RecoveryOrder) {
	var states []recovery.State
	for _, s := range reachable {
		now := s.life.board.Status()
		a := recovery.State{ID: s.id, State: recovery.Looking, Leader: now.Leader, Members: now.Members.String()}
		a.Ensemble, a.Mark, a.Asked = s.life.store.EnsembleID(), now.Recovery, s == at
		a.Line = fmt.Sprintf("server.%d=%s", s.id, s.ownLine())
		a.Syncing = now.State != messages.Looking && now.Phase != zab.PhaseBroadcast
		if now.Excluded != nil {
			a.Excluded = now.Excluded.Kind
		}
		switch c := now.Candidacy; {
		case now.State != messages.Looking:
			a.State = "follower"
		case c == nil:
			a.State = recovery.Leaving
		default:
			a.SetCandidacy(c, s.life.store.MayVote())
		}
		states = append(states, a)
	}
	report, order := recovery.Decide(states, at.life.process.WallMs())
	if at.w.operator.commands.acceptsLoss {
		return recovery.DecideAccepting(states, at.life.process.WallMs(), report.Loss)
	}
	return report, order
}

// takeBackup confirms leadership with a quorum, waits until the tree has applied all committed transactions, and takes a snapshot.
func takeBackup(s *server, done func(messages.Zxid, error)) {
	l, view := s.life, s.life.view.Load()
	var whenApplied func(messages.Zxid, error)
	whenApplied = func(committed messages.Zxid, err error) {
		switch {
		case err != nil:
			done(0, err)
		case l.view.Load() != view:
			done(0, errors.New("the role has ended"))
		case view.LastZxid() < committed:
			l.process.After(time.Millisecond, func() { whenApplied(committed, nil) })
		default:
			l.takeSnapshot(view, done)
		}
	}
	l.rt.System.Root.Send(view.Leader, zab.ConfirmLeadership{Done: whenApplied})
}

func (l *life) takeSnapshot(view *actors.View, done func(messages.Zxid, error)) {
	l.rt.System.Root.Send(view.Snapshotter, final.TakeSnapshot{Done: func(taken *final.TakenSnapshot, err error) {
		if err != nil {
			done(0, err)
			return
		}
		done(taken.Summary.Zxid, taken.File.Close())
	}})
}

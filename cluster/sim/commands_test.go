package sim

import (
	"errors"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/final"
	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// The services of package server block on calls between members, which a simulation on one goroutine cannot do. The commands here
// therefore collect the same facts from the simulated servers, pass them to the production decision functions, and send the production
// messages.

func (j *joining) commands() *commands {
	r := &recoveries{stored: map[*life]uint32{}}
	starting := func(s *server, o *cluster.Options) {
		j.starting(s, o)
		r.watch(s)
	}
	return &commands{
		discover: j.discover, starting: starting, leave: j.leave, backup: takeBackup,
		recover: decideRecovery, startRecovery: r.start, advise: readAdvice,
	}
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

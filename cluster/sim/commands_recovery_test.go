package sim

import (
	"context"
	"errors"
	"path"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/feature/recovery/recoverystep"
)

// recoveries performs the steps of the production state machine on simulated servers. Its calls reach every server that responds,
// regardless of partitions.
type recoveries struct {
	stored map[*life]uint32 // the epochs of the stored orders that are being checked
}

// attempt is one machine in one process.
type attempt struct {
	recoverystep.Machine
	*recoveries
	at       *server
	life     *life
	deadline int64                            // in microseconds
	sending  func(*persistence.RecoveryOrder) // called before the first delivery; may be nil
	done     func(error)
}

const attemptTimeout = 10 * time.Second

func (r *recoveries) survey(at *server, reachable []*server) []recovery.State {
	state := func(s *server) recovery.State {
		own := recovery.StateOfRunning(s.id, &recovery.Options{
			Board: s.life.board, Store: s.life.store, Configured: messages.Membership{}.With(s.ownLine()),
			TxnTime: func(messages.Zxid) int64 { return 0 },
		})
		own.Asked, own.Ordered = s == at, r.stored[s.life]
		return own
	}
	states, ignores := []recovery.State{state(at)}, at.w.operator.commands.ignores
	for _, s := range reachable {
		if s != at && (ignores == nil || !ignores(s)) {
			states = append(states, state(s))
		}
	}
	return states
}

func decideRecovery(at *server, reachable []*server) (*persistence.RecoveryOrder, bool) {
	report, order := recovery.Decide(new(recoveries).survey(at, reachable), at.life.process.WallMs())
	return order, report.Missing != ""
}

func (r *recoveries) start(at *server, acceptLoss bool, sending func(*persistence.RecoveryOrder, bool)) (obstacle string) {
	l, states := at.life, r.survey(at, at.w.operator.reachable())
	report, _ := recovery.Decide(states, l.process.WallMs())
	if acceptLoss {
		report, _ = recovery.DecideAccepting(states, l.process.WallMs(), report.Loss)
	}
	if report.Possible {
		l.recovering = true
		r.run(at, recoverystep.Request{Agreed: report.Fingerprint(), AcceptedLoss: report.Loss},
			func(order *persistence.RecoveryOrder) { sending(order, report.Missing != "") }, func(error) { l.recovering = false })
	}
	return report.Obstacle
}

// watch runs the order that a starting server finds on its disk.
func (r *recoveries) watch(s *server) {
	if s.contents(path.Join(troupeDir, persistence.RecoveryFile)) == nil {
		return
	}
	l := s.life
	l.process.After(recovery.WatchInterval, func() {
		order, _ := l.store.StoredRecovery()
		if order == nil || l.board.Status().Looking == 0 {
			r.watch(s)
			return
		}
		r.stored[l] = order.Mark.Epoch
		r.run(s, recoverystep.Request{Order: order, Stored: true}, nil, func(err error) {
			delete(r.stored, l)
			if err != nil {
				s.w.trace.say(s.name, "withdraws its order: %v", l.store.WithdrawRecovery(order))
			}
		})
	})
}

func (r *recoveries) run(at *server, request recoverystep.Request, sending func(*persistence.RecoveryOrder), done func(error)) {
	a := &attempt{Machine: recoverystep.Machine{Request: request}, recoveries: r, at: at, life: at.life, sending: sending, done: done}
	a.Step = "survey"
	a.next()
}

// next schedules the machine's step. A process that has died runs no timers.
func (a *attempt) next() {
	a.at.w.later(0, func() {
		var delay time.Duration
		if before := a.at.w.operator.commands.beforeRecoveryStep; before != nil {
			delay = before(a.at)
		}
		if a.Step == "delayed" {
			delay += recovery.WatchInterval
		}
		a.life.process.After(delay, a.perform)
	})
}

func (a *attempt) perform() {
	o := a.at.w.operator
	switch a.Step {
	case "survey", "delayed":
		_, verdict := recovery.Check(a.Request, a.survey(a.at, o.reachable()), a.life.process.WallMs())
		if o.commands.unfenced {
			verdict.Doubters = nil
		}
		a.deadline = o.clock.us + attemptTimeout.Microseconds()
		a.Checked(verdict)
		a.next()
	case "fence":
		a.call(func(to *server, answer func(error)) {
			to.life.rt.System.Root.Send(to.life.peer, cluster.Fence{Answer: answer})
		})
	case "forward":
		a.call(func(to *server, answer func(error)) {
			a.run(to, recoverystep.Request{Order: a.Order}, a.sending, answer)
		})
	case "execute":
		if a.sending != nil {
			a.sending(a.Order)
			a.sending = nil
		}
		a.call(func(_ *server, answer func(error)) {
			a.life.rt.System.Root.Send(a.life.peer, cluster.Recover{Order: a.Order, Answer: answer})
		})
	case "pause":
		a.call(func(_ *server, answer func(error)) {
			a.life.process.After(50*time.Millisecond, func() { answer(nil) })
		})
	case "done", "failed":
		o.trace.say(a.at.name, "result of the recovery: %v", a.Err)
		a.done(a.Err)
	default:
		o.fail("harness", "unknown step of a recovery: %q", a.Step)
	}
}

// call completes the step with the target's answer, or with a timeout.
func (a *attempt) call(send func(to *server, answer func(error))) {
	o, answered := a.at.w.operator, false
	answer := func(err error) {
		if answered {
			return
		}
		answered = true
		if err != nil && !a.Target.Self { // only the text crosses the network
			err = errors.New(err.Error())
		}
		a.Completed(err)
		a.next()
	}
	i := slices.IndexFunc(o.servers, func(s *server) bool { return s.id == a.Target.ID && s.responds() })
	if i < 0 {
		answer(errors.New("connection refused"))
		return
	}
	a.life.process.After(time.Duration(max(a.deadline-o.clock.us, 0))*time.Microsecond, func() { answer(context.DeadlineExceeded) })
	send(o.servers[i], answer)
}

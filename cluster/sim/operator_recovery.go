package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// recoveryOrder is an order to continue after quorum loss.
type recoveryOrder struct {
	fork    messages.Zxid       // the last transaction of the history that the chosen server has
	mayLose bool                // the operator was warned that acknowledged writes may be lost
	stays   []messages.ServerID // the servers that were members and responded
}

// reachable returns the servers that respond to the operator. Partitions between servers do not affect the operator's connections.
func (o *operator) reachable() []*server {
	return slices.DeleteFunc(slices.Clone(o.servers), func(s *server) bool { return !s.responds() })
}

// responds reports whether the server's process is running and has loaded its state.
func (s *server) responds() bool {
	return s.up() && !s.life.process.paused && !s.life.stopping && s.life.board.Status().ID != 0
}

// tryRecover requests a recovery at a server while a leader responds. It must be refused.
func (o *operator) tryRecover(at *server) bool {
	leader := o.leader()
	if leader == nil || !leader.responds() || leader.life.board.Status().State != messages.Leading ||
		!at.responds() || at.volume.foreign {
		return false
	}
	if order, _ := o.commands.recover(at, o.reachable()); order != nil {
		o.fail(silenceIsNotDeath, "recover at %s orders epoch %d although the leader %s responds", at.name, order.Mark.Epoch, leader.name)
	}
	o.did(at, "recover refused while a leader responds")
	return true
}

// recoverDespiteLeader requests a recovery at a member that has lost contact with the others.
func (o *operator) recoverDespiteLeader() {
	s := o.anyServer()
	timeout := time.Duration(o.plan.syncLimit+2) * o.plan.tick
	o.cutOff(timeout+time.Second, s)
	o.proceedFor(timeout)
	o.tryRecover(s)
}

// recoverMajority switches off a majority of the machines, recovers the ensemble with the rest, and adds the lost machines again with
// empty disks.
//
// The operator meets the manual's preconditions: each member is either reachable or switched off when troupe recover runs, and a
// majority of the lost members is never restarted with its old data.
func (o *operator) recoverMajority() {
	machines := slices.Clone(o.servers)
	o.rand.Shuffle(len(machines), func(i, j int) { machines[i], machines[j] = machines[j], machines[i] })
	n := 1 + o.rand.IntN(len(machines)/2)
	survivors, lost := machines[:n], machines[n:]
	if o.rand.IntN(2) == 0 { // the survivors fall behind first
		o.cutOff(2*time.Second, survivors...)
		o.proceed()
	}
	for _, s := range lost {
		o.switchOff(s)
	}
	before := o.recovered
	o.orderRecovery(true)
	o.proceed()
	o.orderRecovery(false) // a crash may have interrupted the first attempt
	// A server without any node discards its directory and joins as a new member, which is not the case under test here.
	if back := lost[0]; o.recovered != before && o.rand.IntN(2) == 0 && !holdsNoNode(back.disk) {
		o.retired[mountedVolume{back.id, back.volume}] = "was abandoned by a recovery"
		o.did(back, "lost machine returns after a recovery")
		o.switchOn(back)
		o.proceedFor(o.between(500*time.Millisecond, 2*time.Second))
		o.switchOff(back)
	}
	for _, s := range lost {
		if o.recovered != before {
			o.mount(s, emptyMedium(), "disk emptied")
		}
		o.switchOn(s)
	}
	for _, s := range survivors { // members.removeAfter may have removed a survivor before the recovery, which then leaves it out
		if o.recovered != before && !slices.Contains(o.recoveries[o.recovered].stays, s.id) {
			o.mount(s, emptyMedium(), "disk emptied")
		}
	}
}

func holdsNoNode(d *disk.MemFS) bool {
	t, stopped, err := persistence.LoadStopped(d, dataDir, "", func(string) {}, func(persistence.Progress) {})
	return err == nil && stopped.Close() == nil && t.NodeCount() == tree.New().NodeCount()
}

// orderRecovery runs recover until there is a leader with a quorum. The first attempt stops once its order is sent, and may be
// interrupted by a power loss.
func (o *operator) orderRecovery(first bool) {
	o.heal()
	o.waitFor("recover is possible or unnecessary", func() bool {
		reachable := o.reachable()
		if len(reachable) < len(o.servers) {
			return false
		}
		if leader := o.leader(); leader != nil {
			voters := leader.life.board.Status().Members.Voters()
			return 2*len(o.names(func(s *server) bool { return s.serving() && slices.Contains(voters, s.id) })) > len(voters)
		}
		sent := false
		o.runRecover(pick(o.rand, reachable...), true, func(order *persistence.RecoveryOrder) {
			sent = true
			if first && o.rand.IntN(4) == 0 {
				o.chosen(&order.Mark).cutWithin(o.rand.IntN(30))
			}
		})
		return sent && first
	})
}

// runRecover runs troupe recover, and returns the reason for a refusal. It lets time pass until the command has failed, or has called
// sending to announce that the chosen server's peer receives the order.
func (o *operator) runRecover(at *server, acceptLoss bool, sending func(*persistence.RecoveryOrder)) (obstacle string) {
	waiting := func(s *server) bool { return s.up() && s.life.recovering }
	if slices.ContainsFunc(o.servers, waiting) {
		return "the previous command is waiting for its result"
	}
	sent := false
	obstacle = o.commands.startRecovery(at, acceptLoss, func(order *persistence.RecoveryOrder, mayLose bool) {
		sent = true
		sending(order)
		o.noteOrder(order, mayLose)
	})
	for end := o.clock.us + time.Minute.Microseconds(); !sent && waiting(at) && o.step(end); {
	}
	return obstacle
}

// noteOrder checks an order against the survivors' disks, and records it for startTimeline.
func (o *operator) noteOrder(order *persistence.RecoveryOrder, mayLose bool) {
	s := o.chosen(&order.Mark)
	fork, err := o.lastShared(s)
	if err != nil {
		o.fail("harness", "read the log of %s: %v", s.name, err)
		return
	}
	for _, other := range o.servers {
		_, stays := order.Members.Member(other.id)
		if has, err := o.lastSharedOn(other.disk, o.plan.layout()); err == nil && has > fork && stays {
			o.fail("durability", "the recovery keeps %v, but the survivor %s has logged the committed %v", fork, other.name, has)
		}
	}
	var stays []messages.ServerID
	for _, id := range order.Mark.Survivors {
		stays = append(stays, messages.ServerID(id))
	}
	o.recoveries[order.Mark.Epoch] = recoveryOrder{fork: fork, mayLose: mayLose, stays: stays}
	o.trace.say("operator", "orders %s to recover in epoch %d; its history is shared up to %v", s.name, order.Mark.Epoch, fork)
}

// startTimeline is called when a server starts to serve at a zxid. If this is the first server to serve after a recovery, startTimeline
// truncates the history after the last transaction that the chosen survivor also has.
func (o *operator) startTimeline(s *server, last messages.Zxid) {
	var epoch uint32
	for e := range maps.Keys(o.recoveries) {
		if e <= last.Epoch() {
			epoch = max(epoch, e)
		}
	}
	if epoch <= o.recovered {
		return
	}
	r := o.recoveries[epoch]
	o.recovered = epoch
	o.did(s, "ensemble recovered")
	// The survivor may have proposals that the lost majority had discarded, and the recovery commits them.
	o.judgeClients(o.witnessed.Check())
	o.startClientHistory()
	if r.fork == o.history.last() {
		return
	}
	if !r.mayLose && o.told > r.fork {
		o.fail(successIsVerified, "recover reported that no write is missing, but it keeps %v and clients have seen %v", r.fork, o.told)
	}
	o.did(s, "recovery lost writes, as announced")
	o.rewind(r.fork)
}

// rewind forgets everything after a zxid. All clients are replaced, because their expectations come from the abandoned timeline.
func (o *operator) rewind(fork messages.Zxid) {
	o.history.truncate(fork)
	o.told, o.lost = min(o.told, fork), nil
	o.kept = slices.DeleteFunc(o.kept, func(z messages.Zxid) bool { return z > fork })
	o.reported = slices.DeleteFunc(o.reported, func(r removal) bool { return r.version > fork })
	o.forgetAfter(fork)
	for _, s := range o.servers {
		s.applied = min(s.applied, fork)
	}
	o.dismiss()
	for range o.plan.clients {
		o.clients = append(o.clients, o.newClient(nil))
	}
}

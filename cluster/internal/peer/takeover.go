package peer

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/cluster/zookeeper"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A takeover is a leadership transfer from ZooKeeper's leader to a member. Each member durably records where ZooKeeper's history ends, and
// then proceeds as in any transfer (transfer.go).
//
// All members are told which one will lead, and continue in ZooKeeper's epoch + 1. Pending writes have not been executed, because ZooKeeper
// has stopped and every member has its complete history. The new leader therefore executes them exactly once.
//
// A member that was down during the takeover still follows ZooKeeper, and announces in elections that it is an observer without a leader.
// It is then told to join the others. A member that joins the ensemble later learns of the takeover from the others.

// takeOver handles a request to stop following ZooKeeper on a server that serves clients. The actor that talks to ZooKeeper makes the final
// decision, because only that actor knows whether more transactions can arrive. It may wait.
func (f *following) takeOver(e zookeeper.TakeOver) {
	m := f.m
	to, member := m.members.Current().Member(e.To)
	switch {
	case !f.active() || e.To == 0:
		f.joinOthers(e)
	case f.request != nil:
		m.answer(e.Done, errors.New("a takeover is already in progress on this server"))
	case !member || to.Role != messages.Participant:
		m.answer(e.Done, fmt.Errorf("server %d is not a voting member of this ensemble and cannot lead it", e.To))
	default:
		f.request = &e
		m.send(ZooKeeperLink, zookeeper.TakeOver{To: e.To, Zxid: e.Zxid})
	}
}

// answerTakeOver reports the result to the pending takeover request, if there is one.
func (f *following) answerTakeOver(err error) {
	if e := f.request; e != nil {
		f.request = nil
		f.m.answer(e.Done, err)
	}
}

// joinOthers handles a takeover without a transfer. Either this member was down or lagging when the others took over, or all members were
// restarted after ZooKeeper stopped. The member then looks for a leader in its own ensemble, with the data that it has on disk. It may
// wait.
func (f *following) joinOthers(e zookeeper.TakeOver) {
	m, over := f.m, f.mark.State == persistence.FollowingOver
	var followed zookeeper.Status
	if m.in.ZooKeeper != nil {
		followed = *m.in.ZooKeeper
	}
	// Without a leader, ZooKeeper cannot send more transactions.
	leaderless := m.in.ZooKeeper != nil && followed.Phase == zookeeper.PhaseLooking
	switch {
	case over && (e.To == 0 || e.Zxid == f.mark.Zxid):
		m.answer(e.Done, nil)
	case over:
		m.answer(e.Done, fmt.Errorf("this server has already taken over at %v", f.mark.Zxid))
	case !f.active() && e.Inherited:
		f.inherit(e)
	case !f.active():
		m.answer(e.Done, errors.New("this server is not following ZooKeeper"))
	case e.To != 0 && (!leaderless || followed.Zxid != e.Zxid):
		m.answer(e.Done, fmt.Errorf("this server is not serving with ZooKeeper's history up to %v", e.Zxid))
	case e.Zxid != 0 && followed.Zxid > e.Zxid:
		f.refuseLateTakeOver(e, followed.Zxid)
	default:
		f.end(e.Zxid, func(err error) {
			m.answer(e.Done, err)
			if err == nil {
				m.leave(because("this server's ensemble has taken over from ZooKeeper"))
			}
		})
	}
}

// refuseLateTakeOver stops a server that followed a restarted ZooKeeper after the other members had taken over. The two ensembles have
// since assigned the same zxids to different transactions. With ZooKeeper's later zxids, this server could win an election although it
// lacks its own ensemble's transactions. It may wait.
func (f *following) refuseLateTakeOver(e zookeeper.TakeOver, last messages.Zxid) {
	err := fmt.Errorf("the other members took over from ZooKeeper at %v, but this server kept following ZooKeeper up to %v (stop that "+
		"ZooKeeper, or remove followZookeeper)", e.Zxid, last)
	f.recordMismatch(err)
	f.m.then(func() {
		f.m.answer(e.Done, err)
		f.m.leave(because(err.Error()))
	})
}

// inherit records that this server's ensemble took over from ZooKeeper before this server became a member. It may wait.
func (f *following) inherit(e zookeeper.TakeOver) {
	f.end(e.Zxid, func(err error) {
		if err == nil && f.awaited != 0 {
			f.await(0)
			f.m.then(f.publishTakeOver) // await has cleared the status
		}
		f.m.then(func() { f.m.answer(e.Done, err) })
	})
}

// end durably records that ZooKeeper's history ends at zxid, and then calls done. From then on this server looks for a leader in its own
// ensemble. It may wait.
func (f *following) end(zxid messages.Zxid, done func(error)) {
	mark := persistence.Following{State: persistence.FollowingOver, Epoch: f.m.epochs.Current, Zxid: zxid}
	f.m.onDisk(WriteFollowing{mark}, func(outcome Done) {
		if outcome.Err == nil {
			f.mark = mark
			f.publishTakeOver()
		}
		done(outcome.Err)
	})
}

// publishTakeOver publishes that this server's ensemble has taken over ZooKeeper's data.
func (f *following) publishTakeOver() {
	f.show(&zookeeper.Status{Phase: zookeeper.PhaseTakenOver, Epoch: f.mark.Epoch, Zxid: f.mark.Zxid})
}

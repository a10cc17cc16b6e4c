package peer

import (
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// To Zab, a restore is a single transaction that replaces the whole tree. That transaction is the last of the leader's epoch, and behaves
// like any proposal that only the leader has logged. It therefore needs no new message or log record.
//
//  1. The leader writes the backup's tree to a temporary snapshot next to its state, while clients are served.
//  2. The prep stage is paused until everything is committed and answered (zab/leader_restore.go). The leader's stages then stop, while its
//     followers stay connected.
//  3. The leader raises the restored tree's counters (versions and sequence numbers) above their last values in the ensemble, including the
//     values of deleted nodes (tombstones), and rewrites the snapshot. For a large tree, step 1 has already raised the counters with a
//     margin for further writes, and the snapshot is rewritten only if a counter has exceeded that margin. The snapshot is then durably
//     renamed, which is the equivalent of logging the transaction. The old log and the old snapshots are kept.
//  4. The leader ends its role, and all members start an election. The old leader wins because its history is the longest. The new epoch
//     commits that history, and the other members, which cannot catch up from the log, receive the snapshot.
//
// The reasons and consequences are:
//
//   - The restore's zxid is known in advance and higher than any that the leader has assigned, because proposals never reach the last
//     counter values of an epoch. Its epoch is also at least the newest one in the backup, so that no restored node refers to a future
//     zxid.
//   - If the leader dies before a quorum has the snapshot, either state may survive, as with any unacknowledged proposal. If the next
//     quorum includes a server with the restored state, it elects that server. Otherwise the old state continues. There is no third
//     outcome, because the tree comes from one snapshot and the log cannot be replayed across the restore: the next log segment records
//     that it starts after the restore, not after the previous record.
//   - A server with a restore that was never committed is told to truncate it. It removes that snapshot and returns to its old log, which
//     has everything that it acknowledged. This is the only kind of snapshot that may hold uncommitted data. It is recognized by its zxid,
//     and is removed only while no transaction is logged after it.
//   - A member that was down cannot bring the old state back. All of its zxids are below the restore's, so it loses elections and receives
//     the snapshot (zab scenario sync_plan/restore).
//   - Sessions are not restored, because their ephemeral nodes would belong to clients that hold other locks by now. Each client is told
//     that its session has expired. The membership and /zookeeper/config remain those of the running ensemble.
//   - New sessions are refused until no member can still be serving an old session (actors/prep/actor_fence.go). The restored tree stores a
//     delay of max(syncLimit + 2 ticks, longest session timeout), which is cleared when the first session is created. Every leader applies
//     the delay from the start of its own term, even after a restart. By its end, any partitioned member has stopped serving, and its
//     clients' sessions have timed out anyway.
//   - That delay ends early once every member has synchronized with the leader, because a member closes its client connections before it
//     synchronizes. A client that is partitioned from its own server notices only at its read timeout. Until then the raised counters act
//     as a fence: the versions that the client knows are no longer valid.

// restore replaces the state of a running ensemble with a backup. It outlasts the role in which it starts, because its outcome is known
// only when this server has a role again.
type restore struct {
	m *Machine

	request  *actors.ReplaceState // nil unless a restore is in progress
	previous *tree.Tree           // the replaced state; nil until it has been replaced
}

func (r *restore) inProgress() bool { return r.request != nil }

// begin asks the leader to finish its term, so that the state being replaced contains every write acknowledged to clients.
func (r *restore) begin(e actors.ReplaceState) {
	switch m := r.m; {
	case !m.status.leads():
		m.outdated(e)
	case r.inProgress():
		m.answer(func(err error) { e.Done(nil, err) }, errors.New("another restore is in progress"))
	default:
		r.request = &e
		m.send(RoleActor, zab.Finish{})
	}
}

// answer reports the result of the restore in progress, if there is one.
func (r *restore) answer(err error) {
	if !r.inProgress() {
		return
	}
	done, previous := r.request.Done, r.previous
	r.request, r.previous = nil, nil
	r.m.answer(func(err error) { done(previous, err) }, err)
}

// interrupted fails a restore that has not changed anything yet, because this server's role is ending.
func (r *restore) interrupted(reason string) {
	if r.previous == nil {
		r.answer(fmt.Errorf("nothing was restored: %s", reason))
	}
}

// report reports the outcome of a restore once this server has a role again. Under another leader, this server may have reverted to the
// state before the restore. It may wait.
func (r *restore) report() {
	if r.previous == nil {
		return
	}
	r.m.onDisk(FindRestore{r.request.With}, func(outcome Done) {
		switch found := outcome.Result.(Snapshots); {
		case found.Newer:
			// This server has since installed a snapshot from another leader, and cannot tell whether that leader's history includes the
			// restore. The restore's snapshot file may be present or absent in either case.
			r.answer(errors.New("the outcome of the restore is unknown: this server has since copied another leader's data; check the data " +
				"before you restore again"))
		case outcome.Err == nil && !found.Restored:
			r.answer(actors.ErrRestoreLost)
		default:
			r.answer(outcome.Err)
		}
	})
}

// replacing is the state in which the leader has finished its term and its data is being replaced. The learners stay connected until
// this server starts an election with the new data. They then re-elect this server, because its history is the longest. If the learners
// started an election first, they would elect one of themselves.
type replacing struct {
	*Machine
	pipeline *pipeline
	damaged  bool // a stage has failed, so the tree may not match the log
}

const reasonRestoring = "a backup is being restored"

func (s *serving) beginReplacing(e *zab.Finished) {
	s.log(Info, "restoring a backup; all client sessions will expire", "zxid", e.Zxid, "restore", s.restore.request.With.Zxid())
	s.gate.close(reasonRestoring, reasonRestoring)
	s.stopChildren(AllStages, &replacing{Machine: s.Machine, pipeline: s.pipeline})
}

func (s *replacing) handle(event Event) {
	if e, ok := event.(childrenStopped); !ok || e.state != s {
		s.outdated(event)
		return
	}
	s.onDisk(Load{Kept: s.pipeline.reusableTree(s.damaged), Configured: s.members.Kept().Configured}, func(outcome Done) {
		if outcome.Err != nil {
			s.restore.answer(errors.New("nothing was restored: cannot read the state on disk"))
			s.halt(outcome.Err)
			return
		}
		s.loaded(outcome)
	})
	s.then(
		s.install,
		func() {
			s.emit(RefuseLearners{})
			s.look()
		},
		func() { s.emit(StopRoleActor{}) },
	)
}

// install replaces the state, now that no actor uses the old one. It may wait.
func (s *replacing) install() {
	// The delay is syncLimit plus two ticks: one tick for a learner to notice that syncLimit has passed, and one to close its client
	// connections.
	task := Install{With: s.restore.request.With, SessionDelay: s.config.SyncLimit + 2*s.config.Tick}
	s.onDisk(task, func(outcome Done) {
		switch {
		case errors.Is(outcome.Err, persistence.ErrNotReplaced):
			s.restore.answer(outcome.Err)
		case outcome.Err != nil:
			s.giveUp(outcome.Err)
		default:
			s.restore.previous = outcome.Result.(*tree.Tree)
			s.onDisk(ReadEpochs{s.data.Tree.LastZxid()}, s.installed)
		}
	})
}

func (s *replacing) installed(outcome Done) {
	if outcome.Err != nil {
		s.giveUp(outcome.Err)
		return
	}
	s.epochs = outcome.Result.(Epochs)
}

func (s *replacing) giveUp(err error) {
	err = fmt.Errorf("restore a backup: %w; the next start will determine whether the old or the restored state is on disk", err)
	s.restore.answer(err)
	s.halt(err)
}

func (s *replacing) owns(e ChildFailed) bool { return e.Pipeline == s.pipeline.id }

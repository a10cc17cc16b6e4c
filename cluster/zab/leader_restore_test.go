package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A leader whose state is being replaced ends its term once everything is committed, without notifying any learner.
func TestLeaderFinishesWithoutNotifyingLearners(t *testing.T) {
	r := newTerm(t, 3, 0, 0, 0)
	if err := r.l.Finish(r.now); err == nil {
		t.Error("a leader finishes that isn't established")
	}
	r.establish()
	r.propose(1, 1)
	r.l.Flush()
	if err := r.l.Finish(r.now); err != nil {
		t.Fatal(err)
	}
	r.expect("prep: prepOrder")
	r.propose(2, 2)
	r.l.PrepHeld(nil)
	r.ack(2, 2)
	r.expect("2: Propose")
	r.ack(1, 2)
	r.expect("commit: Committed 2", "2: Commit 0x100000002", "peer: Finished")
}

// A learner with a restore that was never committed truncates it, or receives a snapshot that replaces it.
func TestPlanForAnUncommittedRestore(t *testing.T) {
	restored := persistence.RestoreZxid(1, 0)
	b := &BeginSync{Base: messages.MakeZxid(2, 5), Committed: messages.MakeZxid(2, 5)}
	disk := &logModel{records: []messages.Zxid{messages.MakeZxid(1, 3), messages.MakeZxid(2, 4), b.Base}}
	for snapshot, want := range map[messages.Zxid]SyncPlan{
		messages.MakeZxid(1, 2): {Step: SendTruncate, After: messages.MakeZxid(1, 3)},
		messages.MakeZxid(2, 4): {Step: SendSnapshot},
	} {
		disk.snapshot = snapshot
		if p, err := planSync(restored, b, disk, SyncOptions{}); p != want || err != nil {
			t.Errorf("with a snapshot of %v: %+v, %v", snapshot, p, err)
		}
	}
}

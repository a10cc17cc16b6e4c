//go:build full && unix

package scenario

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// rig runs a recipe whose replies are supplied by the test.
type rig struct{ *load.DryRun }

func newRig(t *testing.T, scenario load.Scenario, sessions int) rig {
	t.Helper()
	d, err := load.NewDryRun(scenario, sessions)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return rig{d}
}

// answer delivers a reply to a session, regardless of its outstanding requests.
func (r rig) answer(session int, tag uint32, code int32, record []byte) {
	r.Answer(session, wire.OpRecipe, tag, code, record)
}

// wants checks the number of wrong replies so far, and that their error messages include the given text.
func (r rig) wants(t *testing.T, wrong int64, text string) {
	t.Helper()
	if count, why := r.Wrong(); count != wrong || !strings.Contains(strings.Join(why, "\n"), text) {
		t.Errorf("%d wrong answers, want %d with %q: %q", count, wrong, text, why)
	}
}

func TestLockDetectsOutOfOrderAcquisition(t *testing.T) {
	r := newRig(t, Lock(), 2)
	parent := load.DefaultConfig().Keys.Root + "/lock/"
	r.answer(0, lockCreate, wire.CodeOK, wire.AppendString(nil, parent+"lock-0000000001"))
	r.answer(1, lockCreate, wire.CodeOK, wire.AppendString(nil, parent+"lock-0000000002"))
	r.answer(0, lockList, wire.CodeOK, benchtest.NamesRecord("lock-0000000001", "lock-0000000002"))
	r.answer(1, lockList, wire.CodeOK, benchtest.NamesRecord("lock-0000000002")) // the first session has released the lock
	r.wants(t, 0, "")
	r.answer(0, lockCreate, wire.CodeOK, wire.AppendString(nil, parent+"lock-0000000003"))
	r.answer(1, lockCreate, wire.CodeOK, wire.AppendString(nil, parent+"lock-0000000004"))
	r.answer(1, lockList, wire.CodeOK, benchtest.NamesRecord("lock-0000000004")) // the first session has not released it
	r.wants(t, 1, errTwoHolders.Error())
	r.answer(0, lockList, wire.CodeOK, benchtest.NamesRecord("lock-0000000004"))
	r.wants(t, 2, "does not see its own node")
	r.answer(0, lockCreate, wire.CodeOK, wire.AppendString(nil, "/elsewhere"))
	r.wants(t, 3, "a different path")
}

func TestQueueNoticesItemsTakenTwice(t *testing.T) {
	r := newRig(t, Queue(), 4)
	item := load.DefaultConfig().Keys.Root + "/queue/item-0000000007"
	r.answer(0, queuePut, wire.CodeOK, wire.AppendString(nil, item))
	r.answer(1, 7|queueDelete, wire.CodeOK, nil)
	r.wants(t, 0, "")
	r.answer(3, 7|queueDelete, wire.CodeNoNode, nil) // another session was faster
	r.wants(t, 0, "")
	r.answer(3, 8|queueDelete, wire.CodeOK, nil) // the item's creation is not acknowledged yet
	r.answer(1, 8|queueDelete, wire.CodeOK, nil)
	r.wants(t, 1, errTakenTwice.Error())
	r.Tick(time.Hour) // the creation is never acknowledged
	r.wants(t, 2, errTakenTwice.Error())
	r.answer(1, 9, wire.CodeOK, []byte("rubbish"))
	r.wants(t, 3, "item 9 of the queue")
}

func TestBarrierDetectsEarlyPassage(t *testing.T) {
	r := newRig(t, Barrier(), 2)
	b := r.Load.(*barrier)
	r.answer(0, barrierWatch, wire.CodeNoNode, nil)
	r.answer(0, barrierEnter, wire.CodeOK, nil)
	r.answer(0, barrierCount, wire.CodeOK, benchtest.NamesRecord("p-0-0"))
	if err := b.PathEvent(r.Sessions[0], wire.EventCreated, b.ready(0)); err != nil {
		t.Fatal(err)
	}
	r.wants(t, 1, errEarly.Error())
	r.answer(0, barrierLeave, wire.CodeOK, nil)
	r.answer(0, barrierRemain, wire.CodeOK, benchtest.NamesRecord())
	r.wants(t, 2, errLeft.Error())
	if err := b.PathEvent(r.Sessions[1], wire.EventDeleted, b.ready(0)); err == nil {
		t.Error("an event of another kind was accepted")
	}
}

// Sessions that wait for an event that never arrives are abandoned, so that the run ends and reports the failure.
func TestRecipesNoticeAStall(t *testing.T) {
	for _, scenario := range []load.Scenario{Lock(), Queue(), Barrier()} {
		r := newRig(t, scenario, 2)
		r.Tick(time.Second)
		if r.Lost() != 0 {
			t.Errorf("%s: sessions were given up after a second", scenario.Name)
		}
		r.Tick(time.Hour)
		if r.Lost() != 2 {
			t.Errorf("%s: %d sessions given up, want 2", scenario.Name, r.Lost())
		}
	}
}

package prep

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A session that is closed in several transactions has changed the most state when the measurement of its duration panics.
func TestACloseThatPanicsLeavesNoTrace(t *testing.T) {
	d := newKit(t, stage.PrepOptions{MaxEnded: 20})
	panics := 0
	d.prep.panicked = func(*messages.Request, any) { panics++ }
	for range 5 {
		_ = d.create("/ephemeral-", stage.FlagEphemeralSequential)
	}
	last := d.prep.last
	d.prep.timeClose = func() func() { return func() { panic("bug") } }
	_, rejection := d.validate(messages.Request{Conn: 1, Op: messages.OpCloseSession})
	if rejection == nil || rejection.Err != messages.ErrSystemError || rejection.After != last || panics != 1 {
		t.Fatalf("the result is %+v after %d panics", rejection, panics)
	}
	next := messages.Request{Conn: 1, Session: kitSession, Op: messages.OpCreate, Body: actortest.CreateRequest("/a", actortest.OpenACL(), 0)}
	if d.prep.Validate(d.tree, []messages.Request{next}, d.now) != 0 {
		t.Fatal("a write was validated while the overlay lacked earlier proposals")
	}
	d.apply()
	if proposal, _ := d.validate(next); proposal == nil || proposal.Header.Zxid != last+1 || proposal.Header.Session != kitSession {
		t.Fatalf("the next write of the session became %+v", proposal)
	}
	if d.apply(); d.tree.EphemeralCount() != 5 {
		t.Errorf("%d ephemeral nodes are left", d.tree.EphemeralCount())
	}
}

func TestAnExpiryThatPanicsIsHandedBackToTheTracker(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	env := &stage.Env{
		Runtime: engine.NewRuntime(engine.World{Clock: actortest.NewClock()}), Options: &stage.Options{}, Tree: tree.NewShared(d.tree),
	}
	var got []messages.SessionOpened
	env.Sessions = actortest.Hearer(func(msg any) { got = append(got, *msg.(*messages.SessionOpened)) }).At(env.System, "sessions")
	a := newPrepActor(env)
	a.core.timeClose = func() func() { panic("bug") }
	a.validate([]messages.Request{{Session: kitSession, Op: messages.OpCloseSession}})
	if want := (messages.SessionOpened{Session: kitSession, Timeout: 4000}); len(got) != 1 || got[0] != want {
		t.Errorf("the tracker received %v, want %v", got, want)
	}
}

package console

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// TestSlowReadersGetTheLatest checks that a slow reader gets the latest few hundred changes and a count of the dropped ones.
func TestSlowReadersGetTheLatest(t *testing.T) {
	const all = 100_000
	n := newEventBuffer()
	for i := range all {
		n.event(client.Event{Type: messages.EventNodeCreated, Zxid: messages.Zxid(i + 1)})
		if len(n.now.events) > 4*maxBurst {
			t.Fatalf("%d events are kept", len(n.now.events))
		}
	}
	n.event(client.Event{Type: client.EventSession, State: client.StateDisconnected})
	b := n.take()
	if len(b.events) != maxBurst || b.left != all-maxBurst || b.events[maxBurst-1].Zxid != all || !b.gap {
		t.Errorf("%d events up to %v, %d left out, gap: %v", len(b.events), b.events[len(b.events)-1].Zxid, b.left, b.gap)
	}
	if b = n.take(); len(b.events) != 0 || b.left != 0 || b.gap {
		t.Errorf("they come twice: %+v", b)
	}
}

func TestRareChangesSurviveABurst(t *testing.T) {
	n := newEventBuffer()
	n.event(client.Event{Type: messages.EventNodeDeleted})
	for range 10 * maxBurst {
		n.event(client.Event{Type: messages.EventNodeDataChanged})
	}
	if b := n.take(); b.events[0].Type != messages.EventNodeDeleted || b.left != 9*maxBurst {
		t.Errorf("the first event is %v, and %d are left out", b.events[0].Type, b.left)
	}
}

package console

import (
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/client"
)

// maxBurst is the maximum number of events of one type that a reader receives in one line. Only the latest events are kept. Each type has
// its own limit, so that a page that shows only deletions finds them among many other writes.
const maxBurst = 200

// eventChanges maps watch event types to kinds of change.
var eventChanges = map[messages.EventType]string{
	messages.EventNodeCreated: history.Created, messages.EventNodeDataChanged: history.Changed, messages.EventNodeDeleted: history.Deleted,
}

// burst holds the events since the reader's previous burst.
type burst struct {
	events []client.Event // the latest events, oldest first
	left   int            // the number of earlier events that were dropped
	gap    bool           // the connection was lost during this period
}

// trim drops all but the latest maxBurst events of each type.
func (b *burst) trim() {
	remaining := map[messages.EventType]int{}
	for _, e := range b.events {
		remaining[e.Type]++
	}
	kept := b.events[:0]
	for _, e := range b.events {
		if remaining[e.Type] <= maxBurst {
			kept = append(kept, e)
		}
		remaining[e.Type]--
	}
	b.left += len(b.events) - len(kept)
	b.events = kept
}

// eventBuffer collects events for one reader. Its size is bounded, regardless of the event rate and the reader's speed.
type eventBuffer struct {
	ready chan struct{} // signaled when take has something to return

	mu  sync.Mutex
	now burst
}

func newEventBuffer() *eventBuffer { return &eventBuffer{ready: make(chan struct{}, 1)} }

// event is the callback for client.Options.OnEvent.
func (n *eventBuffer) event(e client.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case e.Type == client.EventSession && !e.State.Connected():
		n.now.gap = true
	case eventChanges[e.Type] == "":
		return
	default:
		if len(n.now.events) == (len(eventChanges)+1)*maxBurst {
			n.now.trim()
		}
		n.now.events = append(n.now.events, e)
	}
	select {
	case n.ready <- struct{}{}:
	default:
	}
}

func (n *eventBuffer) take() burst {
	n.mu.Lock()
	defer n.mu.Unlock()
	b := n.now
	n.now = burst{}
	b.trim()
	return b
}

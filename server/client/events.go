package client

import (
	"context"
	"strconv"
	"sync"

	"github.com/troupekeeper/troupe/messages"
)

// State is the state of a session and its connection.
type State int32

// The states, with the numbers that ZooKeeper's clients give them.
const (
	StateDisconnected      State = 0
	StateSyncConnected     State = 3
	StateAuthFailed        State = 4
	StateConnectedReadOnly State = 5
	StateClosed            State = 7
	StateExpired           State = -112
)

// String returns the state's name in ZooKeeper's clients.
func (s State) String() string {
	switch s {
	case StateDisconnected:
		return "Disconnected"
	case StateSyncConnected:
		return "SyncConnected"
	case StateAuthFailed:
		return "AuthFailed"
	case StateConnectedReadOnly:
		return "ConnectedReadOnly"
	case StateClosed:
		return "Closed"
	case StateExpired:
		return "Expired"
	}
	return "state" + strconv.Itoa(int(s))
}

// Connected reports whether the client has a connection, which may be read-only.
func (s State) Connected() bool { return s == StateSyncConnected || s == StateConnectedReadOnly }

// The types of events that arise in the client and not at the server.
const (
	EventSession                messages.EventType = -1 // a change of state; it concerns no node
	EventDataWatchRemoved       messages.EventType = 5  // by RemoveWatches, as the two below
	EventChildWatchRemoved      messages.EventType = 6
	EventPersistentWatchRemoved messages.EventType = 7
)

// EventName is a low-level function that returns the name of an event type in ZooKeeper's clients.
func EventName(t messages.EventType) string {
	switch t {
	case EventSession:
		return "None"
	case EventDataWatchRemoved:
		return "DataWatchRemoved"
	case EventChildWatchRemoved:
		return "ChildWatchRemoved"
	case EventPersistentWatchRemoved:
		return "PersistentWatchRemoved"
	}
	return t.String()
}

// Event is a low-level notification for Options.OnEvent, about a watched node or, with the type EventSession, about the session.
// Applications use [Conn.Watch], which reports a [Change].
type Event struct {
	Type  messages.EventType
	State State
	Path  string // within the chroot
	Zxid  Zxid   // of the change, where the server tells it; 0 otherwise
}

// EventQueue is an unbounded queue for the low-level callback Options.OnEvent; set that to Push. The zero value is ready to use.
// Applications use [Conn.Watch].
type EventQueue struct {
	mu    sync.Mutex
	items []Event
	news  chan struct{} // closed when items arrive while somebody waits
}

// Push adds an event. It never blocks.
func (q *EventQueue) Push(e Event) {
	q.mu.Lock()
	q.items = append(q.items, e)
	if q.news != nil {
		close(q.news)
		q.news = nil
	}
	q.mu.Unlock()
}

// Next removes and returns the oldest event, and waits if there is none. It fails only if ctx ends.
func (q *EventQueue) Next(ctx context.Context) (Event, error) {
	for {
		q.mu.Lock()
		if len(q.items) > 0 {
			e := q.items[0]
			q.items = q.items[1:]
			q.mu.Unlock()
			return e, nil
		}
		if q.news == nil {
			q.news = make(chan struct{})
		}
		news := q.news
		q.mu.Unlock()
		select {
		case <-news:
		case <-ctx.Done():
			return Event{}, ctx.Err()
		}
	}
}

// NextWatch is like Next, but discards events of the type EventSession.
func (q *EventQueue) NextWatch(ctx context.Context) (Event, error) {
	for {
		e, err := q.Next(ctx)
		if err != nil || e.Type != EventSession {
			return e, err
		}
	}
}

// Take removes and returns all queued events without waiting.
func (q *EventQueue) Take() []Event {
	q.mu.Lock()
	defer q.mu.Unlock()
	items := q.items
	q.items = nil
	return items
}

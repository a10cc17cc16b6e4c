package clients

import (
	"slices"
	"strings"
	"unsafe"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// These kinds of events appear only in responses.
const (
	StillConnected engine.ClientEventKind = "connected"    // a connection that is open now
	lastRequest    engine.ClientEventKind = "last_request" // the last one that any member has answered
)

// Event is an observation of one member. Its times are Unix milliseconds by that member's clock.
type Event struct {
	Kind engine.ClientEventKind `json:"kind"`
	AtMs int64                  `json:"at_ms"` // of the last occurrence, or the end of an outage
	// SinceMs is the start of an outage. For a connection it is the time of its last reply.
	SinceMs int64    `json:"since_ms,omitempty"`
	FromMs  int64    `json:"from_ms,omitempty"`  // when the connection was opened
	FirstMs int64    `json:"first_ms,omitempty"` // of the first occurrence, if the event has repeated
	Reason  string   `json:"reason,omitempty"`   // the name of a messages.EndReason
	Text    string   `json:"text"`               // details in a Journal, and a description in a Story
	Op      string   `json:"op,omitempty"`       // the denied operation, or the last one of a connection
	Address string   `json:"address,omitempty"`
	Users   []string `json:"users,omitempty"`
	Claimed string   `json:"claimed_user,omitempty"` // the user of a refused login; unlike Users, it is not proven
	Paths   []string `json:"paths,omitempty"`
	// Omitted counts the paths that did not fit, and Hidden those that the caller may not see.
	Omitted int32             `json:"omitted_paths,omitempty"`
	Hidden  int32             `json:"hidden_paths,omitempty"`
	Repeats int32             `json:"repeats,omitempty"` // earlier occurrences
	Member  messages.ServerID `json:"member"`
	Held    bool              `json:"held,omitempty"`    // see engine.ClientEvent
	Unread  bool              `json:"unread,omitempty"`  // replies were waiting for a full socket
	Pinging bool              `json:"pinging,omitempty"` // the client was sending pings during that wait, so the network was working
}

// size estimates the memory that the event refers to.
func (e *Event) size() int {
	const perString = int(unsafe.Sizeof("")) + 8 // its header, and the rounding of its allocation
	n := len(e.Text) + len(e.Address) + len(e.Claimed) + perString
	for _, list := range [][]string{e.Users, e.Paths} {
		for _, s := range list {
			n += len(s) + perString
		}
	}
	return n
}

func (e *Event) isConnection() bool {
	return e.Kind == engine.ClientDisconnected || e.Kind == StillConnected
}

func (e *Event) has(reason messages.EndReason) bool { return e.Reason == reason.String() }

// Host returns the address without its port.
func (e *Event) Host() string {
	return text.Host(e.Address)
}

// repeats reports whether e is another occurrence of an earlier event.
func (e *Event) repeats(earlier *Event) bool {
	return e.Kind == earlier.Kind && e.Member == earlier.Member && e.Reason == earlier.Reason && e.Op == earlier.Op &&
		e.Claimed == earlier.Claimed && slices.Equal(e.Paths, earlier.Paths) && e.sameClient(earlier)
}

func (e *Event) sameClient(other *Event) bool {
	return e.Host() == other.Host() && slices.Equal(e.Users, other.Users)
}

// Matches reports whether the event involves a user, an address, or a path or its descendants. The empty filter matches every event.
func (e *Event) Matches(filter string) bool {
	if strings.HasPrefix(filter, "/") {
		if len(filter) > maxTextBytes {
			filter = shorten(filter)
		}
		below := strings.TrimSuffix(filter, "/") + "/"
		return slices.ContainsFunc(e.Paths, func(path string) bool { return path == filter || strings.HasPrefix(path, below) })
	}
	isUser := func(user string) bool {
		_, name, _ := strings.Cut(user, ":")
		return filter == user || filter == name
	}
	return filter == "" || filter == e.Address || filter == e.Host() || isUser(e.Claimed) || slices.ContainsFunc(e.Users, isUser)
}

// onParent is the part of a Requirement that Story.Restrict completes with a path.
const onParent = " on the parent"

// Requirement returns the permission that an ACL must grant for an operation.
func Requirement(op messages.OpCode) string {
	switch op.Base() {
	case messages.OpCreate, messages.OpCreateIfNotExists:
		return "CREATE" + onParent
	case messages.OpDelete, messages.OpTryRemove:
		return "DELETE" + onParent
	case messages.OpRemoveRecursive:
		return "DELETE" + onParent + " and on every node"
	case messages.OpSetData, messages.OpReconfig:
		return "WRITE on the node"
	case messages.OpSetACL:
		return "ADMIN on the node"
	case messages.OpGetACL:
		return "READ or ADMIN on the node"
	case messages.OpPut, messages.OpMulti:
		return "the permissions for all of its changes"
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListWithOptions:
		return "READ on the node, and on the children whose details it needs"
	}
	return "READ on the node"
}

package locktest

import (
	"cmp"
	"fmt"
	"time"
)

// The locks that every contender competes for. Each is also the name of the lock's node.
const (
	mutex     = "mutex"
	rwMutex   = "rwmutex"
	semaphore = "semaphore"
	election  = "election"
)

var locks = []string{mutex, rwMutex, semaphore, election}

// queue is the Lock of the hold on a queue item.
const queue = "queue"

// leases is the size of the semaphore.
const leases = 2

// Hold is the record of one acquisition of a lock, or of one delivery of a queue item.
type Hold struct {
	Lock      string
	Item      string // the data of a queue item, which is unique in a run
	Contender int
	Shared    bool // a read lock
	Token     int64

	Requested time.Duration // before the acquisition was called
	Began     time.Duration // after it returned
	Alive     time.Duration // before the last check that found the context alive; 0 if there was none

	Finished bool // the record is complete
	Lost     bool // the context ended before the contender released the hold
	Writes   []Write
	Ack      Write // of a queue item; Sent is 0 if there was none, and the outcome is never Refused
}

func (h *Hold) String() string {
	kind := cmp.Or(h.Item, h.Lock)
	if h.Shared {
		kind += " (read)"
	}
	return fmt.Sprintf("contender %d held %s with token %#x from %v to %v", h.Contender, kind, h.Token, h.Began, h.Alive)
}

// Write is the record of one guarded write or acknowledgment.
type Write struct {
	Sent, Returned time.Duration
	Outcome        Outcome
}

// Outcome is the result of a write as the contender saw it.
type Outcome int

// The outcomes of a write.
const (
	Unknown Outcome = iota
	Accepted
	Refused // certainly not applied; for a guarded write, because of its guard
)

// writeName identifies the nth write of a hold. The write creates a sequential node with this prefix.
func writeName(h *Hold, n int) string {
	return fmt.Sprintf("%s-%x-%d-", cmp.Or(h.Item, h.Lock), h.Token, n)
}

// Put is the record of one attempt to add an item to the queue.
type Put struct {
	Item    string
	Outcome Outcome
}

// Interval is a period that includes an action.
type Interval struct{ From, To time.Duration }

func (i Interval) overlaps(other Interval) bool { return i.From <= other.To && other.From <= i.To }

// View is the state of a contender's Value, Cache and Service.
type View struct {
	Contender int
	At        time.Duration // after the state was read
	ReadOnly  bool          // the contender is connected to a read-only server
	Probe     bool          // the recipes were created for this view, and have used only a read-only server

	Value, Cache Reading
	List         Reading // its Number is that of the latest census whose marker is listed
	Providers    []string
}

func (v View) allStale() bool { return v.Value.Stale && v.Cache.Stale && v.List.Stale }

// Reading is the state of one watched node.
type Reading struct {
	Number int  // 0 if the node is missing
	Stale  bool // the recipe reports that it is stale, or an error
}

// Lease is the proof that no server expires a provider's session before a certain time.
type Lease struct {
	Provider string
	Session  int64
	Timeout  time.Duration
	Until    time.Duration
}

// Report is a message from a contender. Exactly one field is set.
type Report struct {
	Hold         Hold     `json:",omitzero"` // when it begins, before an acknowledgment, and when the record is complete
	Put          Put      `json:",omitzero"`
	Denied       Interval `json:",omitzero"` // a call of Take that returned ErrNoAuth
	View         View     `json:",omitzero"` // when it has changed
	Lease        Lease    `json:",omitzero"`
	Unregistered string   `json:",omitzero"` // a provider whose registration an ACL has ended
}

// A change is one change of the watched node. The nth change writes the number n, unless it deletes or hides the node.
type change struct {
	sent    time.Duration
	deleted bool
	hidden  bool // by an ACL, so that a Cache omits the node
}

// A census records the providers' nodes. Afterward, the operator registers a marker with the number of the census, so a list that has
// the marker is at least as recent.
type census struct {
	owners  map[string]int64 // sessions by provider
	revoked time.Duration    // before a provider was next deleted or stopped; 0 if none was
}

// History is the record of a run.
type History struct {
	Holds []*Hold
	// Applied has the position of each write that the servers have applied, by its writeName. It includes writes with unknown outcomes.
	Applied map[string]int64

	puts      map[string]Outcome
	denials   []Interval
	remaining []string        // the items in the queue at the end
	views     []View          // in each contender's order
	leases    map[int64]Lease // the last one of each session
	journal
}

// A journal is the record of the operator's actions.
type journal struct {
	deleted  map[string]Interval // by item
	unlocks  []Interval          // deletions of the consumers' nodes
	closures []Interval          // an ACL may have denied the consumers a directory of the queue
	changes  []change
	censuses []census
	outages  []Interval // from a time when all members were down to a time before the next election
}

// Summary describes the size of the history in one line.
func (h History) Summary() string {
	var lost, deliveries int
	var writes [Refused + 1]int
	for _, hold := range h.Holds {
		if hold.Lock == queue {
			deliveries++
		}
		if hold.Lost {
			lost++
		}
		for _, w := range hold.Writes {
			writes[w.Outcome]++
		}
	}
	return fmt.Sprintf("%d holds, %d lost; guarded writes: %d accepted, %d refused, %d unknown; "+
		"%d items, %d deliveries, %d deleted; %d changes, %d views, %d lists checked after an outage",
		len(h.Holds), lost, writes[Accepted], writes[Refused], writes[Unknown],
		len(h.puts), deliveries, len(h.deleted), len(h.changes), len(h.views), h.listsAfterOutages())
}

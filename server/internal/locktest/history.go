package locktest

import (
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

// leases is the size of the semaphore.
const leases = 2

// Hold is the record of one acquisition.
type Hold struct {
	Lock      string
	Contender int
	Shared    bool // a read lock
	Token     int64

	Requested time.Duration // before the acquisition was called
	Began     time.Duration // after it returned
	Alive     time.Duration // before the last check that found the context alive; 0 if there was none

	Finished bool // the record is complete
	Lost     bool // the context ended before the contender released the hold
	Writes   []Write
}

func (h *Hold) String() string {
	kind := h.Lock
	if h.Shared {
		kind += " (read)"
	}
	return fmt.Sprintf("contender %d held %s with token %#x from %v to %v", h.Contender, kind, h.Token, h.Began, h.Alive)
}

// Write is the record of one guarded write.
type Write struct {
	Sent, Returned time.Duration
	Outcome        Outcome
}

// Outcome is the result of a guarded write as the contender saw it.
type Outcome int

// The outcomes of a guarded write.
const (
	Unknown Outcome = iota
	Accepted
	Refused // by the guard
)

// writeName identifies the nth write of a hold. The write creates a sequential node with this prefix.
func writeName(h *Hold, n int) string { return fmt.Sprintf("%s-%x-%d-", h.Lock, h.Token, n) }

// History is the record of a run.
type History struct {
	Holds []*Hold
	// Applied has the position of each write that the servers have applied, by its writeName. It includes writes with unknown outcomes.
	Applied map[string]int64
}

// Summary describes the size of the history in one line.
func (h History) Summary() string {
	var lost int
	var writes [Refused + 1]int
	for _, hold := range h.Holds {
		if hold.Lost {
			lost++
		}
		for _, w := range hold.Writes {
			writes[w.Outcome]++
		}
	}
	return fmt.Sprintf("%d holds, %d lost; guarded writes: %d accepted, %d refused, %d unknown",
		len(h.Holds), lost, writes[Accepted], writes[Refused], writes[Unknown])
}

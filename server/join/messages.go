package join

import "github.com/troupekeeper/troupe/messages"

// The names of the calls between servers.
const (
	callLook  = "join.look"
	callEnter = "join.enter"
	callLeave = "join.leave"
)

// Presence is what a server says of itself to whoever asks at its election port.
type Presence struct {
	Process uint64            `json:"process"` // tells one process from another
	ID      messages.ServerID `json:"id"`      // 0: it has none yet
	Begins  bool              `json:"begins"`  // it waits for an ensemble, and would begin one
	Members string            `json:"members"` // in effect; "" while it waits

	Revision int                 `json:"revision,omitempty"` // of these calls; 0: a release without the fields below
	Ensemble messages.EnsembleID `json:"ensemble,omitempty"`
	Leader   messages.ServerID   `json:"leader,omitempty"`   // 0: it has none
	Excluded bool                `json:"excluded,omitempty"` // its vote does not count
	Pristine bool                `json:"pristine,omitempty"` // it is a founder that has never had a leader
	Seeded   bool                `json:"seeded,omitempty"`   // a pristine founder holds restored data
	Waiting  *waitingState       `json:"waiting,omitempty"`  // nil: it is a member
}

// revision is this release's Presence.Revision.
const revision = 1

// waitingState is what a server without an ensemble publishes. It is immutable.
type waitingState struct {
	Line     string   `json:"line"` // as in server.N=
	Expect   int      `json:"expect"`
	Standing Standing `json:"standing"`
	Seed     string   `json:"seed,omitempty"`
	Founder  bool     `json:"founder"`         // it may be one of the founding voters
	Known    bool     `json:"known"`           // it has evidence of an existing ensemble
	Peers    []string `json:"peers,omitempty"` // election addresses of the servers that it has met recently
	Promise  proposal `json:"promise,omitzero"`
}

// proposal is one attempt to found an ensemble. The zero value is none.
type proposal struct {
	Process uint64 `json:"process"` // of the coordinator
	Serial  int    `json:"serial"`
	Address string `json:"address"` // the coordinator's election address
	Members string `json:"members"`
}

// Standing says what a server has that asks for a place.
type Standing string

// The standings.
const (
	Empty     Standing = "empty"     // no data
	Stored    Standing = "stored"    // data of which nobody knows where they are from
	Following Standing = "following" // it follows the leader
)

// Request asks for a place among the members, or for another role.
type Request struct {
	Process  uint64            `json:"process"`
	ID       messages.ServerID `json:"id"`   // 0: any that is free
	Line     string            `json:"line"` // as in server.N=, with the role that it wants now
	Standing Standing          `json:"standing"`
	Passed   bool              `json:"passed"`  // by a member to the leader
	Removed  bool              `json:"removed"` // it was a member while it served, …
	Last     messages.Zxid     `json:"last"`    // … the last time among the members of this version
	Voter    bool              `json:"voter"`   // it intends to vote, so it inherits the vote of a member that it replaces
}

// Answer says what became of a request.
type Answer struct {
	ID      messages.ServerID `json:"id"`
	Members string            `json:"members"` // in effect, with the place that was asked for; "": there is a Problem
	Problem string            `json:"problem"`
	Final   bool              `json:"final"` // asking again changes nothing

	BootstrapExpect int `json:"bootstrap_expect,omitempty"` // the leader's, for a server that joins without one
}

// Departure requests the removal of one member: by an operator, or by a stopping server whose absence would cost the quorum.
type Departure struct {
	Process uint64            `json:"process"`
	ID      messages.ServerID `json:"id"`
	Always  bool              `json:"always"` // an operator has named it
	Passed  bool              `json:"passed"`
	Address string            `json:"address,omitempty"` // the election address that the member must have; "": any
}

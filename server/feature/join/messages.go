package join

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
)

// The names of the calls between servers.
const (
	callLook  = "join.look"
	callEnter = "join.enter"
	callLeave = "join.leave"
)

// Presence is a server's response to a query on its election port.
type Presence struct {
	Process uint64            `json:"process"` // random identifier of the process
	ID      messages.ServerID `json:"id"`      // 0 if it has no id yet
	Begins  bool              `json:"begins"`  // it has no ensemble and would bootstrap one; up to 0.7, even without bootstrapExpect
	Members string            `json:"members"` // the current membership; empty while it has no ensemble

	Revision int                 `json:"revision,omitempty"` // version of these calls, which release 0.7 requires
	Ensemble messages.EnsembleID `json:"ensemble,omitempty"`
	Leader   messages.ServerID   `json:"leader,omitempty"`   // 0 if it has no leader
	Excluded bool                `json:"excluded,omitempty"` // its vote does not count
	Pristine bool                `json:"pristine,omitempty"` // it is a founder that has never had a leader
	Seeded   bool                `json:"seeded,omitempty"`   // it is a pristine founder that holds restored data
	Waiting  *waitingState       `json:"waiting,omitempty"`  // nil if it is a member
	// Challenge is the value for which the next request for admission must be sealed. It is empty if the server has no join token.
	Challenge string `json:"challenge,omitempty"`
	// Place is set in the queries of members that locate each other after a move, and in the responses to those queries.
	Place *place `json:"place,omitempty"`
}

// place is the information that members exchange when some of them move to new addresses. It is immutable.
type place struct {
	Line    string `json:"line,omitempty"`    // its new line, as in server.N=; empty if the membership has its addresses
	Started bool   `json:"started,omitempty"` // it takes part in elections
	Copy    bool   `json:"copy,omitempty"`    // it has seen another process run as the same member, and will never start

	Directory messages.DirectoryID   `json:"directory,omitempty"`
	Entries   []messages.RosterEntry `json:"entries,omitempty"` // its roster
	Linked    []int                  `json:"linked,omitempty"`  // the members to which it has an election link
	Peers     []string               `json:"peers,omitempty"`   // the new election addresses of other members
}

// revision is this release's Presence.Revision.
const revision = 1

// waitingState is what a server without an ensemble publishes. It is immutable.
type waitingState struct {
	Line     string   `json:"line"` // as in server.N=
	Expect   int      `json:"expect"`
	Standing Standing `json:"standing"`
	Seed     string   `json:"seed,omitempty"`
	Founder  bool     `json:"founder"`         // it is eligible to be a founding voter
	Known    bool     `json:"known"`           // it has evidence of an existing ensemble
	Peers    []string `json:"peers,omitempty"` // election addresses of the servers that it has seen recently
	Promise  proposal `json:"promise,omitzero"`
	IPs      []string `json:"ips,omitempty"` // addresses of its machine; see markOwners
}

// proposal is one attempt to found an ensemble. The zero value means no proposal.
type proposal struct {
	Process uint64 `json:"process"` // the coordinator's process
	Serial  int    `json:"serial"`
	Address string `json:"address"` // the coordinator's election address
	Members string `json:"members"`
}

// Standing describes the data of a server that requests admission.
type Standing string

// The values of Standing.
const (
	Empty     Standing = "empty"     // no data
	Stored    Standing = "stored"    // data of unknown origin
	Following Standing = "following" // it is following the leader
)

// Request asks for admission to the ensemble, or for a different role.
type Request struct {
	Process  uint64            `json:"process"`
	ID       messages.ServerID `json:"id"`   // 0 means any free id
	Line     string            `json:"line"` // as in server.N=, with the requested role
	Standing Standing          `json:"standing"`
	Passed   bool              `json:"passed"`  // forwarded by a member to the leader
	Removed  bool              `json:"removed"` // it was removed while it was serving
	Last     messages.Zxid     `json:"last"`    // the version of the last membership that included it
	Voter    bool              `json:"voter"`   // it intends to vote, so it inherits the vote of a member that it replaces
}

// Answer is the outcome of a request.
type Answer struct {
	ID      messages.ServerID `json:"id"`
	Members string            `json:"members"` // the membership after the request was granted; empty if there is a Problem
	Problem string            `json:"problem"`
	Final   bool              `json:"final"`          // retrying will not help
	Code    errcode.Code      `json:"code,omitempty"` // of the Problem

	BootstrapExpect int `json:"bootstrap_expect,omitempty"` // the leader's value, for a server that joins without one
}

// err returns the Problem as an error.
func (a Answer) err() error {
	return a.Code.Mark(problem{a.Problem, a.Final})
}

// Departure requests the removal of one member. It is sent on behalf of an operator, or by a stopping server whose absence would break
// the quorum.
type Departure struct {
	Process uint64            `json:"process"`
	ID      messages.ServerID `json:"id"`
	Always  bool              `json:"always"` // an operator requested the removal
	Passed  bool              `json:"passed"`
	Address string            `json:"address,omitempty"` // the election address that the member must have; empty for any
}

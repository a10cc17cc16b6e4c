package recovery

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Report is what is left of an ensemble, and what a recovery would make of it. It is the answer of /recovery too.
type Report struct {
	Possible bool              `json:"possible"` // the ensemble can be recovered with DataOf
	Obstacle string            `json:"obstacle"` // why not; "" if it can
	Leader   messages.ServerID `json:"leader"`   // 0: there is none
	DataOf   messages.ServerID `json:"data_of"`  // the server that knows most
	Missing  string            `json:"missing"`  // what may be lost with the others
	Epoch    uint32            `json:"epoch"`    // that the recovered ensemble would begin with
	Servers  []Server          `json:"servers"`  // each member by id, then former members that answer

	Ensemble      messages.EnsembleID `json:"ensemble,omitempty"`       // whose data is compared
	Members       string              `json:"members,omitempty"`        // the newest membership that any server knows
	Addresses     []Address           `json:"addresses,omitempty"`      // where members were looked for
	SecondLeaders []SecondLeader      `json:"second_leaders,omitempty"` // if the ensemble has been recovered
}

// What a server is at the moment, beside the states in which it has a leader: leader, follower, observer.
const (
	Looking = "looking" // for a leader
	Stopped = "stopped" // its data folder was read, unless last_zxid is missing: then a person has said that there is one
	Leaving = "leaving" // the last leader, or its own role; it looks for another one in a moment
	Lost    = "lost"    // it doesn't answer
	Earlier = "earlier" // it runs an earlier release, which can't say what it knows
	Running = "running" // it answers without a leader, but not at its election port, so its data is unknown
	Foreign = "foreign" // its data belongs to another ensemble, or to a history that an earlier recovery left
)

// formerRole is the role of a server that the membership no longer lists.
const formerRole = "former"

// Server is one of the members. What a server says that doesn't answer is missing.
type Server struct {
	ID            messages.ServerID `json:"id"`
	Role          string            `json:"role"` // participant, observer or former
	Client        string            `json:"client,omitempty"`
	State         string            `json:"state"`
	Error         string            `json:"error,omitempty"`      // why it is lost
	LastHeard     *time.Time        `json:"last_heard,omitempty"` // of a lost one by another, if that is known
	CurrentEpoch  uint32            `json:"current_epoch,omitempty"`
	AcceptedEpoch uint32            `json:"accepted_epoch,omitempty"`
	LastZxid      string            `json:"last_zxid,omitempty"`
	LastTime      *time.Time        `json:"last_time,omitempty"` // of that transaction, if it is still in the log
	DataLost      bool              `json:"data_lost,omitempty"` // it has lost data, and doesn't vote
	Stays         bool              `json:"stays"`               // it would be a member of the recovered ensemble

	Excluded cluster.ExclusionKind `json:"excluded,omitempty"` // why it does not vote although it has data
	Serving  bool                  `json:"serving,omitempty"`  // it has a leader, and has finished synchronising
	Recovery uint32                `json:"recovery,omitempty"` // the epoch of the last recovery in its history
}

// State is what a server tells of itself. The members tell each other.
type State struct {
	ID       messages.ServerID             `json:"id"`
	State    string                        `json:"state"`
	Leader   messages.ServerID             `json:"leader"`
	Accepted uint32                        `json:"accepted_epoch"`
	Current  uint32                        `json:"current_epoch"`
	Last     messages.Zxid                 `json:"last_zxid"`
	LastMs   int64                         `json:"last_ms"` // time of the last transaction since 1970; 0: unknown
	Abstains bool                          `json:"abstains"`
	Members  string                        `json:"members"`
	Proposed string                        `json:"proposed"` // members that may be in effect; "": none
	Contacts map[messages.ServerID]Contact `json:"contacts"`

	Ensemble messages.EnsembleID    `json:"ensemble,omitempty"`
	Mark     *messages.RecoveryMark `json:"mark,omitempty"`     // of the last recovery in its history
	Line     string                 `json:"line,omitempty"`     // its own last known line, server.N=…, even if Members lacks it
	Excluded cluster.ExclusionKind  `json:"excluded,omitempty"` // why it does not vote although it may have data
	Syncing  bool                   `json:"syncing,omitempty"`  // Leader is elected, but this server does not serve yet
	Ordered  uint32                 `json:"ordered,omitempty"`  // the epoch of a stored order that it is about to run
	// Asked marks a server that the operator named. Its ensemble is the one to recover.
	Asked bool `json:"-"`

	at        Address // where it answered; zero if it was not asked over the network
	partial   bool    // only the client or admin port answered: State is all that is known, and Last if it serves
	answerErr error   // it has told nothing, and why
	earlier   bool    // because it can't
	unseen    bool    // a person speaks for it
}

// StateOf is what the data folder of a stopped server tells.
func StateOf(id messages.ServerID, f *persistence.Stopped) State {
	s := State{
		ID: id, State: Stopped, Accepted: f.Accepted, Current: f.Current, Last: f.Last, LastMs: f.LastMs, Abstains: f.DataLost,
		Ensemble: f.Identity.Roster.Ensemble, Mark: f.Mark, Asked: true,
		Line: ownLine(id, f.Members, f.Proposed, f.Kept.Configured, latest(f.Kept.Former)),
	}
	if len(f.Members.Members) > 0 {
		s.Members = f.Members.String()
	}
	if f.Proposed.Version != 0 {
		s.Proposed = f.Proposed.String()
	}
	return s
}

// ownLine returns a server's line in the first membership that lists it; "" if none does.
func ownLine(id messages.ServerID, memberships ...messages.Membership) string {
	for _, all := range memberships {
		if m, ok := all.Member(id); ok {
			return lineOf(m)
		}
	}
	return ""
}

// latest reduces the former addresses of each server to the most recent one.
func latest(former messages.Membership) (m messages.Membership) {
	for _, one := range former.Members {
		one.Addresses = one.Addresses[:1]
		m.Members = append(m.Members, one)
	}
	return m
}

func lineOf(m messages.Member) string { return fmt.Sprintf("server.%d=%s", m.ID, m) }

// parseLine is the inverse of lineOf.
func parseLine(line string) (m messages.Member, ok bool) {
	all, err := messages.ParseMembership(line)
	if err != nil || len(all.Members) != 1 {
		return m, false
	}
	return all.Members[0], true
}

// hasLeader reports whether a server leads, follows, or serves writes by itself.
func (s *State) hasLeader() bool {
	return s.Leader != 0 || s.partial && s.State != Running
}

// reportsData reports whether the state includes the server's epochs and last zxid.
func (s *State) reportsData() bool { return s.answerErr == nil && !s.partial && !s.unseen }

// Unseen is a server that a person says has its data, which can't be read from here.
func Unseen(id messages.ServerID) State { return State{ID: id, State: Stopped, unseen: true} }

// Contact is the connection for elections to another server.
type Contact struct {
	Up   bool  `json:"up"`
	AtMs int64 `json:"at_ms"`
}

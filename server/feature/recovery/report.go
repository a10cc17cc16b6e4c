package recovery

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Report describes what remains of an ensemble and what a recovery would do. It is also the response of /recovery.
type Report struct {
	Possible bool              `json:"possible"` // the ensemble can be recovered with the data of the server in DataOf
	Obstacle string            `json:"obstacle"` // why recovery is not possible; "" if it is
	Leader   messages.ServerID `json:"leader"`   // 0 if there is none
	DataOf   messages.ServerID `json:"data_of"`  // the server with the newest data
	Missing  string            `json:"missing"`  // writes that may exist only on the lost servers
	Epoch    uint32            `json:"epoch"`    // first epoch of the recovered ensemble
	Servers  []Server          `json:"servers"`  // members ordered by id, then former members that responded

	Ensemble      messages.EnsembleID `json:"ensemble,omitempty"`       // the ensemble whose data is compared
	Members       string              `json:"members,omitempty"`        // the newest membership that any server knows
	Addresses     []Address           `json:"addresses,omitempty"`      // the addresses that were queried
	SecondLeaders []SecondLeader      `json:"second_leaders,omitempty"` // set only after a recovery
	// Loss is the range of the transactions that only missing logs contain, and that may have been acknowledged; "" if none is known. Its
	// form is KEPT..LAST with two zxids, or KEPT..end if the last one is unknown. A recovery requires that the operator accepts it.
	Loss string `json:"loss,omitempty"`
	// Agreed is the result of Fingerprint, in the report of a running server that can recover.
	Agreed string `json:"fingerprint,omitempty"`
}

// The states of a server without a leader. A server with a leader has the state "leader", "follower" or "observer".
const (
	Looking = "looking" // it is looking for a leader
	Stopped = "stopped" // its data directory was read or, if last_zxid is missing, the operator vouched for its data
	Leaving = "leaving" // it has just stopped leading or following, and will start an election shortly
	Lost    = "lost"    // it does not respond
	Running = "running" // it responds and has no leader, but its election port is unreachable, so its data is unknown
	Foreign = "foreign" // its data belongs to another ensemble, or to a history that an earlier recovery abandoned
)

// formerRole is the role of a server that the membership no longer lists.
const formerRole = "former"

// Server describes one member. Fields that a server reports itself are omitted if it does not respond.
type Server struct {
	ID            messages.ServerID `json:"id"`
	Role          string            `json:"role"` // participant, observer or former
	Client        string            `json:"client,omitempty"`
	State         string            `json:"state"`
	Error         string            `json:"error,omitempty"`      // why its election port did not respond
	LastHeard     *time.Time        `json:"last_heard,omitempty"` // when another server last had contact with a lost one, if known
	CurrentEpoch  uint32            `json:"current_epoch,omitempty"`
	AcceptedEpoch uint32            `json:"accepted_epoch,omitempty"`
	LastZxid      string            `json:"last_zxid,omitempty"`
	LastTime      *time.Time        `json:"last_time,omitempty"` // time of its last transaction, if that is still in the log
	DataLost      bool              `json:"data_lost,omitempty"` // it has lost data and does not vote
	Stays         bool              `json:"stays"`               // it would be a member of the recovered ensemble

	Excluded cluster.ExclusionKind `json:"excluded,omitempty"` // why it does not vote although it has data
	Serving  bool                  `json:"serving,omitempty"`  // it has a leader and has finished synchronizing
	Recovery uint32                `json:"recovery,omitempty"` // the epoch of the last recovery in its history
	// Rejoins means that it cannot vote yet, but would copy the recovered data and then be added back automatically.
	Rejoins bool `json:"rejoins,omitempty"`
	// Fenced means that it cannot load its files, and would give up its vote before the recovery.
	Fenced bool `json:"fenced,omitempty"`
	// MissingLog is the range that it can no longer read, if that contributes to Report.Loss.
	MissingLog string `json:"missing_log,omitempty"`
}

// State is a server's report about itself, which members exchange.
type State struct {
	ID       messages.ServerID             `json:"id"`
	State    string                        `json:"state"`
	Leader   messages.ServerID             `json:"leader"`
	Accepted uint32                        `json:"accepted_epoch"`
	Current  uint32                        `json:"current_epoch"`
	Last     messages.Zxid                 `json:"last_zxid"`
	LastMs   int64                         `json:"last_ms"` // time of the last transaction in Unix milliseconds; 0 if unknown
	Abstains bool                          `json:"abstains"`
	Members  string                        `json:"members"`
	Proposed string                        `json:"proposed"` // a proposed membership that may be in effect; "" if none
	Contacts map[messages.ServerID]Contact `json:"contacts"`

	Ensemble messages.EnsembleID    `json:"ensemble,omitempty"`
	Mark     *messages.RecoveryMark `json:"mark,omitempty"`     // mark of the last recovery in its history
	Line     string                 `json:"line,omitempty"`     // its own last known server.N=… line, even if Members lacks it
	Excluded cluster.ExclusionKind  `json:"excluded,omitempty"` // why it does not vote although it may have data
	Syncing  bool                   `json:"syncing,omitempty"`  // Leader is elected, but this server is not serving yet
	Ordered  uint32                 `json:"ordered,omitempty"`  // the epoch of a stored order that it is about to run
	// Standalone is nil unless its history ends with transactions that it committed standalone.
	Standalone *persistence.StandaloneRun `json:"standalone,omitempty"`
	// Doubt is set if it abstains.
	Doubt *Doubt `json:"doubt,omitempty"`
	// Asked marks a server that the operator specified. Its ensemble is the one to recover.
	Asked bool `json:"-"`

	at       Address // where it responded; zero if it was not queried over the network
	partial  bool    // only the client or admin port responded; just State and, if it is serving, Last are known
	queryErr error   // why it did not report its state
	cause    string  // why its election port did not respond, if partial is set
	unseen   bool    // the operator vouches for its data
	class    class   // set by decision.classify
}

// StateOf returns the state recorded in a stopped server's data directory.
func StateOf(id messages.ServerID, f *persistence.Stopped) State {
	s := State{
		ID: id, State: Stopped, LastMs: f.LastMs, Ensemble: f.Identity.Roster.Ensemble, Mark: f.Mark, Asked: true,
		Line: ownLine(id, f.Members, f.Proposed, f.Kept.Configured, latest(f.Kept.Former)),
	}
	if len(f.Members.Members) > 0 {
		s.Members = f.Members.String()
	}
	s.SetCandidacy(&cluster.Candidacy{
		Accepted: f.Accepted, Current: f.Current, Last: f.Last, Proposed: f.Proposed, Standalone: f.Standalone, Doubt: f.Doubt,
	}, !f.DataLost)
	return s
}

// ownLine returns a server's line from the first membership that lists it, or "" if none does.
func ownLine(id messages.ServerID, memberships ...messages.Membership) string {
	for _, all := range memberships {
		if m, ok := all.Member(id); ok {
			return lineOf(m)
		}
	}
	return ""
}

// latest keeps only the most recent former address of each server.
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

// hasLeader reports whether a server is a leader, follows one, or serves writes standalone.
func (s *State) hasLeader() bool {
	return s.Leader != 0 || s.partial && s.State != Running
}

// reportsData reports whether the state includes the server's epochs and last zxid.
func (s *State) reportsData() bool { return s.queryErr == nil && !s.partial && !s.unseen }

// Unseen returns the state of a server whose data the operator vouches for but which cannot be read from here.
func Unseen(id messages.ServerID) State { return State{ID: id, State: Stopped, unseen: true} }

// Contact describes the election connection to another server.
type Contact struct {
	Up   bool  `json:"up"`
	AtMs int64 `json:"at_ms"`
}

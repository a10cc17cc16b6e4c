package stage

import "github.com/troupekeeper/troupe/messages"

// Role is a server's role in its ensemble. It determines which stages the pipeline has.
type Role uint8

// The roles.
const (
	RoleStandalone Role = iota
	RoleLeader
	RoleFollower
	RoleObserver
	RoleReadOnly
)

// String returns the name used in log messages.
func (r Role) String() string {
	return [...]string{"standalone", "leader", "follower", "observer", "read-only"}[r]
}

// The names of the stages.
const (
	NameRequest       = "request"
	NamePrep          = "prep"
	NameProposal      = "proposal"
	NameSync          = "sync"
	NameCommit        = "commit"
	NameFinal         = "final"
	NameSessions      = "sessions"
	NameLocalSessions = "localsessions"
	NameSnapshotter   = "snapshotter"
	NameSweeper       = "sweeper"
)

// Ensemble describes the ensemble for a leader's prep.
type Ensemble struct {
	Members messages.Membership // the membership at the start of the leader's epoch
	// Quorum reports whether the servers form a quorum of m. It returns an error if m has no valid quorum rule.
	Quorum func(m messages.Membership, servers []messages.ServerID) (bool, error)
	// LacksLists is true if a member was last seen without messages.FeatureMemberLists, which means that it runs 0.7.
	LacksLists bool
}

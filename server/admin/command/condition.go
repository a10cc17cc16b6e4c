package command

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// Condition holds the facts about a server that decide whether a quorum can rely on it, and that its leader cannot observe. Status and the
// probes share it. The zero value, which also stands for a member of an earlier release, means that no problem is known.
type Condition struct {
	// DiskWaitSeconds is the age of the oldest disk operation in progress that serving depends on.
	DiskWaitSeconds int64 `json:"disk_wait_seconds"`
	// DiskStalled is true if that operation has taken so long that the disk counts as failed.
	DiskStalled bool `json:"disk_stalled"`
	// SnapshotsStalled is true if a snapshot write or a read hangs. The server still logs transactions, but could not take a new role.
	SnapshotsStalled bool `json:"snapshots_stalled"`
	// Unsteady is true for twice syncLimit after the server was lagging. A member on a slow link is in sync only between large writes.
	Unsteady bool `json:"unsteady,omitempty"`
	// Unlinked lists the voters to which this server has no election link.
	Unlinked []int `json:"unlinked,omitempty"`
}

// Condition returns this server's condition. It reads only published values, so it never blocks.
func (env *Environment) Condition() (c Condition) {
	stall := env.Runtime.DiskStall()
	c.DiskWaitSeconds, c.DiskStalled, c.SnapshotsStalled = int64(stall.Age/time.Second), stall.Stalled, stall.BackgroundStalled
	s, member := env.Ensemble()
	if !member || !s.Voter() {
		return c
	}
	c.Unsteady = env.Runtime.Clock.MonoUs() < s.UnsteadyUntilUs && s.State != messages.Leading
	for _, id := range s.Members.Voters() {
		if contact, _ := env.Board.Contact(id); id != s.ID && !contact.Up {
			c.Unlinked = append(c.Unlinked, int(id))
		}
	}
	return c
}

// Linked reports whether the server has an election link to a voter.
func (c Condition) Linked(id messages.ServerID) bool { return !slices.Contains(c.Unlinked, int(id)) }

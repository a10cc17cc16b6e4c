package feature

import (
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// Condition holds the facts about a server that decide whether a quorum can rely on it, and that its leader cannot observe. Status and the
// probes share it. The zero value means that no problem is known.
type Condition struct {
	// DiskWaitSeconds is the age of the oldest disk operation in progress that serving depends on.
	DiskWaitSeconds int64 `json:"disk_wait_seconds"`
	// DiskStalled is true if that operation has taken so long that the disk counts as failed.
	DiskStalled bool `json:"disk_stalled"`
	// SnapshotsStalled is true if a snapshot write or a read hangs. The server still logs transactions, but could not take a new role.
	SnapshotsStalled bool `json:"snapshots_stalled"`
	// LastFsyncMs is the duration of the log's last fsync, or of a later probe if that took longer. It is 0 after a few minutes of neither.
	LastFsyncMs int64 `json:"last_fsync_ms,omitempty"`
	// DiskSlow is true if that fsync took so long that the server might not complete an election in time.
	DiskSlow bool `json:"disk_slow,omitempty"`
	// FilesUnusable is true if the server's files are inaccessible, or their repair fails. It may still serve, but could not vote.
	FilesUnusable bool `json:"files_unusable,omitempty"`
	// Unsteady is true for a while after the server was lagging or has repeatedly lost its leader. A member on a slow link is in sync only
	// between large writes.
	Unsteady bool `json:"unsteady,omitempty"`
	// Unlinked lists the voters to which this server has no election link.
	Unlinked []int `json:"unlinked,omitempty"`
}

// Condition returns this server's condition. It reads only published values, so it never blocks.
func (env *Env) Condition() (c Condition) {
	stall := env.Runtime.DiskStall()
	c.DiskWaitSeconds, c.DiskStalled, c.SnapshotsStalled = int64(stall.Age/time.Second), stall.Stalled, stall.BackgroundStalled
	c.LastFsyncMs = env.Runtime.Metrics.LastFsync.Longest(env.Runtime.Clock.MonoUs()) / 1000
	s, member := env.Ensemble()
	if !member || !s.Voter() {
		return c
	}
	if s.Candidacy != nil && s.Candidacy.Doubt != nil {
		c.FilesUnusable = s.Candidacy.Doubt.Reason.HidesFiles()
	} else {
		problems, failure := env.Store.Damage()
		c.FilesUnusable = env.Store.Obstacle() != nil || (len(problems) > 0 && failure != nil)
	}
	tick, e := env.Config.Session.Tick.Milliseconds(), &env.Config.Ensemble
	c.DiskSlow = c.LastFsyncMs > zab.SlowDiskLimit(tick*int64(e.InitLimit), tick*int64(e.SyncLimit))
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

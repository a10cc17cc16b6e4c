package probes

import (
	"slices"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// slowDiskSeconds is the age of a disk operation at which a disk is no longer relied on, even if a long syncLimit still tolerates it.
const slowDiskSeconds = 10

// Working reports whether a server's disk can be relied on.
func Working(c feature.Condition) bool {
	return !c.DiskStalled && !c.SnapshotsStalled && c.DiskWaitSeconds < slowDiskSeconds
}

// Voters is the state of an ensemble's voters at one moment.
type Voters struct {
	Rule   quorum.Rule
	Leader messages.ServerID
	// InSync reports whether a voter has the leader's transactions and logs new ones.
	InSync func(messages.ServerID) bool
	// Conditions has an entry for each server that has responded. A server without an entry is not relied on in an election.
	Conditions map[messages.ServerID]feature.Condition
}

// Reliable reports whether a quorum can rely on a voter.
func (v Voters) Reliable(id messages.ServerID) bool {
	c := v.Conditions[id]
	return v.InSync(id) && Working(c) && !c.Unsteady
}

// Remaining returns the voters that a quorum can rely on after the loss of a server. A slow disk only delays writes, but it may prevent the
// election that the loss of the leader requires. A voter with unusable files fails at the next election or log segment.
func (v Voters) Remaining(lost messages.ServerID) func(messages.ServerID) bool {
	return func(id messages.ServerID) bool {
		return id != lost && v.Reliable(id) && !v.Conditions[id].FilesUnusable && (lost != v.Leader || !v.Conditions[id].DiskSlow)
	}
}

// Survives reports whether writes would continue after the loss of a server.
func (v Voters) Survives(lost messages.ServerID) bool {
	stays := v.Remaining(lost)
	if stays(v.Leader) {
		return v.Rule.Quorum(stays)
	}
	return v.CanElect(stays)
}

// SurvivesAny reports whether writes would continue after the loss of any one voter.
func (v Voters) SurvivesAny() bool {
	return !slices.ContainsFunc(v.Rule.Voters(), func(lost messages.ServerID) bool { return !v.Survives(lost) })
}

// CanElect reports whether a set of voters includes a quorum whose members all have election links to each other.
func (v Voters) CanElect(among func(messages.ServerID) bool) bool {
	if !v.Rule.Quorum(among) {
		return false
	}
	broken := v.Unlinked(among)
	// At most one end of a broken link is in such a quorum.
	return len(broken) == 0 || slices.ContainsFunc(broken[0][:], func(end messages.ServerID) bool {
		return v.CanElect(func(id messages.ServerID) bool { return id != end && among(id) })
	})
}

// Unlinked returns the pairs of voters in a set that have no election link, in ascending order.
func (v Voters) Unlinked(among func(messages.ServerID) bool) (pairs [][2]messages.ServerID) {
	set := slices.DeleteFunc(slices.Clone(v.Rule.Voters()), func(id messages.ServerID) bool { return !among(id) })
	for i, x := range set {
		for _, y := range set[i+1:] {
			if !v.linked(x, y) || !v.linked(y, x) {
				pairs = append(pairs, [2]messages.ServerID{x, y})
			}
		}
	}
	return pairs
}

func (v Voters) linked(from, to messages.ServerID) bool {
	c, known := v.Conditions[from]
	return known && c.Linked(to)
}

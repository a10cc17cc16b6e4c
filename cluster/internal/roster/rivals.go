package roster

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Two ensembles can claim the same server: after an accidental second bootstrap, after a deliberate rebuild, and after most directories
// were replaced by ones without an identity. The functions here tell these cases apart by the two rosters.
//
// An ensemble's age comes from the wall clock of the leader that created its id. An ensemble counts as rebuilt if it started from a backup
// or a standalone server and has two directories, or if it has three and one of them has the old server's id. An import from ZooKeeper does
// not count, because a reset member repeats it without a command. A stopped server resumes after ten seconds without contact with the older
// ensemble, but only if Displaced holds.

// Origin is the kind of data that an ensemble had when its id was created. It is stored in the two lowest bits of the id, because earlier
// releases reject a roster with new fields. Those releases create only odd ids.
type Origin uint64

// The origins of an ensemble id.
const (
	Upgraded Origin = 0 // the members had been serving without an id
	Empty    Origin = 1 // the founders had no data or only ZooKeeper's, or the origin is unknown
	Seeded   Origin = 2 // the first leader had restored, recovered or standalone data
)

// NewID returns an ensemble id that consists of random bits and an origin.
func NewID(random uint64, o Origin) messages.EnsembleID {
	return messages.EnsembleID(random&^3 | 4 | uint64(o))
}

func originOf(r messages.Roster) Origin {
	if r.Ensemble&1 != 0 {
		return Empty
	}
	return Origin(r.Ensemble & 3)
}

// minRebuilt is the number of directories from which an ensemble that started empty counts as deliberately rebuilt.
const minRebuilt = 3

// Claims reports whether the other server belongs to an older ensemble that lists this server (own) at its address.
//
// It returns false if this server's ensemble has admitted a directory at the other server's address. In that case the other server is
// running on an old or wrong volume, and one wrong volume must not stop a healthy ensemble.
func Claims(other, own *messages.Credentials) bool {
	if !Conflict(own.Roster, other.Roster) || other.Roster.CreatedMs >= own.Roster.CreatedMs || Succeeds(own, other) {
		return false
	}
	self, _ := Entry(own.Roster, own.Server)
	if listed, _ := Entry(other.Roster, own.Server); self.Address == "" || listed.Address != self.Address {
		return false
	}
	here, _ := Entry(own.Roster, other.Server)
	there, _ := Entry(other.Roster, other.Server)
	return here.Directory == 0 || here.Address != there.Address
}

// Supersedes reports whether this server (own) must stop serving. Claims must hold for the other server, and claimants is the number of
// running servers of that ensemble for which it holds.
//
// One claimant stops an ensemble that may be a second bootstrap by accident. An ensemble that was rebuilt deliberately stops only if the
// claimants may be enough to elect a leader of their own.
func Supersedes(other, own *messages.Credentials, claimants int) bool {
	admitted := len(directories(own.Roster))
	successor, _ := Entry(own.Roster, other.Server)
	rebuilt := originOf(own.Roster) == Seeded && admitted > 1 || successor.Directory != 0 && admitted >= minRebuilt
	return !rebuilt || claimants > max(1, displaced(other.Roster, own.Roster))
}

// Displaced reports whether an ensemble (own) has taken the addresses of most of an older ensemble's directories, so that the remaining
// ones cannot elect a leader.
func Displaced(older, own messages.Roster) bool {
	return 2*displaced(older, own) > len(directories(older))
}

func displaced(older, own messages.Roster) (n int) {
	taken := directories(own)
	for _, e := range directories(older) {
		if slices.ContainsFunc(taken, func(t messages.RosterEntry) bool { return t.Address == e.Address }) {
			n++
		}
	}
	return n
}

// directories returns the entries of the present and former members that have a directory.
func directories(r messages.Roster) []messages.RosterEntry {
	return slices.DeleteFunc(slices.Clone(r.Entries), func(e messages.RosterEntry) bool { return e.Directory == 0 || e.Address == "" })
}

// Succeeds reports whether the other server's ensemble is this server's (own) ensemble under a newer id. That happens if most
// directories were replaced by ones without an identity, and those get an id before they meet a directory that still has the former id. The
// newer roster then lists this server at its address, without a directory.
func Succeeds(other, own *messages.Credentials) bool {
	newer, former := other.Roster, own.Roster
	if !Conflict(former, newer) || originOf(newer) != Upgraded || newer.CreatedMs <= former.CreatedMs {
		return false
	}
	self, _ := Entry(former, own.Server)
	listed, _ := Entry(newer, own.Server)
	later := func(e messages.RosterEntry) bool { return e.Version.Epoch() >= newer.Epoch }
	return self.Address != "" && listed.Address == self.Address && listed.Directory == 0 && !slices.ContainsFunc(former.Entries, later)
}

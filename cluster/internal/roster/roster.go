package roster

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

func search(r messages.Roster, server messages.ServerID) (int, bool) {
	return slices.BinarySearchFunc(r.Entries, server, func(e messages.RosterEntry, id messages.ServerID) int {
		return cmp.Compare(e.Server, id)
	})
}

// Entry returns the entry for a server id. If there is none, found is false and only Server is set.
func Entry(r messages.Roster, server messages.ServerID) (e messages.RosterEntry, found bool) {
	if i, found := search(r, server); found {
		return r.Entries[i], true
	}
	return messages.RosterEntry{Server: server}, false
}

func with(r messages.Roster, e messages.RosterEntry) messages.Roster {
	i, found := search(r, e.Server)
	if r.Entries = slices.Clone(r.Entries); found {
		r.Entries[i] = e
	} else {
		r.Entries = slices.Insert(r.Entries, i, e)
	}
	return r
}

// Write returns the roster with an entry added or replaced in the given epoch. The entry gets a higher version than all others.
func Write(r messages.Roster, e messages.RosterEntry, epoch uint32) messages.Roster {
	e.Version = messages.MakeZxid(epoch, 0)
	for _, other := range r.Entries {
		e.Version = max(e.Version, other.Version)
	}
	e.Version++
	return with(r, e)
}

// Equal reports whether two rosters are identical.
func Equal(a, b messages.Roster) bool {
	return a.Ensemble == b.Ensemble && a.Epoch == b.Epoch && a.Confirmed == b.Confirmed && slices.Equal(a.Entries, b.Entries)
}

// Conflict reports whether two rosters belong to different ensembles.
func Conflict(a, b messages.Roster) bool {
	return a.Confirmed && b.Confirmed && a.Ensemble != b.Ensemble
}

// Merge returns a roster that consists of own, updated with the newer entries of other. The argument other is ignored if it is
// unconfirmed or belongs to a different ensemble.
func Merge(own, other messages.Roster) messages.Roster {
	switch {
	case !other.Confirmed || Conflict(own, other):
		return own
	case !own.Confirmed:
		return other
	}
	for _, e := range other.Entries {
		if known, _ := Entry(own, e.Server); e.Version > known.Version {
			own = with(own, e)
		}
	}
	return own
}

// Standing indicates whether a data directory may vote.
type Standing uint8

const (
	// Voting means that the server with this directory counts toward quorums, if the membership lists that server as a voter.
	Voting Standing = iota
	// New means that the server with this directory may follow a leader, but counts toward quorums only after the directory is admitted.
	New
	// Replaced means that another directory has taken over the server id.
	Replaced
)

// StandingOf returns the standing of a server's directory. The roster r must already include everything in that server's own roster.
func StandingOf(c *messages.Credentials, r messages.Roster) Standing {
	e, listed := Entry(r, c.Server)
	switch {
	case !r.Confirmed, e.Directory == c.Directory && e.Admitted:
		return Voting
	case e.Directory != 0 && e.Directory != c.Directory && c.Admitted && !swapped(c, e, r):
		return Replaced
	case c.Trusted:
		return Voting
	case e.Directory == 0 && c.Member: // a member's directory that was stored without an identity
		return Voting
	case !listed && c.Empty: // no directory can have acknowledged anything under this id
		return Voting
	}
	return New
}

// swapped reports whether the leader that gave a server id to another directory (e) moved this directory to another id. The directory
// was then not replaced, and it is new if it returns to its former id.
func swapped(c *messages.Credentials, e messages.RosterEntry, r messages.Roster) bool {
	uses := slices.DeleteFunc(slices.Clone(r.Entries), func(other messages.RosterEntry) bool { return other.Directory != c.Directory })
	return len(uses) == 1 && uses[0].Version.Epoch() == e.Version.Epoch()
}

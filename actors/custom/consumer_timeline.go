package custom

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// Timelines describes the points at which the history of the data went back: a restore of a backup, or `troupe recover`. Each of them
// starts a timeline, whose id is its first zxid. The initial timeline has the id 0, and the zero Timelines has no other.
type Timelines struct {
	forks []fork // sorted by start; never modified
}

// fork is the start of a timeline.
type fork struct {
	start messages.Zxid
	kept  messages.Zxid // the last transaction that the timeline has inherited; 0 for a restore, which replaces all data
}

// Of returns the id of the timeline that a zxid belongs to. Of several restores into the running ensemble, only the last one is known.
func (t Timelines) Of(zxid messages.Zxid) messages.Zxid {
	for _, f := range slices.Backward(t.forks) {
		if f.start <= zxid {
			return f.start
		}
	}
	return 0
}

// Abandoned reports whether a reader that has seen the transactions up to a zxid may have seen changes that were undone afterward.
func (t Timelines) Abandoned(zxid messages.Zxid) bool {
	return slices.ContainsFunc(t.forks, func(f fork) bool {
		return f.kept < zxid && zxid < f.start && (f.kept == 0 || zxid.Epoch() < f.start.Epoch())
	})
}

func (t Timelines) with(f fork) Timelines {
	at, known := slices.BinarySearchFunc(t.forks, f, func(a, b fork) int { return cmp.Compare(a.start, b.start) })
	if known {
		return t
	}
	return Timelines{slices.Insert(slices.Clone(t.forks), at, f)}
}

// timelinesOf derives the timelines from a tree. It needs no record of its own, so all members have the same result.
func timelinesOf(t *tree.Tree) (all Timelines) {
	origin := originOf(t)
	if origin != 0 {
		all = all.with(fork{start: origin})
	}
	mark, _ := persistence.RecoveryMarkOf(t) // the quorum peer logs an unreadable mark
	for _, f := range mark.Forks() {
		all = all.with(fork{start: messages.MakeZxid(f.Epoch, 1), kept: f.LastZxid})
	}
	// A restore into a running server becomes the mzxid of every node. Clients have no reason to change the values of these nodes.
	for _, path := range []string{messages.RootPath, messages.SystemPath, messages.QuotaPath, consumersPath} {
		if n, ok := t.LookupString(path); ok && persistence.IsRestore(n.Mzxid()) && n.Mzxid() > origin {
			all = all.with(fork{start: n.Mzxid()})
		}
	}
	return all
}

// originOf returns the first timeline of data that `serve --restore` has initialized, and otherwise 0. The result is above the zxids in
// the backup and below all later ones. On an ensemble it is not the zxid of the restore, which is in epoch 0.
func originOf(t *tree.Tree) messages.Zxid {
	if t.ForkPoint() == 0 {
		return 0
	}
	return persistence.RestoreZxidAlone(0, t.ForkPoint())
}

package roster

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Features lists the last known features of each server, sorted by id. It is separate from the roster's entries, because a message cannot
// gain a field. A list is never modified, so it can be shared.
type Features []messages.FeatureEntry

func (f Features) search(server messages.ServerID) (int, bool) {
	return slices.BinarySearchFunc(f, server, func(e messages.FeatureEntry, id messages.ServerID) int { return cmp.Compare(e.Server, id) })
}

func (f Features) entry(server messages.ServerID) messages.FeatureEntry {
	if i, found := f.search(server); found {
		return f[i]
	}
	return messages.FeatureEntry{Server: server}
}

func (f Features) with(e messages.FeatureEntry) Features {
	i, found := f.search(e.Server)
	if f = slices.Clone(f); !found {
		return slices.Insert(f, i, e)
	}
	f[i] = e
	return f
}

// Of returns the features of a server, or 0 if they are unknown.
func (f Features) Of(server messages.ServerID) messages.Features { return f.entry(server).Features }

// NewMembers is the id of the entry that holds the features which a member is assumed to have until it first connects.
const NewMembers messages.ServerID = 0

// Assumed returns the features of a server or, if they are unknown, those of the entry NewMembers.
func (f Features) Assumed(server messages.ServerID) messages.Features {
	return cmp.Or(f.Of(server), f.Of(NewMembers))
}

// Lack reports whether a member is known to lack a feature.
func (f Features) Lack(members messages.Membership, feature messages.Features) bool {
	return slices.ContainsFunc(members.Members, func(m messages.Member) bool { return f.Of(m.ID) != 0 && f.Of(m.ID)&feature == 0 })
}

// Write returns the list with the features that a server has in the given epoch. The entry gets a higher version than all others.
func (f Features) Write(server messages.ServerID, features messages.Features, epoch uint32) Features {
	version := messages.MakeZxid(epoch, 0)
	for _, other := range f {
		version = max(version, other.Version)
	}
	return f.with(messages.FeatureEntry{Server: server, Features: features, Version: version + 1})
}

// Merge returns the list updated with the newer entries of other. Of two entries with the same version, the common features remain, so
// the order of merges does not matter.
func (f Features) Merge(other Features) Features {
	for _, e := range other {
		known := f.entry(e.Server)
		if e.Version == known.Version {
			e.Features &= known.Features
		}
		if e.Version >= known.Version && e != known {
			f = f.with(e)
		}
	}
	return f
}

package auth

import (
	"hash/maphash"
	"math/bits"
	"net/netip"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// This file keeps the cost of an ACL with hundreds of entries linear in its length. Nothing is cached between calls, so a changed ACL or a
// new identity takes effect immediately.

// shortACL is the maximum length of a list for which plain nested loops are fastest.
const shortACL = 8

// allowedByLong is Allowed for a long list. It looks up the provider and prepares the client's identities once for each run of entries
// that have the same scheme.
func (r *Registry) allowedByLong(acl []messages.ACL, perms messages.Perm, ids []messages.Identity) bool {
	for len(acl) > 0 {
		scheme, n := acl[0].ID.Scheme, 1
		for n < len(acl) && acl[n].ID.Scheme == scheme {
			n++
		}
		if r.allowedByRun(acl[:n], perms, ids) {
			return true
		}
		acl = acl[n:]
	}
	return false
}

// allowedByRun is Allowed for entries that all have the same scheme.
func (r *Registry) allowedByRun(run []messages.ACL, perms messages.Perm, ids []messages.Identity) bool {
	scheme := run[0].ID.Scheme
	switch p := r.providers[scheme].(type) {
	case nil:
		return scheme == messages.SchemeWorld && grants(run, perms, func(aclID string) bool { return aclID == messages.WorldAnyone })
	case *Digest:
		var filter idFilter
		for i := range ids {
			filter.add(ids[i].ID)
		}
		return grants(run, perms, func(aclID string) bool {
			return filter.mayContain(aclID) && slices.Contains(ids, messages.Identity{Scheme: scheme, ID: aclID})
		})
	case IP:
		return hasID(ids, scheme, func(id string) bool {
			addr, err := netip.ParseAddr(id)
			addr = addr.Unmap()
			return err == nil && grants(run, perms, func(aclID string) bool { return covers(aclID, addr) })
		})
	default:
		return hasID(ids, scheme, func(id string) bool {
			return grants(run, perms, func(aclID string) bool { return p.Matches(id, aclID) })
		})
	}
}

// grants reports whether an entry has one of perms and an id that matches.
func grants(run []messages.ACL, perms messages.Perm, matches func(aclID string) bool) bool {
	for i := range run {
		if run[i].Perms&perms != 0 && matches(run[i].ID.ID) {
			return true
		}
	}
	return false
}

// hasID reports whether an identity has the scheme and an id that matches.
func hasID(ids []messages.Identity, scheme string, matches func(id string) bool) bool {
	for i := range ids {
		if ids[i].Scheme == scheme && matches(ids[i].ID) {
			return true
		}
	}
	return false
}

// idFilter is a Bloom filter for digest ids. These end with a hash in base64, so two of its characters serve as the filter's hash.
type idFilter [64]uint64

func filterBit(id string) (word int, bit uint64) {
	const back = 6 // the last four characters may be padding
	if len(id) < back {
		return 0, 1
	}
	return int(id[len(id)-back] % 64), 1 << (id[len(id)-back+1] % 64)
}

func (f *idFilter) add(id string) {
	word, bit := filterBit(id)
	f[word] |= bit
}

func (f *idFilter) mayContain(id string) bool {
	word, bit := filterBit(id)
	return f[word]&bit != 0
}

// repeats finds the entries of a list that equal an earlier entry. For a long list it uses a hash table with linear probing, which is
// several times faster to fill than a map of entries.
type repeats struct {
	list  []messages.ACL
	table []int32 // an index into list, plus one; at most half full; nil for a short list
}

// repeatsSeed is random, so that a client cannot choose entries that collide. It does not affect any result.
var repeatsSeed = maphash.MakeSeed()

func newRepeats(list []messages.ACL) repeats {
	if len(list) <= shortACL {
		return repeats{list: list}
	}
	return repeats{list: list, table: make([]int32, 2<<bits.Len(uint(len(list))))}
}

// at reports whether entry i equals an earlier entry. It must be called for each index in ascending order.
func (r *repeats) at(i int) bool {
	entry := r.list[i]
	if r.table == nil {
		return slices.Contains(r.list[:i], entry)
	}
	mask := uint64(len(r.table) - 1)
	for at := maphash.Comparable(repeatsSeed, entry) & mask; ; at = (at + 1) & mask {
		if r.table[at] == 0 {
			r.table[at] = int32(i + 1)
			return false
		}
		if r.list[r.table[at]-1] == entry {
			return true
		}
	}
}

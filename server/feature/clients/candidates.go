package clients

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// maxEphemerals is the maximum number of ephemerals scanned to find lock queues. The tree itself is not walked.
const maxEphemerals = 200_000

// candidate is a node whose children are sequential ephemerals.
type candidate struct {
	path   string
	length int
	places []Place // the first entries, by sequence number
}

// keptPlaces is the number of entries kept per candidate. It is enough to determine who holds a lock.
const keptPlaces = 8

// candidates returns the possible lock queues, longest first. The result all is true if every ephemeral was scanned.
func candidates(shared *tree.Shared) (list []*candidate, all bool) {
	byPath := map[string]*candidate{}
	scanned := 0
	all = eachEphemeral(shared, func(t *tree.Tree, session messages.SessionID, path string) bool {
		if scanned++; scanned > maxEphemerals {
			return false
		}
		parent, name := messages.ParentPath(path), messages.BaseName(path)
		node, ok := t.LookupString(parent)
		if !ok {
			return true
		}
		sequence, ok := sequenceOf(name, node.Creates())
		if !ok {
			return true
		}
		c := byPath[parent]
		if c == nil {
			c = &candidate{path: parent}
			byPath[parent] = c
			list = append(list, c)
		}
		c.add(Place{Name: name, Sequence: sequence, Session: ID(session)})
		return true
	})
	slices.SortFunc(list, func(a, b *candidate) int { return cmp.Or(cmp.Compare(b.length, a.length), cmp.Compare(a.path, b.path)) })
	return list, all
}

func (c *candidate) add(p Place) {
	c.length++
	at, _ := slices.BinarySearchFunc(c.places, p, func(a, b Place) int { return cmp.Compare(a.Sequence, b.Sequence) })
	if at < keptPlaces {
		c.places = slices.Insert(c.places, at, p)
		c.places = c.places[:min(len(c.places), keptPlaces)]
	}
}

// eachEphemeral calls yield for each ephemeral until yield returns false, and reports whether it visited all of them. It locks the tree
// for one batch at a time, so ephemerals that are created or deleted meanwhile may be missed.
func eachEphemeral(shared *tree.Shared, yield func(*tree.Tree, messages.SessionID, string) bool) bool {
	var owners []messages.SessionID
	shared.Read(func(t *tree.Tree) { owners = t.EphemeralOwners() })
	more := true
	for skip := 0; more && len(owners) > 0; {
		shared.Read(func(t *tree.Tree) {
			for remaining := batchSize; more && remaining > 0 && len(owners) > 0; {
				paths := t.EphemeralPage(owners[0], skip, remaining)
				for _, path := range paths {
					more = more && yield(t, owners[0], path)
				}
				skip += len(paths)
				if len(paths) < remaining {
					owners, skip = owners[1:], 0
				}
				remaining -= max(len(paths), 1)
			}
		})
	}
	return more
}

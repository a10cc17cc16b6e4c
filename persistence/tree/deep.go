package tree

import (
	"hash/maphash"
	"strings"
	"sync/atomic"
)

// deepPath is the minimum number of components for which a lookup uses deepParents.
const deepPath = 16

// deepParents holds hints for the parents of deep nodes, indexed by the hash of the parent's path. Verifying a hint needs neither a hash
// nor an index lookup for each component, and so is several times faster than walking down from the root. A wrong hint is harmless, so
// hints are never invalidated. They are atomic because concurrent readers update them.
type deepParents [1024]atomic.Uint32

// findDeep is find for a path that starts with a slash and has many components.
func (t *Tree) findDeep(path string) uint32 {
	slash := strings.LastIndexByte(path, '/')
	hint := &t.deep[maphash.String(t.seed, path[:slash])%uint64(len(t.deep))]
	parent := hint.Load()
	if !t.isAt(path[:slash], Hint(parent)) {
		if parent = t.findBelow(rootSlot, path[:slash]); parent == none {
			return none
		}
		hint.Store(parent)
	}
	return t.findChild(parent, path[slash+1:])
}

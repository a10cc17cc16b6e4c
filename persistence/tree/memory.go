package tree

import (
	"slices"
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
)

// The memory that each kind of item takes, in bytes.
const (
	// The index is at least 64% full while it grows.
	nodeMemory  = int64(unsafe.Sizeof(node{})) + int64(unsafe.Sizeof(place{}))*100/64
	dirMemory   = int64(unsafe.Sizeof(dir{}))
	extraMemory = int64(unsafe.Sizeof(extra{}))
	// The following include an estimate for map entries and for the unused capacity of slices.
	sessionMemory  = 160
	aclMemory      = 96
	ownEntryMemory = 48
)

// MemorySize returns the bytes of memory that the tree's contents take: nodes, names, values, ACLs, sessions and the index. It takes
// constant time. Space that deleted nodes have left is not counted, because later writes reuse it, so every deletion lowers the result.
func (t *Tree) MemorySize() int64 {
	return int64(t.nodes.live)*nodeMemory + int64(t.dirs.live)*dirMemory + int64(t.extras.live)*extraMemory +
		t.arena.live + t.arena.own.memory + t.acls.memory + int64(t.SessionCount())*sessionMemory
}

// NodeMemory estimates how much a childless node adds to MemorySize, without its ACL. The lengths are in bytes.
func NodeMemory(nameLength, dataLength int, owner messages.Owner) int64 {
	size := nodeMemory + int64(wholeUnits(entryHead+2+nameLength)+dataLength)
	if owner != 0 {
		size += extraMemory
	}
	return size
}

// ACLGrowth returns how much MemorySize changes if a node's ACL changes from old to list. old is nil for a new node. Nodes share equal
// ACLs, so a list takes memory only for its first node.
func (t *Tree) ACLGrowth(old, list []messages.ACL) (bytes int64) {
	if old != nil && slices.Equal(old, list) {
		return 0
	}
	if t.acls.users(list) == 0 {
		bytes += listMemory(list)
	}
	if old != nil && t.acls.users(old) == 1 {
		bytes -= listMemory(old)
	}
	return bytes
}

// listMemory returns the memory of one entry of the ACL table.
func listMemory(list []messages.ACL) int64 {
	size := aclMemory + int64(len(list))*int64(unsafe.Sizeof(messages.ACL{}))
	for i := range list {
		size += int64(len(list[i].ID.Scheme)+len(list[i].ID.ID)+15) &^ 15
	}
	return size
}

// users returns the number of nodes that have the list.
func (t *aclTable) users(list []messages.ACL) uint32 {
	if t.last != none && slices.Equal(t.entries[t.last].list, list) {
		return t.entries[t.last].refs
	}
	id, ok := t.byHash[hashACL(list)]
	for ; ok && id != none; id = t.entries[id].next {
		if slices.Equal(t.entries[id].list, list) {
			return t.entries[id].refs
		}
	}
	return 0
}

package watch

import (
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
)

// The memory of a record and of a path without its name, in bytes. Each has a slot in an index, which is about half full.
const (
	recordMemory = int64(unsafe.Sizeof(record{}) + 2*unsafe.Sizeof(slot{}))
	pathMemory   = int64(unsafe.Sizeof(pathEntry{}) + 2*unsafe.Sizeof(slot{}))
)

// nameMemory includes the allocator's rounding, which is up to an eighth.
func nameMemory(length int) int64 { return int64(length + length/8 + 8) }

// MaxMemory returns the most memory in bytes that a number of new watches take if their paths have the given total length.
func MaxMemory(watches, length int) int64 {
	return int64(watches)*(recordMemory+pathMemory+nameMemory(0)) + int64(length+length/8)
}

// Memory returns the bytes of memory that all watches take. Space that removed watches have left is not counted, because it is reused.
func (t *Table) Memory() int64 { return t.memory }

// ConnMemory returns the number of paths that a connection watches, and the bytes of memory that they would take without the other
// connections.
func (t *Table) ConnMemory(conn messages.ConnID) (paths int, bytes int64) {
	c, ok := t.byConn[conn]
	if !ok {
		return 0, 0
	}
	ce := t.conns.at(c)
	return ce.paths, ce.memory
}

// ConnPeak returns the most bytes that ConnMemory has had for a connection since it last had no watches.
func (t *Table) ConnPeak(conn messages.ConnID) int64 {
	if c, ok := t.byConn[conn]; ok {
		return t.conns.at(c).peak
	}
	return 0
}

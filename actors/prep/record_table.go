package prep

import (
	"hash/maphash"
	"math/bits"
)

// recordTable maps paths to the records of the overlay. Each write adds, reads and removes a record, and a Go map would copy the record
// for each of these steps and whenever it grows. Here records stay in place, and an index with linear probing leads to them.
//
// The hash has a random seed, so that clients cannot choose paths that collide. No result depends on it. The zero value is empty.
type recordTable struct {
	buckets []bucket // a power of two, at most half of them in use
	chunks  []*[chunkEntries]entry
	used    uint32 // entries that have ever been in use; they are numbered from 1
	free    uint32 // the first of the unused entries among them, or 0
	count   int
}

const (
	chunkEntries = 64
	minBuckets   = 1024
)

var pathSeed = maphash.MakeSeed()

type bucket struct{ hash, entry uint32 } // entry 0 marks an empty bucket

type entry struct {
	record
	path       string
	hash       uint32
	number     uint32 // of this entry or, if it is unused, of the next unused one
	prev, next *entry // siblings; see newChildren
}

func (t *recordTable) at(n uint32) *entry { return &t.chunks[(n-1)/chunkEntries][(n-1)%chunkEntries] }

func (t *recordTable) mask() uint32 { return uint32(len(t.buckets) - 1) }

// probe returns the bucket and the entry of a path, or the bucket in which it belongs and nil.
func (t *recordTable) probe(path string, hash uint32) (uint32, *entry) {
	mask := t.mask()
	for i := hash & mask; ; i = (i + 1) & mask {
		b := t.buckets[i]
		if b.entry == 0 {
			return i, nil
		}
		if b.hash == hash {
			if e := t.at(b.entry); e.path == path {
				return i, e
			}
		}
	}
}

// find returns the entry of a path, or nil. An entry is valid until it is removed.
func (t *recordTable) find(path string) *entry {
	if t.count == 0 {
		return nil
	}
	_, e := t.probe(path, uint32(maphash.Comparable(pathSeed, path)))
	return e
}

// findHinted is like find, but needs no search if hint is still the number of the path's entry.
func (t *recordTable) findHinted(path string, hint uint32) *entry {
	if hint != 0 && hint <= t.used {
		if e := t.at(hint); e.path == path && path != "" {
			return e
		}
	}
	return t.find(path)
}

// findOrAdd returns the entry of a path. A new entry has a zero record.
func (t *recordTable) findOrAdd(path string) (e *entry, found bool) {
	if !t.hasRoom(1) {
		t.grow(1)
	}
	hash := uint32(maphash.Comparable(pathSeed, path))
	i, e := t.probe(path, hash)
	if e != nil {
		return e, true
	}
	n := t.free
	if n == 0 {
		if t.used%chunkEntries == 0 {
			t.chunks = append(t.chunks, new([chunkEntries]entry))
		}
		t.used++
		n = t.used
	}
	e = t.at(n)
	t.free = e.number
	e.path, e.hash, e.number = path, hash, n
	t.buckets[i] = bucket{hash, n}
	t.count++
	return e, false
}

func (t *recordTable) hasRoom(entries int) bool { return 2*(t.count+entries) <= len(t.buckets) }

// grow makes room for that many further entries.
func (t *recordTable) grow(entries int) {
	old := t.buckets
	t.buckets = make([]bucket, max(2<<bits.Len(uint(t.count+entries-1)), minBuckets))
	clear(t.buckets) // takes the page faults now; a search would cause two for each page, one to read and one to write
	mask := t.mask()
	for _, b := range old {
		if b.entry == 0 {
			continue
		}
		i := b.hash & mask
		for t.buckets[i].entry != 0 {
			i = (i + 1) & mask
		}
		t.buckets[i] = b
	}
}

// remove deletes an entry. Later buckets move into the gap if their search passes it, so that no search ends too early.
func (t *recordTable) remove(e *entry) {
	mask := t.mask()
	gap := e.hash & mask
	for t.buckets[gap].entry != e.number {
		gap = (gap + 1) & mask
	}
	*e = entry{number: t.free}
	t.free = t.buckets[gap].entry
	t.count--
	for i := (gap + 1) & mask; t.buckets[i].entry != 0; i = (i + 1) & mask {
		if b := t.buckets[i]; (i-b.hash)&mask >= (i-gap)&mask {
			t.buckets[gap], gap = b, i
		}
	}
	t.buckets[gap] = bucket{}
}

// all yields the paths and records in an unspecified order.
func (t *recordTable) all(yield func(string, record) bool) {
	for _, b := range t.buckets {
		if b.entry == 0 {
			continue
		}
		if e := t.at(b.entry); !yield(e.path, e.record) {
			return
		}
	}
}

package order

import (
	"slices"
	"sort"
	"unsafe"
)

// List holds names in byte order. It uses about 8 bytes per name, in addition to the name itself.
type List struct {
	count  int
	chunks []*chunk
	sizes  []int32 // number of names in each chunk
}

// Len returns the number of names.
func (l *List) Len() int { return l.count }

// Before returns the number of names that sort before name.
func (l *List) Before(name string) int {
	c, at := l.find(name)
	for _, size := range l.sizes[:c] {
		at += int(size)
	}
	return at
}

// From iterates over the names, starting at index first. The name bytes are valid until the next change to the list.
func (l *List) From(first int, yield func(name []byte, id uint32) bool) {
	for c, size := range l.sizes {
		if first >= int(size) {
			first -= int(size)
			continue
		}
		chunk := l.chunks[c]
		for i := first; i < len(chunk.ids); i++ {
			if !yield(chunk.name(i), chunk.ids[i]) {
				return
			}
		}
		first = 0
	}
}

// find returns the chunk and the index within it of the first name that is greater than or equal to name. If there is none, chunk is
// len(l.chunks).
func (l *List) find(name string) (chunk, at int) {
	n := len(l.chunks)
	if n == 0 || l.chunks[n-1].last() < name { // names often arrive in sorted order
		return n, 0
	}
	chunk = sort.Search(n-1, func(i int) bool { return l.chunks[i].last() >= name })
	return chunk, l.chunks[chunk].find(name)
}

// Insert adds a name, which must not be in the list.
func (l *List) Insert(name string, id uint32) {
	c, at := l.find(name)
	if c == len(l.chunks) {
		l.append(name, id)
		return
	}
	l.count++
	if full := l.chunks[c]; len(full.ids) == maxChunk {
		l.chunks, l.sizes = slices.Insert(l.chunks, c+1, full.split()), slices.Insert(l.sizes, c+1, maxChunk/2)
		if l.sizes[c] = maxChunk / 2; at > maxChunk/2 {
			c, at = c+1, at-maxChunk/2
		}
	}
	l.chunks[c].insert(at, name, id)
	l.sizes[c]++
}

// append adds a name at the end. No name in the list may sort after it.
func (l *List) append(name string, id uint32) {
	c := len(l.chunks) - 1
	if c < 0 || len(l.chunks[c].ids) == maxChunk {
		l.chunks, l.sizes = append(l.chunks, &chunk{}), append(l.sizes, 0)
		c++
	}
	l.chunks[c].insert(len(l.chunks[c].ids), name, id)
	l.sizes[c]++
	l.count++
}

// Remove removes a name and reports whether it was in the list.
func (l *List) Remove(name string) bool {
	c, at := l.find(name)
	if c == len(l.chunks) || text(l.chunks[c].name(at)) != name {
		return false
	}
	l.count--
	l.chunks[c].remove(at)
	if l.sizes[c]--; l.sizes[c] == 0 {
		l.chunks, l.sizes = slices.Delete(l.chunks, c, c+1), slices.Delete(l.sizes, c, c+1)
	}
	return true
}

// text returns b as a string without copying it.
func text(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

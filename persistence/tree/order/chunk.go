package order

import (
	"slices"
	"sort"
)

// maxChunk is the maximum number of names in a chunk. An insertion moves half of them on average.
const maxChunk = 256

// chunk holds consecutive names of a List.
type chunk struct {
	ids  []uint32
	ends []uint32 // end offset of each name in text
	text []byte
}

func (c *chunk) start(i int) uint32 {
	if i == 0 {
		return 0
	}
	return c.ends[i-1]
}

func (c *chunk) name(i int) []byte { return c.text[c.start(i):c.ends[i]] }

func (c *chunk) last() string { return text(c.name(len(c.ids) - 1)) }

// find returns the index of the first name that is greater than or equal to name.
func (c *chunk) find(name string) int {
	return sort.Search(len(c.ids), func(i int) bool { return text(c.name(i)) >= name })
}

func (c *chunk) insert(at int, name string, id uint32) {
	start, size := c.start(at), uint32(len(name))
	c.text = slices.Insert(c.text, int(start), []byte(name)...)
	c.ids = slices.Insert(c.ids, at, id)
	c.ends = slices.Insert(c.ends, at, start)
	for i := at; i < len(c.ends); i++ {
		c.ends[i] += size
	}
}

func (c *chunk) remove(at int) {
	start, end := c.start(at), c.ends[at]
	c.text = slices.Delete(c.text, int(start), int(end))
	c.ids = slices.Delete(c.ids, at, at+1)
	c.ends = slices.Delete(c.ends, at, at+1)
	for i := at; i < len(c.ends); i++ {
		c.ends[i] -= end - start
	}
}

// split moves the second half of the names to a new chunk and returns it.
func (c *chunk) split() *chunk {
	const half = maxChunk / 2
	cut := c.ends[half-1]
	second := &chunk{ids: slices.Clone(c.ids[half:]), ends: slices.Clone(c.ends[half:]), text: slices.Clone(c.text[cut:])}
	for i := range second.ends {
		second.ends[i] -= cut
	}
	c.ids, c.ends, c.text = c.ids[:half], c.ends[:half], c.text[:cut]
	return second
}

package watch

import "math/bits"

// index is a hash table from 32-bit keys to pool indexes, with linear probing. Several entries may have the same key. Unlike a map, it
// holds no pointers for the garbage collector to scan, and an operation usually touches a single cache line.
type index struct {
	slots []slot // the length is 0 or a power of two
	count int
}

type slot struct {
	key  uint32
	item uint32 // the pool index plus one; 0 marks a free slot
}

const minSlots = 16

// home returns the first slot to probe for a key. The multiplication spreads consecutive keys (Fibonacci hashing).
func (x *index) home(key uint32) int {
	return int(key * 0x9E3779B9 >> bits.LeadingZeros32(uint32(len(x.slots)-1)))
}

func (x *index) next(i int) int { return (i + 1) & (len(x.slots) - 1) }

// find returns the item with this key that match accepts, or none. A nil match accepts any item.
func (x *index) find(key uint32, match func(item uint32) bool) uint32 {
	if x.count == 0 {
		return none
	}
	for i := x.home(key); x.slots[i].item != 0; i = x.next(i) {
		if s := x.slots[i]; s.key == key && (match == nil || match(s.item-1)) {
			return s.item - 1
		}
	}
	return none
}

func (x *index) add(key, item uint32) {
	if x.count >= len(x.slots)/4*3 {
		x.resize(max(2*len(x.slots), minSlots))
	}
	x.place(slot{key, item + 1})
	x.count++
}

func (x *index) place(s slot) {
	i := x.home(s.key)
	for x.slots[i].item != 0 {
		i = x.next(i)
	}
	x.slots[i] = s
}

// remove deletes an entry, which must exist. Later entries move back into the gap, so that no probe ends early.
func (x *index) remove(key, item uint32) {
	gap, mask := x.home(key), len(x.slots)-1
	for x.slots[gap].item != item+1 {
		gap = x.next(gap)
	}
	for i := x.next(gap); x.slots[i].item != 0; i = x.next(i) {
		if (i-x.home(x.slots[i].key))&mask >= (i-gap)&mask {
			x.slots[gap], gap = x.slots[i], i
		}
	}
	x.slots[gap] = slot{}
	if x.count--; x.count < len(x.slots)/16 && len(x.slots) > 16*minSlots {
		x.resize(len(x.slots) / 4)
	}
}

func (x *index) resize(size int) {
	old := x.slots
	x.slots = make([]slot, size)
	for _, s := range old {
		if s.item != 0 {
			x.place(s)
		}
	}
}

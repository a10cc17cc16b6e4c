package tree

// slotMap maps slots of a snapshot to what is stored for them. Deleting leaves gaps in the numbers, so it is kept in
// pages, and the last page is remembered because records come in the order of their slots.
type slotMap[T any] struct {
	pages map[uint32]*[slotPage]T
	last  *[slotPage]T
	index uint32
}

const slotPage = 256

func (m *slotMap[T]) at(i uint32) *T {
	if p := i / slotPage; m.last == nil || m.index != p {
		if m.pages == nil {
			m.pages = map[uint32]*[slotPage]T{}
		}
		if m.pages[p] == nil {
			m.pages[p] = new([slotPage]T)
		}
		m.last, m.index = m.pages[p], p
	}
	return &m.last[i%slotPage]
}

// all yields every slot of the existing pages, in no particular order.
func (m *slotMap[T]) all(yield func(slot uint32, item *T) bool) {
	for p, page := range m.pages {
		for i := range page {
			if !yield(p*slotPage+uint32(i), &page[i]) {
				return
			}
		}
	}
}

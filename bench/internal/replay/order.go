//go:build unix

package replay

import (
	"cmp"
	"container/heap"
	"io"

	"github.com/troupekeeper/troupe/messages"
)

// Replies on different connections reach the recorder slightly out of order. These limits bound the entries that are held for sorting.
const (
	sortWindowUS    = 5_000_000
	sortWindowBytes = 16 << 20
)

// position is a point in the recorded server's history: the write with a zxid, or the state after that write.
type position struct {
	zxid  int64
	after int // 0 for the write, 1 for the state
}

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(p.zxid, q.zxid), cmp.Compare(p.after, q.after))
}

type held struct {
	position
	line, arrived int64
	weight        int
	entry         *Entry
}

type heldHeap []*held

func (h heldHeap) Len() int { return len(h) }
func (h heldHeap) Less(i, j int) bool {
	return cmp.Or(h[i].compare(h[j].position), cmp.Compare(h[i].line, h[j].line)) < 0
}
func (h heldHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *heldHeap) Push(x any)   { *h = append(*h, x.(*held)) }
func (h *heldHeap) Pop() any {
	last := len(*h) - 1
	x := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return x
}

// readSorted visits the entries in the order of execution, which the zxids of the replies reveal. Each session keeps its own order.
func readSorted(r io.Reader, visit func(*Entry) error) error {
	var (
		window            heldHeap
		weight            int
		line, now, newest int64
		sessions          = map[string]position{}
	)
	pop := func() error {
		h := heap.Pop(&window).(*held)
		weight -= h.weight
		return visit(h.entry)
	}
	err := Read(r, func(e *Entry) error {
		line, now, newest = line+1, max(now, e.At, e.Answered), max(newest, e.Zxid)
		at := position{newest, 1}
		if e.Zxid > 0 {
			at.zxid = e.Zxid
			if e.OpCode().IsWrite() && e.Code == messages.ErrOK {
				at.after = 0
			}
		}
		if previous := sessions[e.Session]; at.compare(previous) < 0 {
			at = previous
		}
		switch e.Type {
		case Request:
			sessions[e.Session] = at
		case Disconnect:
			delete(sessions, e.Session)
		}
		h := &held{position: at, line: line, arrived: now, weight: e.Weight(), entry: e}
		heap.Push(&window, h)
		for weight += h.weight; len(window) > 0 && (weight > sortWindowBytes || now-window[0].arrived > sortWindowUS); {
			if err := pop(); err != nil {
				return err
			}
		}
		return nil
	})
	for err == nil && len(window) > 0 {
		err = pop()
	}
	return err
}

package connection

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// ledger accounts for the memory held by output that clients are not reading. A buffer that several connections reference, such as an
// encoded child list or a burst of watch events, is counted once. A connection whose client keeps up never uses the ledger.
type ledger struct {
	mu       sync.Mutex
	used     int64
	total    atomic.Int64            // a copy of used that needs no lock
	buffers  map[*byte]*sharedBuffer // by the address of the last byte, which all pieces of a buffer have in common
	holdings map[messages.ConnID]*holding
}

// sharedBuffer is a buffer that pending pieces reference.
type sharedBuffer struct {
	key    *byte
	size   int64
	claims int
}

// holding is what one connection holds.
type holding struct {
	conn    messages.ConnID
	private int64   // bytes that no other connection references
	shared  int64   // total size of the claims
	claims  []claim // one for each pending piece, oldest first
	evicted bool    // the connection was ordered to close and is no longer counted
}

// claim is a piece's reference to a buffer. It is zero for a piece of node data, which belongs to the tree.
type claim struct {
	buffer *sharedBuffer
	size   int64
}

// backlog describes a connection's pending output, relative to its previous backlog.
type backlog struct {
	private int64
	pieces  int              // number of pending pieces
	added   []messages.Piece // the newest of them, which the previous backlog did not include
}

// record updates a connection's holding and returns its size. If the budget is exceeded, it also returns the connections to close.
func (l *ledger) record(conn messages.ConnID, b backlog, budget int64) (held int64, evicted []messages.ConnID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.holdings[conn]
	if h == nil {
		if l.holdings == nil {
			l.holdings, l.buffers = map[messages.ConnID]*holding{}, map[*byte]*sharedBuffer{}
		}
		h = &holding{conn: conn}
		l.holdings[conn] = h
	}
	if h.evicted {
		return 0, nil
	}
	before, written := l.used, len(h.claims)+len(b.added)-b.pieces
	l.used += b.private - h.private
	h.private = b.private
	for _, p := range b.added {
		c := l.claim(p, budget)
		h.claims, h.shared = append(h.claims, c), h.shared+c.size
	}
	l.release(h, written)
	held = h.private + h.shared
	if l.used > before && l.used > budget {
		evicted = l.evict(budget * 3 / 4)
	}
	l.total.Store(l.used)
	return held, evicted
}

// claim counts a reference to the buffer of p. A buffer counts as at most a quarter of the budget. Otherwise, clients that read the same
// very long list at the same time would be disconnected.
func (l *ledger) claim(p messages.Piece, budget int64) claim {
	if !p.Own || cap(p.Data) == 0 {
		return claim{}
	}
	key := &p.Data[:cap(p.Data)][cap(p.Data)-1]
	b := l.buffers[key]
	if b == nil {
		b = &sharedBuffer{key: key}
		l.buffers[key] = b
	}
	if size := min(int64(cap(p.Data)), budget/4); size > b.size {
		l.used += size - b.size
		b.size = size
	}
	b.claims++
	return claim{b, int64(len(p.Data))}
}

// release removes the oldest n claims of a holding.
func (l *ledger) release(h *holding, n int) {
	for _, c := range h.claims[:n] {
		if c.buffer == nil {
			continue
		}
		h.shared -= c.size
		if c.buffer.claims--; c.buffer.claims == 0 {
			l.used -= c.buffer.size
			delete(l.buffers, c.buffer.key)
		}
	}
	clear(h.claims[:n])
	h.claims = h.claims[n:]
}

func (l *ledger) releaseAll(h *holding) {
	l.release(h, len(h.claims))
	l.used -= h.private
	h.private = 0
}

// forget removes the holding of a connection that has closed or caught up.
func (l *ledger) forget(conn messages.ConnID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h := l.holdings[conn]; h != nil {
		l.releaseAll(h)
		delete(l.holdings, conn)
		l.total.Store(l.used)
	}
}

// evict releases the largest holdings until the usage drops to the goal, and returns their connections. It always leaves one holding.
func (l *ledger) evict(goal int64) (evicted []messages.ConnID) {
	all := slices.DeleteFunc(slices.Collect(maps.Values(l.holdings)), func(h *holding) bool { return h.evicted })
	slices.SortFunc(all, func(x, y *holding) int {
		return cmp.Or(cmp.Compare(y.private+y.shared, x.private+x.shared), cmp.Compare(x.conn, y.conn))
	})
	for i := 0; i < len(all)-1 && l.used > goal; i++ {
		l.releaseAll(all[i])
		all[i].evicted = true
		evicted = append(evicted, all[i].conn)
	}
	return evicted
}

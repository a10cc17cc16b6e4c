//go:build unix

package failover

import "fmt"

// history checks the states of a key that has a single writer. Writes are numbered from 1, each stores its number in the value, and each
// increments the key's version. The version therefore counts the writes that were executed between two observed states.
//
// A write without a reply may or may not have been executed. The writes of one connection are executed in order, however, so a write
// that was executed proves that all earlier writes of its connection were executed too.
type history struct {
	sent    uint64 // number of the last write sent
	seen    uint64 // number of the last write observed; 0 until one is acknowledged
	version int32  // the key's version after that write
	// starts holds the numbers of the writes that prove nothing about earlier ones, in ascending order.
	starts []uint64
}

// settled reports whether the outcome of every write is known.
func (h *history) settled() bool { return h.seen > 0 && h.seen == h.sent }

// interrupt records that the next write uses a new connection.
func (h *history) interrupt() {
	if n := len(h.starts); n == 0 || h.starts[n-1] != h.sent+1 {
		h.starts = append(h.starts, h.sent+1)
	}
}

// reject records an error reply. A server may reject one write and execute the next, so the pending writes prove nothing about each other.
func (h *history) reject() {
	h.starts = h.starts[:0]
	for write := h.seen + 1; write <= h.sent; write++ {
		h.starts = append(h.starts, write)
	}
}

// observe checks that the key may hold the given write at the given version, when last is the last write sent before the request.
func (h *history) observe(write, last uint64, version int32) error {
	if write < h.seen || write > last {
		return fmt.Errorf("holds write %d, want a write between %d (last acknowledged) and %d (last sent)", write, h.seen, last)
	}
	first := h.seen + 1
	for len(h.starts) > 0 && h.starts[0] <= write {
		first, h.starts = max(first, h.starts[0]), h.starts[1:]
	}
	low, high, executed := int64(write+1-first), int64(write-h.seen), int64(version-h.version)
	if h.seen > 0 && (executed < low || executed > high) {
		return fmt.Errorf("has version %d after write %d, but had version %d after write %d: a write was lost, repeated or reordered",
			version, write, h.version, h.seen)
	}
	h.seen, h.version = write, version
	return nil
}

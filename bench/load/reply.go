//go:build unix

package load

import "time"

// Reply describes the reply that is being delivered to a load.
type Reply struct {
	// Zxid is the zxid of the write, or of the state that a read observed.
	Zxid    int64
	Latency time.Duration
	// Measured is true if the reply counts toward the results, that is, after the warm-up.
	Measured bool
}

// Reply returns information about the most recent reply.
func (s *Session) Reply() Reply {
	return Reply{Zxid: s.zxid, Latency: s.took, Measured: s.loop.rec.active}
}

package stage

import (
	"sync/atomic"

	"github.com/troupekeeper/troupe/messages"
)

// ClientMemory limits the memory of the watches and sessions of one server (maxClientMemory). It is safe for concurrent use.
//
// No client may take more than remains free. One client that leaks therefore stops at half of the limit, and n clients leave 1/(n+1) of it
// to the others. This is the dynamic threshold of Choudhury and Hahne, which needs no reserve and no list of the clients.
type ClientMemory struct {
	Limit    int64 // bytes; must be positive
	Watches  MemoryUse
	Sessions MemoryUse // including their connections
	// Evicted is the last connection that was closed for its watches, or nil.
	Evicted atomic.Pointer[WatchEviction]
}

// WatchEviction describes a connection that was closed because watches that clients restored after a reconnect exceeded a limit.
type WatchEviction struct {
	Client  MemoryHolder
	Setting string // the key of the limit
	At      int64  // monotonic microseconds
}

// MemoryUse is the memory of either watches or sessions. Only one stage writes it.
type MemoryUse struct {
	Bytes atomic.Int64
	// Largest is the client that holds the most. It is nil unless that client is near its allowance.
	Largest atomic.Pointer[MemoryHolder]
}

// MemoryHolder is a connection with its watches, or an address with its sessions.
type MemoryHolder struct {
	Address      string
	Session      messages.SessionID // 0 for an address
	Count, Bytes int64
	Full         bool // the client has reached its allowance
}

// Allowance returns the bytes that one client may hold if the watches or the sessions of all clients take the given bytes. other is the
// other kind. It counts for at most half of the limit, so that a leak of watches does not prevent new sessions, or the reverse.
func (m *ClientMemory) Allowance(bytes int64, other *MemoryUse) int64 {
	return m.Limit - bytes - min(other.Bytes.Load(), m.Limit/2)
}

// NearAllowance reports whether a client that holds the given bytes is to be reported to operators.
func NearAllowance(bytes, allowance int64) bool { return bytes > 0 && bytes >= allowance/3*2 }

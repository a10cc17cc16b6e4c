package engine

import (
	"maps"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// ConnStats is what a connection publishes about itself for operators. Only the connection writes it; any goroutine may
// read.
type ConnStats struct {
	Remote      string // ip:port
	Established int64  // wall clock, milliseconds since 1970
	Secure      bool   // it came to a port for TLS alone
	// Via names the part of this server that opened an in-process connection, such as "console". It is empty for other connections.
	Via string
	// InProcess is true if the connection was opened inside this process, whether or not Via is set.
	InProcess bool

	Session     atomic.Int64
	Timeout     atomic.Int32
	Received    atomic.Int64
	Sent        atomic.Int64
	Outstanding atomic.Int64
	LastOp      atomic.Int32
	LastXid     atomic.Int32
	LastZxid    atomic.Uint64
	LastReply   atomic.Int64 // wall clock, milliseconds; 0 before the first
	LastLatency atomic.Int64 // microseconds, as the following three
	MinLatency  atomic.Int64
	MaxLatency  atomic.Int64
	SumLatency  atomic.Int64
	Replies     atomic.Int64
	Unwritten   atomic.Int64 // bytes of memory that its output takes, because the client doesn't read
	Ending      atomic.Int64 // as many bytes, from when it is told to end for that
	Queued      atomic.Int64 // requests that wait in the connection, and are not Outstanding yet
	Unread      atomic.Int64 // bytes of output that wait for a full socket
	FullSince   atomic.Int64 // wall clock, milliseconds; while Unread is positive, when the client last took output
	Paused      atomic.Bool  // it doesn't read, because too many requests are outstanding
	Limited     atomic.Bool  // requests wait for an operator's limit
	Reasons     atomic.Bool  // the client has asked for the reasons of rejections
	Legacy      atomic.Bool  // the client's handshake lacks the read-only field
	Aiozk       atomic.Bool  // the client's handshake is that of the library aiozk
	ClickHouse  atomic.Bool  // the client has used or looked for ClickHouse Keeper's extensions
	Encrypted   atomic.Bool  // the client uses TLS; false until it has sent something
	Reported    atomic.Bool  // the client's last touch need not be repeated after a wait for a leader
	BytesIn     atomic.Int64 // from the client …
	BytesOut    atomic.Int64 // … and to it, since the connection began

	// InStages counts the messages for this connection that are passing the custom stages at BeforeReply. While it is positive, no output
	// may bypass those stages. Unlike the other fields, it is written by the final stage and by the stages' wrappers.
	InStages atomic.Int64

	// Identities are who the client is: its address, then what it has proved. The slice is frozen; nil: it hasn't sent anything.
	Identities atomic.Pointer[[]messages.Identity]
	// LastFailure is the ClientObserver's record of the latest write that has failed.
	LastFailure atomic.Value
	// Local is the server's end of the connection, as ip:port. It is nil unless the client has sent a four-letter word.
	Local atomic.Pointer[string]
}

// Reset is the effect of the four-letter word crst on each connection.
func (s *ConnStats) Reset() {
	s.Received.Store(0)
	s.Sent.Store(0)
	s.LastLatency.Store(0)
	s.MinLatency.Store(0)
	s.MaxLatency.Store(0)
	s.SumLatency.Store(0)
	s.Replies.Store(0)
}

// ConnEntry is one live connection.
type ConnEntry struct {
	ID    messages.ConnID
	PID   *actor.PID
	Stats *ConnStats
}

// ConnTable finds connections by number. Messages carry numbers and not addresses, so that they can leave the process.
type ConnTable struct {
	mu    sync.RWMutex
	conns map[messages.ConnID]ConnEntry
	last  messages.ConnID
}

func newConnTable() *ConnTable { return &ConnTable{conns: map[messages.ConnID]ConnEntry{}} }

// NextID returns a number that was never used in this process.
func (t *ConnTable) NextID() messages.ConnID {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last++
	return t.last
}

// Add enters a connection.
func (t *ConnTable) Add(e ConnEntry) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.conns[e.ID] = e
}

// Remove deletes a connection.
func (t *ConnTable) Remove(id messages.ConnID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, id)
}

// PID is the connection's address; nil if the connection has ended.
func (t *ConnTable) PID(id messages.ConnID) *actor.PID {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.conns[id].PID
}

// Entry returns a live connection, or the zero ConnEntry if the connection has closed.
func (t *ConnTable) Entry(id messages.ConnID) ConnEntry {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.conns[id]
}

// Len is the number of live connections.
func (t *ConnTable) Len() int {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return len(t.conns)
}

// All lists the live connections in the order in which they came.
func (t *ConnTable) All() []ConnEntry {
	t.mu.RLock()
	list := slices.AppendSeq(make([]ConnEntry, 0, len(t.conns)), maps.Values(t.conns))
	t.mu.RUnlock()
	sort.Slice(list, func(i, j int) bool { return list[i].ID < list[j].ID })
	return list
}

// Remote is where a connection comes from (ip:port), "" when it has ended.
func (t *ConnTable) Remote(id messages.ConnID) string {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if e, ok := t.conns[id]; ok {
		return e.Stats.Remote
	}
	return ""
}

// Session is the session that a connection serves, 0 when it has none or has ended.
func (t *ConnTable) Session(id messages.ConnID) messages.SessionID {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if e, ok := t.conns[id]; ok {
		return messages.SessionID(e.Stats.Session.Load())
	}
	return 0
}

// Timeout is that of the connection's session in milliseconds, 0 when it has none or has ended.
func (t *ConnTable) Timeout(id messages.ConnID) int32 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if e, ok := t.conns[id]; ok {
		return e.Stats.Timeout.Load()
	}
	return 0
}

// WantsReasons reports whether the connection's client has asked for the reasons of rejections.
func (t *ConnTable) WantsReasons(id messages.ConnID) bool {
	t.mu.RLock()
	defer t.mu.RUnlock()
	e, ok := t.conns[id]
	return ok && e.Stats != nil && e.Stats.Reasons.Load()
}

// Stats returns the statistics of a connection, or nil if it has closed.
func (t *ConnTable) Stats(id messages.ConnID) *ConnStats {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.conns[id].Stats
}

package final

import (
	"errors"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A new watch is refused with an error, which the application sees. Client libraries ignore the result of restoring their watches after a
// reconnect, so those watches are never refused. They may exceed the limits by half, which is the load that a member of three takes over
// from another. Beyond that, the connections with the most watches are closed.

// smallWatchBytes is the memory that every connection may use for watches, so that locks and elections always work.
const smallWatchBytes = 4 << 10

var (
	errWatchMemory = errors.New("the watches of this connection have reached their share of maxClientMemory")
	watchRejection = messages.Rejection{
		Stage: "final (memory limit)", Reason: "this connection has too many watches; remove watches, or raise maxClientMemory on the servers",
	}
)

// clientMemory returns the limit for watches and sessions, or nil if there is none.
func (env *environment) clientMemory() *stage.ClientMemory {
	if env.options == nil {
		return nil
	}
	return env.options.ClientMemory
}

// hasWatchMemory reports whether the memory limit allows new watches that take at most `growth` bytes.
func (ws *watchSet) hasWatchMemory(c *connState, r *messages.Request, growth int64) bool {
	m := ws.clientMemory()
	if m == nil {
		return true
	}
	all := ws.table.Memory()
	allowance := m.Allowance(all, &m.Sessions)
	if all+growth <= allowance { // no connection has more than all of them
		return true
	}
	if allowance-growth >= -m.Limit/2 {
		// When others have filled the limit, clients with few watches continue, and every client may renew the watches that have fired.
		allowance = max(allowance, m.Limit/int64(4*len(ws.conns.byID)), ws.table.ConnPeak(c.id))
	}
	if _, own := ws.table.ConnMemory(c.id); own+growth <= max(allowance, smallWatchBytes) {
		return true
	}
	// Another watch on a path that the connection watches takes no memory.
	return r.Op != messages.OpMultiRead && r.Op.Base() != messages.OpSetWatches &&
		ws.table.Has(c.id, jute.PeekPath(r.Body), messages.WatcherAny)
}

// limitRestoredWatches closes connections until the watches that c has just restored are within the limits.
func (ws *watchSet) limitRestoredWatches(c *connState) {
	if ws.maxWatches > 0 && ws.table.Load(c.id)-ws.maxWatches > ws.maxWatches/2 {
		ws.evictWatcher(c.id, "maxWatchesPerConnection")
	}
	m := ws.clientMemory()
	for m != nil && m.Allowance(ws.table.Memory(), &m.Sessions) < -m.Limit/2 {
		conn := ws.largestWatcher()
		if _, bytes := ws.table.ConnMemory(conn); bytes <= smallWatchBytes {
			return
		}
		ws.evictWatcher(conn, "maxClientMemory")
	}
}

// evictWatcher closes a connection and frees its watches. The client notices the loss, and keeps its session if it reconnects.
// `setting` is the limit that the watches exceed.
func (ws *watchSet) evictWatcher(conn messages.ConnID, setting string) {
	if c := ws.conns.byID[conn]; c != nil && !c.closed {
		c.closed = true
		m := &messages.CloseConn{Conn: conn, Why: messages.EndLimit, Reason: "restored watches exceed " + setting}
		ws.replies.after = ws.replies.after.To(messages.SlotConn, m) // the client needs the zxid of the last reply
		if ws.evicting != nil {
			ws.evicting(conn, setting)
		}
	}
	ws.table.RemoveConn(conn)
}

// largestWatcher returns the connection whose watches take the most memory, or 0 if there is none. It skips a connection whose client
// would miss events if it were closed before its next part.
func (ws *watchSet) largestWatcher() (largest messages.ConnID) {
	var most int64
	ws.table.EachConn(func(conn messages.ConnID, _ int) {
		if c := ws.conns.byID[conn]; c != nil && c.advanced {
			return
		}
		if _, bytes := ws.table.ConnMemory(conn); bytes > most || (bytes == most && conn > largest) {
			largest, most = conn, bytes
		}
	})
	return largest
}

package final

import (
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// connState is the final stage's state of one connection.
type connState struct {
	id         messages.ConnID
	identities []messages.Identity
	pending    messages.Output
	flow       flow
	withheld   withheldEvents
	walks      []*walk       // the newest last
	lastEvent  messages.Zxid // of the last transaction that fired one of its watches
	dirty      bool          // it is in encoder.dirty
	closed     bool
	clickHouse bool // the client has requested Keeper's features; see clientCode
	advanced   bool // the last reply was to a restore, and had the newest zxid although more parts may follow; see setWatches
}

// addIdentities records the client's identities. A connection only gains identities, so the longer list is the newer one. A request that
// was read before the client authenticated may arrive after ConnIdentities.
func (c *connState) addIdentities(ids []messages.Identity) {
	if len(ids) > len(c.identities) {
		c.identities = ids
	}
}

// connTable holds the state of the open connections.
type connTable struct {
	byID    map[messages.ConnID]*connState
	alive   func(messages.ConnID) bool
	metrics *engine.Metrics
}

// of returns the state of a request's connection, or nil if that connection is closed.
func (ct *connTable) of(r *messages.Request) *connState {
	c := ct.record(r.Conn)
	if c == nil || c.closed {
		if r.Conn != 0 {
			ct.metrics.StaleReplies.Inc()
		}
		return nil
	}
	c.addIdentities(r.Identities)
	return c
}

// record returns the state of a connection, and creates it if necessary. It returns nil if the connection no longer exists.
func (ct *connTable) record(id messages.ConnID) *connState {
	if c := ct.byID[id]; c != nil {
		return c
	}
	// A connection stops being alive before it sends ConnClosed. If it is alive, that message is still to come. Otherwise no state may be
	// created for it, because a request in flight would restore its watches and nothing would remove them.
	if id == 0 || !ct.alive(id) {
		return nil
	}
	c := &connState{id: id}
	ct.byID[id] = c
	return c
}

// remove deletes and returns the state of a closed connection, or returns nil if there is none.
func (ct *connTable) remove(id messages.ConnID) *connState {
	c := ct.byID[id]
	if c == nil {
		return nil
	}
	c.closed = true
	for _, w := range c.walks {
		w.walker.Close()
	}
	delete(ct.byID, id)
	return c
}

package prep

import (
	"cmp"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// sessionOwners maps each session to its owner, which is the server that the session's client is connected to. Only a leader's prep
// keeps this map; it is nil on a standalone server. A write from any other server was sent on a connection that the client has
// abandoned. Such a write is rejected, because it must not take effect after later requests that have already been answered. A local
// session needs no entry, because only one server knows about it.
type sessionOwners map[messages.SessionID]messages.ServerID

// check returns ErrSessionMoved unless the request comes from its session's owner. After a leader change, the session's first request
// establishes the owner.
func (o sessionOwners) check(r *messages.Request) messages.ErrCode {
	if o == nil || r.Conn == 0 || r.Session == 0 || r.Local {
		return messages.ErrOK
	}
	owner, known := o[r.Session]
	if !known {
		o[r.Session] = r.Origin
		return messages.ErrOK
	}
	if owner != r.Origin {
		return messages.ErrSessionMoved
	}
	return messages.ErrOK
}

// move changes a session's owner after its client has reattached to another server.
func (o sessionOwners) move(m *messages.SessionOwnership) {
	if o != nil {
		o[m.Session] = m.Server
	}
}

func (o sessionOwners) forget(id messages.SessionID) { delete(o, id) }

// list returns all owners, for the new leader in a leadership transfer. `self` is this server's id, which the map stores as 0.
func (o sessionOwners) list(self messages.ServerID) []messages.SessionOwnership {
	list := make([]messages.SessionOwnership, 0, len(o))
	for _, id := range slices.Sorted(maps.Keys(o)) {
		list = append(list, messages.SessionOwnership{Session: id, Server: cmp.Or(o[id], self)})
	}
	return list
}

// inherit adds the owners from the previous leader's list. `self` is this server's id.
func (o sessionOwners) inherit(list []messages.SessionOwnership, self messages.ServerID) {
	for _, m := range list {
		if m.Server == self {
			m.Server = 0
		}
		o[m.Session] = m.Server
	}
}

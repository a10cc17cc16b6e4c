package cluster

import (
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// UnresolvedName is a member's host name that does not resolve on this server.
type UnresolvedName struct {
	Server  messages.ServerID
	Host    string
	Problem string   // the error of the last lookup
	Cached  []string // the last known addresses, which this server uses meanwhile; empty if the name has never resolved
}

// pendingLookupLimit is how long the first lookup of a name may run before the name counts as unresolved.
const pendingLookupLimit = time.Second

// UnresolvedNames returns the host names of the current members, including this server, that do not resolve, ordered by server id.
func (b *StatusBoard) UnresolvedNames() (unresolved []UnresolvedName) {
	names, peer := b.names.Load(), b.peer.Load()
	if names == nil || peer == nil {
		return nil
	}
	for _, m := range peer.Members.Members {
		for _, at := range m.Addresses {
			if r := names.Peek(at.Host); r.Err != nil && (!r.Pending || r.Age >= pendingLookupLimit) {
				unresolved = append(unresolved, UnresolvedName{Server: m.ID, Host: at.Host, Problem: r.Err.Error(), Cached: r.Values})
			}
		}
	}
	return unresolved
}

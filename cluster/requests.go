package cluster

import (
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Recover asks a server that is looking for a leader to execute a recovery order. The sender has checked that no former member has a
// leader. The peer actor calls Answer once, and Answer must not block.
type Recover struct {
	Order  *persistence.RecoveryOrder
	Answer func(error)
}

// Fence asks a server that cannot load its files to give up its vote until it has synchronized, because another server is about to execute
// a recovery order. It reads its files again first, and answers with ErrOrderOutdated if they have returned. Answer is called once, and
// must not block.
type Fence struct{ Answer func(error) }

// ErrNotLooking is returned by a server that is not currently looking for a leader. A retry may succeed.
var ErrNotLooking = peer.ErrNotLooking

// ErrOrderOutdated is returned by a server whose history or accepted epoch has changed since the order was created.
var ErrOrderOutdated = peer.ErrOrderOutdated

// MemberMoved reports to the peer that another member runs at the addresses in Line.
type MemberMoved struct{ Line messages.Member }

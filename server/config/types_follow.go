package config

import (
	"fmt"
	"net"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
)

// Follow identifies the ZooKeeper ensemble that this server follows until the takeover.
type Follow struct {
	Servers []string // quorum addresses (host:port) of ZooKeeper's members; empty disables following
	ID      int      // this server's id as an observer of ZooKeeper
	// Plaintext disables TLS on the connections to ZooKeeper, whatever the members use among themselves.
	Plaintext bool
}

// observerIDOffset is added to this server's id to form its default observer id, so that it does not collide with the ids of a small
// ZooKeeper ensemble.
const observerIDOffset = 100

// maxObserverID is the highest server id that yields positive session ids. The top byte of a session id is the server id.
const maxObserverID = 127

// applyFollow validates the addresses and derives the observer id if none is set.
func (l *loader) applyFollow() {
	f, e := &l.cfg.Follow, &l.cfg.Ensemble
	if len(f.Servers) == 0 {
		for _, key := range []string{"followZookeeperId", "followZookeeperPlaintext"} {
			l.warnIf(key, func(string) string { return "has no effect without followZookeeper" })
		}
		return
	}
	for i, text := range f.Servers {
		if err := checkJoinHost(text); err != nil {
			l.fail("followZookeeper", err.Error())
			return
		}
		if _, _, err := net.SplitHostPort(text); err != nil {
			f.Servers[i] = net.JoinHostPort(anyAddress(text), strconv.Itoa(defaultQuorumPort))
		}
		if id := l.memberAt(f.Servers[i]); id != 0 {
			l.fail("followZookeeper", fmt.Sprintf("%s is server %d of this ensemble: list ZooKeeper's servers instead, each with its quorum port "+
				"(the first port in its server.N line)", f.Servers[i], id))
		}
	}
	if l.cfg.Joining() {
		l.fail("followZookeeper", "cannot be combined with join, because the membership cannot change while following ZooKeeper: list each "+
			"member in a server.N line instead")
	}
	if f.ID != 0 {
		return
	}
	if f.ID = observerIDOffset + max(e.MyID, 1); f.ID > maxObserverID {
		l.fail("followZookeeperId", fmt.Sprintf("must be set because this server's id (%d) is too high for the default: choose a number from 1 "+
			"to %d that no ZooKeeper server and no other member uses", e.MyID, maxObserverID))
	}
}

// memberAt returns the id of the member of this server's own ensemble that has the given quorum address, or 0 if there is none.
func (l *loader) memberAt(address string) messages.ServerID {
	for _, m := range l.cfg.Ensemble.Membership.Members {
		for _, at := range m.Addresses {
			if net.JoinHostPort(at.Host, strconv.Itoa(at.QuorumPort)) == address {
				return m.ID
			}
		}
	}
	return 0
}

// Observer returns this server's id as an observer of ZooKeeper.
func (f *Follow) Observer() messages.ServerID { return messages.ServerID(f.ID) }

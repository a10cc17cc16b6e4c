package link

import (
	"encoding/binary"
	"errors"
	"slices"
)

// errZooKeeper is logged when a ZooKeeper server connects, which happens when it is listed as a member.
var errZooKeeper = errors.New("a ZooKeeper server has connected: ZooKeeper and Troupe cannot be members of the same ensemble; correct " +
	"the server lines, or run Troupe on all members")

// zooKeeperPrefixLen is the number of initial bytes needed to recognize a ZooKeeper server.
const zooKeeperPrefixLen = 4

// beginsAsZooKeeper reports whether a connection's first bytes, which may arrive one by one, come from a ZooKeeper server. On the
// election port, ZooKeeper starts with a negative 64-bit version. On the quorum port, it starts with the packet type FOLLOWERINFO or
// OBSERVERINFO.
func (l *Stream) beginsAsZooKeeper(chunk []byte) bool {
	if len(l.in) >= zooKeeperPrefixLen || len(l.in)+len(chunk) < zooKeeperPrefixLen {
		return false
	}
	first := int32(binary.BigEndian.Uint32(slices.Concat(l.in, chunk[:zooKeeperPrefixLen-len(l.in)])))
	const followerInfo, observerInfo = 11, 16
	return first == -1 || first == followerInfo || first == observerInfo
}

// zooKeeperHint is appended to the reason when the other side closes a connection without sending anything.
const zooKeeperHint = " without sending anything; if it is a ZooKeeper server, note that ZooKeeper and Troupe cannot be members of the " +
	"same ensemble"

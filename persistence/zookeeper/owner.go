package zookeeper

import "github.com/troupekeeper/troupe/messages"

// owner converts a stored owner to Troupe's representation. All releases since 3.5.4 use the same encoding. Release 3.5.3 encoded TTLs
// differently, and its TTLs cannot be distinguished from the session ids of servers with an id of 128 or more.
func (b *Builder) owner(stored uint64) messages.Owner {
	o := messages.Owner(stored)
	if !b.old353 || o.IsContainer() || stored>>60 != 8 { // the highest bit is the marker, and the low 60 bits are the TTL
		return o
	}
	b.incomparable = true
	return messages.TTLOwner(min(int64(stored&(1<<60-1)), messages.MaxTTL))
}

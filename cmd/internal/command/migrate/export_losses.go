package migrate

import (
	"errors"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
)

// errLossy refuses an export that has losses, unless --force is set.
var errLossy = errors.New("ZooKeeper might not serve the same data")

// losses describes how a ZooKeeper with default settings would silently serve other data than the ensemble. Expired sessions and nodes
// that prevent its start are not among them, because clients and operators are notified of those.
func losses(s state, r *zookeeper.Report, release zookeeper.Release) (found []string) {
	add := func(str string) { found = append(found, text.Printable(str)) }
	if s.dataLost {
		add(s.from + " belongs to a member that has lost data: another member's directory is more complete")
	}
	if r.Encoded.Count > 0 {
		add("a server without the codec will serve the encoded form of the values in " + listPaths(&r.Encoded) +
			"; see `troupe help custom-builds`")
	}
	if r.TTL.Count > 0 && release == zookeeper.Release34 {
		add("ZooKeeper 3.4 does not support TTLs, so these nodes never expire: " + listPaths(&r.TTL))
	} else if r.TTL.Count > 0 {
		add("set extendedTypesEnabled=true in every zoo.cfg, or ZooKeeper deletes these TTL nodes when it starts: " + listPaths(&r.TTL))
	}
	return found
}

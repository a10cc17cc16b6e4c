package history

import (
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// The log does not record whether a swept node had a TTL or was a container. That follows from its creation, or from a snapshot.
const (
	sweptUnknown    = "unknown"
	maxSweepLookups = 3               // in one list, because each may read a snapshot
	maxSweepable    = 2 * MostChanges // nodes whose kind a list remembers
)

func sweptAs(o messages.Owner) string {
	switch {
	case o.IsContainer():
		return "container"
	case o.TTL() > 0:
		return "ttl"
	}
	return sweptUnknown
}

// trackOwner follows the kinds of nodes through consecutive changes, and completes the change of a swept node.
func (l *lister) trackOwner(c Change) Change {
	if c.Swept != "" {
		c.Swept = sweptAs(l.sweepable[c.Path])
	}
	if sweptAs(c.owner) != sweptUnknown {
		if len(l.sweepable) == maxSweepable {
			clear(l.sweepable)
		}
		l.sweepable[strings.Clone(c.Path)] = c.owner
	} else if c.Change == Created || c.Change == Deleted {
		delete(l.sweepable, c.Path)
	}
	return c
}

// explainSweeps looks up the newest swept nodes whose creation precedes the changes that were read.
func (l *lister) explainSweeps(changes []Change) []Change {
	for i, lookups := 0, 0; i < len(changes) && lookups < maxSweepLookups; i++ {
		if c := &changes[i]; c.Swept == sweptUnknown {
			lookups++
			if before, err := l.subtree(c.Path, &run{last: c.Zxid - 1}); err == nil {
				n, _ := before.Tree.LookupString(c.Path)
				c.Swept = sweptAs(n.Owner())
			}
		}
	}
	return changes
}

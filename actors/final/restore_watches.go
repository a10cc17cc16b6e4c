package final

import (
	"strings"
	"unsafe"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// The lists of a setWatches request, in their order. Only setWatches2 has the last two.
const (
	dataWatches = iota
	existWatches
	childWatches
	persistentWatches
	recursiveWatches
	watchLists
)

// The Java client restores many watches in parts: first the remainder, then parts of about 128 KiB. A request of at least restorePartBytes
// may therefore be followed by another.
const restorePartBytes = 64 << 10

// pathList is a validated list of paths in a request. After a failover all clients restore their watches at once, so the paths are used
// in place instead of being copied.
type pathList struct {
	paths jute.Decoder // positioned at the next path
	count int
	null  bool
	cost  watchCost
}

// scanPaths skips a list of paths. It returns false if one of them is malformed or null.
func scanPaths(d *jute.Decoder) (l pathList, ok bool) {
	l.count, l.null = d.Count(4)
	l.paths = *d
	for range l.count {
		path, ok := d.View()
		if !ok {
			return l, false
		}
		l.cost = l.cost.plus(oneWatch(len(path)))
	}
	return l, d.Err() == nil
}

// next returns the next path. It references the request's body, so the caller must copy it to retain it.
func (l *pathList) next() string {
	l.count--
	path, _ := l.paths.View()
	return unsafe.String(unsafe.SliceData(path), len(path))
}

// setWatches registers the watches of a client that has reconnected. Changes since the last zxid that the client has seen are reported
// at once, before the reply.
func (ws *watchSet) setWatches(c *connState, r *messages.Request, d *jute.Decoder) {
	seen, total := d.Long(), watchCost{}
	lists := make([]pathList, watchLists)
	if r.Op == messages.OpSetWatches {
		lists = lists[:persistentWatches]
	}
	for i := range lists {
		var ok bool
		if lists[i], ok = scanPaths(d); !ok {
			ws.replies.fail(c, r, messages.ErrMarshalling)
			return
		}
		total = total.plus(lists[i].cost)
	}
	ws.replies.spend(c, len(r.Body))
	// A client that has reconnected has seen a zxid. Troupe's client also uses this request for new watches, and checks the result.
	restores := seen != 0 || r.Xid == messages.XidSetWatches
	if !restores && !ws.mayWatch(c, r, total) {
		return
	}
	valid := ws.restoreLists(c, lists, seen)
	c.advanced = false
	if restores {
		ws.limitRestoredWatches(c)
	}
	if !valid {
		ws.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	// The client takes the reply's zxid as seen. If the connection ends before the last part, the next restore must still report the changes
	// since `seen`. After any other reply, a lower zxid would let the client reconnect to a server that is behind. The xid does not
	// identify a restore, because the Java client sends an ordinary one.
	zxid := ws.tree.LastZxid()
	opening := r.Opening && seen > 0
	incomplete := len(r.Body) >= restorePartBytes || c.closed
	if opening && incomplete {
		zxid = min(zxid, messages.Zxid(seen))
	}
	ws.replies.header(c, r, zxid, messages.ErrOK)
	c.advanced = opening && !incomplete
}

// restoreLists restores the watches of all lists. It returns false at a null list; as in ZooKeeper, the lists before that one count.
func (ws *watchSet) restoreLists(c *connState, lists []pathList, seen int64) bool {
	for kind := range lists {
		switch l := &lists[kind]; {
		case l.null:
			return false
		case kind < persistentWatches:
			ws.restoreOneShots(c, kind, l, seen)
		default:
			for l.count > 0 {
				ws.table.AddPersistent(c.id, l.next(), kind == recursiveWatches)
			}
		}
	}
	return true
}

// restoreOneShots sets each watch of a list, or fires it if its node has changed since the zxid `seen`.
func (ws *watchSet) restoreOneShots(c *connState, kind int, l *pathList, seen int64) {
	var group [tree.PrefetchGroup]string
	var finder tree.Finder
	for l.count > 0 {
		paths := group[:min(l.count, len(group))]
		for i := range paths {
			paths[i] = l.next()
		}
		hints := ws.tree.Prefetch(len(paths), func(i int) string { return paths[i] })
		for i, path := range paths {
			n, exists := finder.Lookup(ws.tree, path, hints[i])
			ws.restoreOneShot(c, kind, path, n, exists, seen)
		}
	}
}

// restoreOneShot sets a watch, or fires it if its node n has changed since the zxid `seen`.
func (ws *watchSet) restoreOneShot(c *connState, kind int, path string, n tree.Node, exists bool, seen int64) {
	var e messages.EventType
	switch {
	case kind == existWatches && exists:
		e = messages.EventNodeCreated
	case kind != existWatches && !exists:
		e = messages.EventNodeDeleted
	case kind == dataWatches && int64(n.Mzxid()) > seen:
		e = messages.EventNodeDataChanged
	case kind == childWatches && int64(n.Pzxid()) > seen:
		e = messages.EventNodeChildrenChanged
	case kind == childWatches:
		ws.table.AddChild(c.id, path)
		return
	default:
		ws.table.AddData(c.id, path)
		return
	}
	var acl []messages.ACL // a missing node is open: every client can learn that it is missing
	if exists {
		acl = n.ACL()
	}
	ws.sendMissed(c, missedEvent{e, path, acl})
}

// missedEvent reports a change that happened while a client was disconnected.
type missedEvent struct {
	kind messages.EventType
	path string
	acl  []messages.ACL // of the node when the watch was restored
}

// maxWithheldBytes limits the memory of one connection's withheld events. Further ones are dropped, as ZooKeeper drops all of them.
const maxWithheldBytes = 256 << 10

// withheldEvents are missed events that the client may not see. They wait for its next login, because aiozk restores its watches before
// the application can repeat its addauth.
type withheldEvents struct {
	events []missedEvent
	bytes  int
}

// sendMissed queues or withholds an event.
func (ws *watchSet) sendMissed(c *connState, e missedEvent) {
	size := int(unsafe.Sizeof(e)) + len(e.path)
	if ws.replies.eventIfAllowed(c, noZxid, e.kind, e.path, e.acl) || c.withheld.bytes+size > maxWithheldBytes {
		return
	}
	e.path = strings.Clone(e.path)
	c.withheld.events = append(c.withheld.events, e)
	c.withheld.bytes += size
}

// retryWithheld sends the withheld events that a client may see after a login.
func (ws *watchSet) retryWithheld(c *connState) {
	defer ws.replies.closeOnPanic(c, &watchEvent, markOf(c))
	events := c.withheld.events
	c.withheld = withheldEvents{}
	for _, e := range events {
		ws.sendMissed(c, e)
	}
}

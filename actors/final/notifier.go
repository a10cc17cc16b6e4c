package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/watch"
)

// notifier queues the watch events for the changes of a transaction.
type notifier struct {
	*environment
	table   *watch.Table
	conns   *connTable
	replies *encoder
	trigger func(messages.ConnID, messages.EventType, string) // the method notify, bound once to avoid an allocation per change

	change      *tree.Change // whose watches are being fired
	nodeEvents  int64        // queued for the changed node
	childEvents int64        // queued for its parent
}

func newNotifier(ws *watchSet) *notifier {
	nt := &notifier{environment: ws.environment, table: ws.table, conns: ws.conns, replies: ws.replies}
	nt.trigger = nt.notify
	return nt
}

// fire triggers the watches of one change, and returns the number of events that it has queued.
func (nt *notifier) fire(change *tree.Change) (events int) {
	nt.change, nt.nodeEvents, nt.childEvents = change, 0, 0
	nt.table.Trigger(change.Event, change.Path, nt.trigger)
	nt.change = nil
	if nt.nodeEvents > 0 {
		nt.metrics.WatchSummary(change.Event).Observe(nt.nodeEvents, 1)
	}
	if nt.childEvents > 0 {
		nt.metrics.NodeChildrenWatches.Observe(nt.childEvents, 1)
	}
	return int(nt.nodeEvents + nt.childEvents)
}

// notify queues one event. A client that may not read the node receives none, but its one-shot watch is used up.
func (nt *notifier) notify(conn messages.ConnID, e messages.EventType, path string) {
	c := nt.conns.byID[conn]
	if c == nil || c.closed {
		return
	}
	defer nt.replies.closeOnPanic(c, &watchEvent, markOf(c))
	acl, count := nt.change.ACL, &nt.nodeEvents
	if e == messages.EventNodeChildrenChanged {
		acl, count = nt.change.ParentACL, &nt.childEvents
	}
	if !nt.replies.eventIfAllowed(c, int64(nt.tree.LastZxid()), e, path, acl) {
		return
	}
	c.lastEvent = nt.tree.LastZxid()
	*count++
}

package guarantees

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// G4: a watch event arrives before any reply that shows the change, and none is lost while the connection lasts.
//
// A watch is set at the zxid of a read. If the history proves that the node changed after that, the event must precede every reply of the
// connection that has reached the change. A lost event is therefore noticed at the next reply.

// interval holds a change that happened after one zxid, and no later than another.
type interval struct{ after, by messages.Zxid }

// intervals are the known changes of a node.
type intervals []interval

func (list *intervals) addAt(z messages.Zxid) {
	if z != 0 {
		*list = append(*list, interval{z - 1, z})
	}
}

// sort prepares the intervals for firstAfter.
func (list intervals) sort() {
	slices.SortFunc(list, func(a, b interval) int { return cmp.Compare(a.after, b.after) })
	for i := len(list) - 2; i >= 0; i-- {
		list[i].by = min(list[i].by, list[i+1].by)
	}
}

// firstAfter returns the lowest zxid by which a change after z is known to have happened.
func (list intervals) firstAfter(z messages.Zxid) (by messages.Zxid, ok bool) {
	i, _ := slices.BinarySearchFunc(list, z, func(v interval, z messages.Zxid) int { return cmp.Compare(v.after, z) })
	if i == len(list) {
		return 0, false
	}
	return list[i].by, true
}

// watch is a watch that must fire.
type watch struct {
	set      *request
	path     string
	children bool
	by       messages.Zxid // the watched node had changed by this zxid
}

func (e watchEvent) fires(w watch) bool {
	return e.Path == w.path && (e.Type == messages.EventNodeDeleted || w.children == (e.Type == messages.EventNodeChildrenChanged))
}

func (c *checker) checkWatches() {
	for _, n := range c.sortedNodes() {
		c.collectIntervals(n)
	}
	for _, n := range c.nodes {
		n.dataChanges.sort()
		n.childChanges.sort()
	}
	for _, conn := range c.connections {
		c.checkConnectionWatches(conn)
	}
}

func (c *checker) collectIntervals(n *node) {
	for i, s := range n.states {
		if s.stat != nil {
			n.dataChanges.addAt(s.stat.Mzxid)
			n.childChanges.addAt(s.stat.Pzxid)
		}
		if i == 0 || n.states[i-1].exists == s.exists || n.states[i-1].at == s.at {
			continue
		}
		change := interval{n.states[i-1].at, s.at}
		n.dataChanges, n.childChanges = append(n.dataChanges, change), append(n.childChanges, change)
		if parent := c.nodes[messages.ParentPath(n.path)]; parent != nil {
			parent.childChanges = append(parent.childChanges, change)
		}
	}
}

func (c *checker) checkConnectionWatches(conn *Connection) {
	var watches []watch
	next := 0 // index of the first event that has not arrived yet
	for _, r := range conn.requests {
		if r.outcome == unknown {
			continue
		}
		for ; next < len(conn.events) && conn.events[next].received.before(r.answered); next++ {
			before := len(watches)
			watches = slices.DeleteFunc(watches, conn.events[next].fires)
			c.Checked["G4"] += before - len(watches)
		}
		if r.op == messages.OpRemoveWatches {
			watches = slices.DeleteFunc(watches, func(w watch) bool { return w.path == r.path })
		}
		watches = slices.DeleteFunc(append(watches, c.watchesOf(r, conn.events[:next])...), func(w watch) bool {
			if r.zxid >= w.by {
				c.expect(false, "G4", "%s had changed by %v, but the watch from %v had not fired before %v", w.path, w.by, w.set, r)
			}
			return r.zxid >= w.by
		})
	}
}

// watchesOf returns the watches that a request sets on nodes that are known to change afterward. events are those before its reply.
func (c *checker) watchesOf(r *request, events []watchEvent) (watches []watch) {
	add := func(since messages.Zxid, children bool, paths ...string) {
		for _, path := range paths {
			w, n := watch{set: r, path: path, children: children}, c.nodes[path]
			if n == nil || r.restore != nil && slices.ContainsFunc(events, func(e watchEvent) bool { return e.fires(w) }) {
				continue
			}
			changes := n.dataChanges
			if children {
				changes = n.childChanges
			}
			if by, ok := changes.firstAfter(since); ok {
				w.by = by
				watches = append(watches, w)
			}
		}
	}
	switch {
	case r.restore != nil:
		add(r.restore.RelativeZxid, false, r.restore.Data...)
		add(r.restore.RelativeZxid, true, r.restore.Child...)
		add(r.zxid, false, r.restore.Exist...) // a node that was created and deleted while the client was disconnected leaves no trace
	case r.watch && (r.outcome == succeeded || r.op == messages.OpExists):
		add(r.zxid, r.op != messages.OpGetData && r.op != messages.OpExists, r.path)
	}
	return watches
}

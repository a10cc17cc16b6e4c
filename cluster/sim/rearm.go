package sim

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/jute/jutetest"
)

// watches are the paths that a client sets watches on again when it reconnects. They need not be exact, because the model computes the
// effect of any setWatches.
type watches struct{ data, child, persistent map[string]bool }

func newWatches() watches { return watches{map[string]bool{}, map[string]bool{}, map[string]bool{}} }

func (w watches) clone() watches {
	return watches{maps.Clone(w.data), maps.Clone(w.child), maps.Clone(w.persistent)}
}

func (w watches) answered(q question, code messages.ErrCode) {
	switch {
	case !q.watch:
	case q.op == messages.OpExists, q.op == messages.OpGetData && code == messages.ErrOK:
		w.data[q.path] = true
	case q.op == messages.OpAddWatch:
		w.persistent[q.path] = true
	case code == messages.ErrOK:
		w.child[q.path] = true
	}
}

func (w watches) fired(e jute.WatcherEvent) {
	if e.Type != messages.EventNodeChildrenChanged {
		delete(w.data, e.Path)
	}
	if e.Type == messages.EventNodeChildrenChanged || e.Type == messages.EventNodeDeleted {
		delete(w.child, e.Path)
	}
}

// rearm restores the watches of the previous connection, if the client's last reply came on that connection.
func (v *visit) rearm() {
	c, old := v.c, v.c.prev
	c.prev = v
	if old == nil || old.last != c.last || len(old.watches.data)+len(old.watches.child)+len(old.watches.persistent) == 0 {
		return
	}
	none := []string{} // no list may be null
	r := jute.SetWatches{RelativeZxid: c.last, Data: none, Exist: none, Child: none, Persistent: none, PersistentRecursive: none}
	r.Child = append(r.Child, slices.Sorted(maps.Keys(old.watches.child))...)
	for _, path := range slices.Sorted(maps.Keys(old.watches.data)) {
		if c.w.history.at(path, c.last).exists {
			r.Data = append(r.Data, path)
		} else {
			r.Exist = append(r.Exist, path)
		}
	}
	h := jute.RequestHeader{Xid: messages.XidSetWatches, Op: messages.OpSetWatches}
	if paths := slices.Sorted(maps.Keys(old.watches.persistent)); len(paths) > 0 {
		h.Op, r.Persistent, r.PersistentRecursive = messages.OpSetWatches2, paths[:len(paths)/2], paths[len(paths)/2:]
	}
	v.watches, c.prev = old.watches.clone(), old // until the server has replied
	c.w.trace.say(c.name, "restores its watches at %s: %+v", v.s.name, r)
	v.write(jutetest.Request(h.Xid, h.Op, r.Append(nil, h.Op)))
}

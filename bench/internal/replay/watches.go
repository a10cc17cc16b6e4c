//go:build unix

package replay

import "github.com/troupekeeper/troupe/messages"

// watchKinds is a set of the watches that one session has on one path.
type watchKinds uint8

const (
	dataWatch watchKinds = 1 << iota
	childWatch
	persistentWatch
	recursiveWatch

	oneShot = dataWatch | childWatch
)

// watchTable holds the watches that every correct server has, by the key of their place. A server may have further ones: releases of
// ZooKeeper disagree on whether a persistent and another watch on one path coexist, so the table keeps only the later one.
type watchTable map[string]map[*session]watchKinds

func (t watchTable) set(s *session, key string, kinds watchKinds) {
	if kinds == 0 {
		delete(s.watched, key)
		if delete(t[key], s); len(t[key]) == 0 {
			delete(t, key)
		}
		return
	}
	if t[key] == nil {
		t[key] = map[*session]watchKinds{}
	}
	t[key][s], s.watched[key] = kinds, true
}

// register applies an action that sets or removes a watch.
func (t watchTable) register(s *session, a *action) {
	found := a.op.Code == messages.ErrOK
	switch {
	case a.code == messages.OpRemoveWatches:
		t.set(s, a.place.key(), 0)
	case a.code == messages.OpAddWatch && a.op.Mode == int32(messages.WatchPersistentRecursive):
		t.set(s, a.place.key(), recursiveWatch)
	case a.code == messages.OpAddWatch:
		t.set(s, a.place.key(), persistentWatch)
	case !a.op.Watch:
	case a.code == messages.OpExists, a.code == messages.OpGetData && found:
		t.set(s, a.place.key(), t[a.place.key()][s]&oneShot|dataWatch)
	case found:
		t.set(s, a.place.key(), t[a.place.key()][s]&oneShot|childWatch)
	}
}

// trigger calls notify for each event that a change of a node causes.
func (t watchTable) trigger(e event, notify func(*session, event)) {
	if len(t) == 0 {
		return
	}
	n, kinds := e.place.node, dataWatch|persistentWatch
	if e.kind == messages.EventNodeDeleted {
		kinds |= childWatch
	}
	watchers := map[*session]bool{}
	t.fire(n.key, kinds, watchers)
	for above := n; above != nil; above = above.parent {
		t.fire(above.key, recursiveWatch, watchers)
	}
	for s := range watchers {
		notify(s, e)
	}
	if e.kind == messages.EventNodeDataChanged {
		return
	}
	clear(watchers)
	t.fire(n.parent.key, childWatch|persistentWatch, watchers)
	for s := range watchers {
		notify(s, event{messages.EventNodeChildrenChanged, place{node: n.parent}, e.cause})
	}
}

func (t watchTable) fire(key string, kinds watchKinds, watchers map[*session]bool) {
	for s, has := range t[key] {
		if has&kinds != 0 {
			watchers[s] = true
			t.set(s, key, has&^(kinds&oneShot))
		}
	}
}

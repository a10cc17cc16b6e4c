package model

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

type watchKind uint8

const (
	dataWatch watchKind = iota
	childWatch
	persistentWatch
	recursiveWatch
)

type watch struct {
	path string
	kind watchKind
}

// Watches are the watches of one connection. The zero value has none.
type Watches struct {
	// Request identifies the current request. Fire returns the value that it had when a watch was set.
	Request int
	setBy   map[watch]int
}

// Empty reports whether there are no watches.
func (w *Watches) Empty() bool { return len(w.setBy) == 0 }

func (w *Watches) set(path string, kind watchKind) {
	if w.setBy == nil {
		w.setBy = map[watch]int{}
	}
	if _, ok := w.setBy[watch{path, kind}]; !ok {
		w.setBy[watch{path, kind}] = w.Request
	}
}

func (w *Watches) add(r jute.PathMode) messages.ErrCode {
	switch messages.WatchMode(r.Mode) {
	case messages.WatchPersistent:
		w.set(r.Path, persistentWatch)
	case messages.WatchPersistentRecursive:
		w.set(r.Path, recursiveWatch)
	default:
		return messages.ErrMarshalling
	}
	return messages.ErrOK
}

var kindsOfType = map[messages.WatcherType][]watchKind{
	messages.WatcherChildren:            {childWatch},
	messages.WatcherData:                {dataWatch},
	messages.WatcherAny:                 {dataWatch, childWatch, persistentWatch, recursiveWatch},
	messages.WatcherPersistent:          {persistentWatch},
	messages.WatcherPersistentRecursive: {recursiveWatch},
}

// find executes checkWatches or removeWatches.
func (w *Watches) find(r jute.PathMode, remove bool) messages.ErrCode {
	kinds, code := kindsOfType[messages.WatcherType(r.Mode)], messages.ErrNoWatcher
	if kinds == nil {
		return messages.ErrMarshalling
	}
	for _, kind := range kinds {
		if _, ok := w.setBy[watch{r.Path, kind}]; ok {
			code = messages.ErrOK
		}
		if remove {
			delete(w.setBy, watch{r.Path, kind})
		}
	}
	return code
}

// restore executes setWatches, and returns the events of the changes that the client has missed.
func (w *Watches) restore(t *Tree, r jute.SetWatches) (missed []Trigger) {
	restore := func(paths []string, kind watchKind, event func(*node) messages.EventType) {
		for _, path := range paths {
			switch e := event(t.nodes[path]); e {
			case 0:
				w.set(path, kind)
			case messages.EventNodeDeleted:
				missed = append(missed, Trigger{Type: e, Path: path})
			default:
				missed = append(missed, Trigger{Type: e, Path: path, ACL: t.nodes[path].ACL})
			}
		}
	}
	since := func(changed messages.EventType, at func(messages.Stat) messages.Zxid) func(*node) messages.EventType {
		return func(n *node) messages.EventType {
			switch {
			case n == nil:
				return messages.EventNodeDeleted
			case at(n.Stat) > r.RelativeZxid:
				return changed
			}
			return 0
		}
	}
	restore(r.Data, dataWatch, since(messages.EventNodeDataChanged, func(s messages.Stat) messages.Zxid { return s.Mzxid }))
	restore(r.Exist, dataWatch, func(n *node) messages.EventType {
		if n != nil {
			return messages.EventNodeCreated
		}
		return 0
	})
	restore(r.Child, childWatch, since(messages.EventNodeChildrenChanged, func(s messages.Stat) messages.Zxid { return s.Pzxid }))
	for _, path := range r.Persistent {
		w.set(path, persistentWatch)
	}
	for _, path := range r.PersistentRecursive {
		w.set(path, recursiveWatch)
	}
	return missed
}

// Fire consumes the one-shot watches that a trigger matches, and reports whether any watch matches. The connection then gets one event,
// if it may read the node. The first result identifies the earliest request that has set a matching watch.
func (w *Watches) Fire(t Trigger) (request int, fires bool) {
	match := func(path string, kind watchKind) {
		setBy, ok := w.setBy[watch{path, kind}]
		if ok && (!fires || setBy < request) {
			request, fires = setBy, true
		}
		if kind == dataWatch || kind == childWatch {
			delete(w.setBy, watch{path, kind})
		}
	}
	match(t.Path, persistentWatch)
	if t.Type == messages.EventNodeChildrenChanged || t.Type == messages.EventNodeDeleted {
		match(t.Path, childWatch)
	}
	if t.Type == messages.EventNodeChildrenChanged {
		return request, fires
	}
	match(t.Path, dataWatch)
	for path := t.Path; path != "/"; path, _ = split(path) {
		match(path, recursiveWatch)
	}
	match("/", recursiveWatch)
	return request, fires
}

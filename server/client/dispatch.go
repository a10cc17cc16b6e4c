package client

import (
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

var changeTypes = map[messages.EventType]ChangeType{
	messages.EventNodeCreated:         Created,
	messages.EventNodeDeleted:         Deleted,
	messages.EventNodeDataChanged:     DataChanged,
	messages.EventNodeChildrenChanged: ChildrenChanged,
}

// event passes a watch event to the subscriptions and to OnEvent.
func (c *Client) event(h jute.ReplyHeader, d *jute.Decoder) error {
	e := jute.DecodeWatcherEvent(d)
	if d.Err() != nil {
		return fmt.Errorf("%w: event: %w", ErrProtocol, d.Err())
	}
	zxid := h.Zxid
	if int64(zxid) < 0 { // servers that do not report the zxid of the change send -1
		zxid = 0
	}
	parent := messages.ParentPath(e.Path)
	c.mu.Lock()
	duplicate := e.Type == messages.EventNodeChildrenChanged && e.Path == c.shared.derived
	report := !duplicate && c.dispatch(e.Type, e.Path)
	reportParent := false
	c.shared.derived = ""
	if w := c.shared.byPath[parent]; w != nil && w.requested&modeRecursive != 0 && parent != e.Path &&
		(e.Type == messages.EventNodeCreated || e.Type == messages.EventNodeDeleted) {
		// A server that has kept a child watch in addition to the recursive one sends the same event in its next frame.
		c.shared.derived = parent
		reportParent = c.dispatch(messages.EventNodeChildrenChanged, parent)
	}
	c.mu.Unlock()
	if report {
		c.opts.OnEvent(Event{Type: e.Type, State: State(e.State), Path: c.clientPath(e.Path), Zxid: zxid})
	}
	if reportParent {
		c.opts.OnEvent(Event{Type: messages.EventNodeChildrenChanged, State: State(e.State), Path: c.clientPath(parent), Zxid: zxid})
	}
	return nil
}

// dispatch queues an event for the subscriptions that it concerns, and reports whether OnEvent must receive it. OnEvent receives all
// events except those that only a shared watch has caused. The caller must hold c.mu.
func (c *Client) dispatch(what messages.EventType, path string) bool {
	change, known := changeTypes[what]
	if !known || len(c.shared.byPath) == 0 {
		c.watches.fired(what, path)
		return true
	}
	shared, callback := false, c.watches.matches(what, path)
	c.watches.fired(what, path)
	if w := c.shared.byPath[path]; w != nil && w.requested != 0 {
		shared = true
		for s := range w.live {
			if change != ChildrenChanged || s.options.Children {
				s.push(change, s.path)
			}
		}
		if callback {
			c.reconcile(w) // the event may have used up the last watch that needed w
		}
	}
	for p := path; change != ChildrenChanged && len(p) > len(messages.RootPath); {
		p = messages.ParentPath(p)
		callback = callback || c.watches.has(messages.WatcherPersistentRecursive, p)
		if w := c.shared.byPath[p]; w != nil && w.requested&modeRecursive != 0 {
			shared = true
			for s := range w.live {
				if s.options.Recursive {
					s.push(change, c.clientPath(path))
				}
			}
		}
	}
	return callback || !shared
}

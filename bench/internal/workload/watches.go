//go:build unix

package workload

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// The run does not predict events from the order of its own requests, because that order is unknown across sessions. A one-shot watch
// remembers the version in the reply that set it, and its event is owed as soon as any reply proves a higher version.

// watch is a one-shot watch.
type watch struct {
	op   *opSpec
	node *node
	seen int32
}

// subscription is a persistent or recursive watch. It is owed one event for each change that is sent while it is active.
type subscription struct {
	op     *opSpec
	path   string
	active bool
	seen   int32 // changes that had been sent when it became active, plus events since then
	total  int32 // events on this connection

	lag
}

func (s *subscription) activate(feed *counter) {
	if !s.active {
		s.restart(feed)
	}
}

// restart forgets earlier changes. Servers do not report changes that happen while a client is disconnected.
func (s *subscription) restart(feed *counter) { s.active, s.seen = true, feed.certain() }

func (s *subscription) missing(feed *counter) int {
	if !s.active {
		return 0
	}
	return int(max(0, feed.acked-s.seen))
}

// feed returns the changes that the request's add-watch operation subscribes to.
func (q *request) feed() *counter {
	if q.op.recursive {
		return &q.node.tree.feed
	}
	return q.node.feed
}

func (r *runner) subscribe(c *client, q request) {
	if c.subscriptions == nil {
		c.subscriptions = map[*counter]*subscription{}
		r.subscribers = append(r.subscribers, c)
	}
	s := c.subscriptions[q.feed()]
	if s == nil {
		s = &subscription{path: q.node.path, seen: q.feed().acked}
		if q.op.recursive {
			s.path = q.node.tree.top
		}
		c.subscriptions[q.feed()] = s
	}
	s.op = q.op
}

// changeSent counts a change of the data or the children of n.
func (r *runner) changeSent(n *node, changes *counter, at time.Duration) {
	if !n.tree.watched {
		changes.sent++
		return
	}
	changes.send(at, nodeHistory)
	n.tree.feed.send(at, treeHistory)
	if n.feed != nil {
		n.feed.send(at, nodeHistory)
	}
}

// changeAcked counts a change that a server has confirmed.
func (r *runner) changeAcked(n *node, changes *counter) {
	changes.acked++
	r.observe(changes, changes.acked)
	n.tree.feed.acked++
	if n.feed != nil {
		n.feed.acked++
	}
}

// changeFailed counts a change that was sent at the given time, and may or may not be applied.
func (r *runner) changeFailed(n *node, changes *counter, at time.Duration) {
	changes.fail(at)
	for _, feed := range []*counter{&n.tree.feed, n.feed} {
		if feed == nil || !n.tree.watched {
			continue
		}
		feed.fail(at)
		for _, c := range r.subscribers {
			if s := c.subscriptions[feed]; s != nil {
				s.seen = min(s.seen, feed.certain())
			}
		}
	}
}

// countEphemeral counts a node that disappears if its session expires. Other clients can see that before the node's owner does.
func (r *runner) countEphemeral(ch child, delta int32) {
	if n := ch.parent; ch.ephemeral && r.w.continueOnError {
		n.dir.changes.unplanned += delta
		n.tree.feed.unplanned += delta
		if n.feed != nil {
			n.feed.unplanned += delta
		}
	}
}

// observe records that a node has had at least count changes.
func (r *runner) observe(changes *counter, count int32) {
	if count > changes.latest {
		r.owed += int(changes.fresh)
		changes.latest, changes.fresh = count, 0
	}
}

// observeRead records the number of changes that a read has returned, and the watch that the read has set.
func (r *runner) observeRead(c *client, q *request, changes *counter, count int32) error {
	r.observe(changes, count)
	w, armed := c.watches[changes]
	switch {
	case armed && count > w.seen:
		return fmt.Errorf("the reply shows a change of %s, but the watch event for that change has not arrived", q.node.path)
	case !q.op.watch:
		return nil
	case armed:
		count = w.seen
	case count == changes.latest:
		changes.fresh++
	default:
		r.owed++
	}
	if c.watches == nil {
		c.watches = map[*counter]watch{}
	}
	c.watches[changes] = watch{op: q.op, node: q.node, seen: count}
	return nil
}

func (r *runner) disarm(changes *counter, w watch) {
	if w.seen == changes.latest {
		changes.fresh--
	} else {
		r.owed--
	}
}

// PathEvent checks a watch event and sends the reactions to it.
func (r *runner) PathEvent(s *load.Session, eventType int32, eventPath string) error {
	c := r.clients[s.Index()]
	if r.stopped || c.state == clientClosing {
		return nil
	}
	c.heard = r.control.Now()
	n := r.byPath[eventPath]
	if eventType == wire.EventCreated || eventType == wire.EventDeleted {
		n = r.byPath[eventPath[:max(0, strings.LastIndexByte(eventPath, '/'))]]
	}
	var o *opSpec
	if n != nil {
		o = r.matchEvent(c, n, eventType)
	}
	if o == nil {
		return fmt.Errorf("%w or change: type %d for %s", load.ErrUnaskedEvent, eventType, eventPath)
	}
	for _, reaction := range o.reactions {
		count := reaction.count
		if reaction == o {
			count = 1
		}
		for i := range count {
			q := request{op: reaction, node: r.reactionNode(reaction, n, i), at: r.control.Now(), reaction: true}
			switch {
			case r.halted:
			case c.state == clientRestoring && r.continues(): // a read must not overtake a setWatches request that has to be repeated
				r.hold(c, q)
			default:
				r.send(c, q)
			}
		}
	}
	return nil
}

// reactionNode returns the node of the event if the reaction applies to it, or its parent for a list. Otherwise it picks a node.
func (r *runner) reactionNode(o *opSpec, n *node, position int) *node {
	switch {
	case o.tree != n.tree.treeSpec:
	case o.usesParents() && n.dir == nil:
		return r.byPath[path.Dir(n.path)]
	case o.usesParents() || n.dir == nil || n.dir.initial == 0:
		return n
	}
	return r.pick(o, position)
}

// matchEvent accounts for an event and returns the operation that set its watch, or nil if no watch or change explains the event. For
// the creation or deletion of a child, n is the parent.
func (r *runner) matchEvent(c *client, n *node, eventType int32) *opSpec {
	var changes *counter
	feeds := []*counter{n.feed, &n.tree.feed}
	switch {
	case eventType == wire.EventDataChanged:
		changes = &n.data
	case eventType == wire.EventChildrenChanged && n.dir != nil:
		changes, feeds = &n.dir.changes, feeds[:1]
	case (eventType == wire.EventCreated || eventType == wire.EventDeleted) && n.dir != nil:
		feeds = feeds[1:]
	default:
		return nil
	}
	if w, ok := c.watches[changes]; ok && w.seen < changes.possible() {
		r.observe(changes, w.seen+1)
		r.disarm(changes, w)
		delete(c.watches, changes)
		r.measureEvent(changes.sentAt(w.seen))
		return w.op
	}
	for _, feed := range feeds {
		if s := c.subscriptions[feed]; s != nil && s.total < feed.possible() {
			before := s.seen
			s.seen = min(before+1, feed.certain())
			if !r.disturbed { // the change may have been in flight when the watch became active
				before = s.seen - 1
			}
			r.measureEvent(feed.sentAt(before))
			if s.total++; s.missing(feed) == 0 {
				s.lag = lag{}
			}
			return s.op
		}
	}
	return nil
}

func (r *runner) measureEvent(sent time.Duration) {
	if sent != unknownTime {
		r.measure(opEvent, sent)
		return
	}
	r.lastProgress = r.control.Now()
	r.note("an event has no latency, because a failed write or an expired session may have caused it", 1)
}

// settled reports whether all consequences of the acknowledged operations are complete.
func (r *runner) settled() bool {
	if r.owed > 0 || r.reacting > 0 || len(r.ending.parents) > 0 {
		return false
	}
	return !slices.ContainsFunc(r.subscribers, func(c *client) bool {
		for feed, s := range c.subscriptions {
			if s.missing(feed) > 0 {
				return true
			}
		}
		return false
	})
}

// missingEvents returns the number of owed events, and the path of one of their watches.
func (c *client) missingEvents() (count int, example string) {
	for changes, w := range c.watches {
		if w.seen < changes.latest {
			count, example = count+1, w.node.path
		}
	}
	for feed, s := range c.subscriptions {
		if n := s.missing(feed); n > 0 {
			count, example = count+n, s.path
		}
	}
	return count, example
}

// setWatchesBytes is the size at which ZooKeeper's Java client starts another setWatches request.
const setWatchesBytes = 128 << 10

// The lists of a setWatches request. The last two exist only in setWatches2.
const (
	listData = iota
	_        // watches on missing nodes
	listChildren
	listPersistent
	listRecursive
	listCount
)

// restoreWatches sends the client's watches to the server after a reconnect.
func (r *runner) restoreWatches(c *client) {
	var counts [listCount]uint32
	bytes, zxid, o := 0, c.zxid, &opSpec{kind: opSetWatches}
	flush := func() {
		code, lists := messages.OpSetWatches2, listCount
		if counts[listPersistent]+counts[listRecursive] == 0 {
			code, lists = messages.OpSetWatches, listPersistent
		}
		r.record = be.AppendUint64(r.record[:0], uint64(zxid))
		for i := range lists {
			r.record = append(be.AppendUint32(r.record, counts[i]), r.watchLists[i]...)
			r.watchLists[i], counts[i] = r.watchLists[i][:0], 0
		}
		bytes = 0
		r.call(c, code, request{op: o, at: r.control.Now()}, r.record)
	}
	add := func(list int, watched string) {
		r.watchLists[list] = wire.AppendString(r.watchLists[list], watched)
		counts[list]++
		if bytes += len(watched); bytes >= setWatchesBytes {
			flush()
		}
	}
	for _, w := range c.watches {
		if w.op.kind == opList {
			add(listChildren, w.node.path)
		} else {
			add(listData, w.node.path)
		}
	}
	for _, s := range c.subscriptions {
		if s.op.recursive {
			add(listRecursive, s.path)
		} else {
			add(listPersistent, s.path)
		}
	}
	if bytes > 0 {
		flush()
	}
}

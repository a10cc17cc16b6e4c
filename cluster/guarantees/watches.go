package guarantees

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/cluster/guarantees/internal/model"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// G4: a connection receives the model's events, in the model's order, and no others. An event follows the reply that has set its watch,
// and precedes every reply that has reached its change. A lost event is therefore noticed at the next event or reply.

// watchEvent is an event that a client has received or must receive.
type watchEvent struct {
	jute.WatcherEvent
	zxid     messages.Zxid // of the change, or noZxid
	received moment
}

// noZxid marks the events of setWatches, and all events of ZooKeeper 3.8.
const noZxid = ^messages.Zxid(0)

// String describes the event for a report.
func (e watchEvent) String() string {
	return fmt.Sprintf("%v of %s with zxid %v", e.Type, e.Path, e.zxid)
}

// watcher is the state of one connection during a replay.
type watcher struct {
	model.Watches
	conn     *Connection
	last     *request    // the latest that has been replayed
	matched  int         // how many of the connection's events the model has produced
	missing  *watchEvent // the first event that is due, but had not arrived when the recording ended
	diverged bool        // a violation was reported, and further ones would only follow from it
	listed   bool        // it is in replay.watching
}

func (p *replay) watcher(conn *Connection) *watcher {
	if p.watchers[conn] == nil {
		p.watchers[conn] = &watcher{conn: conn}
	}
	return p.watchers[conn]
}

// finished reports whether the connection has received nothing that remains to be checked.
func (w *watcher) finished() bool {
	requests := w.conn.requests[w.last.index+1:]
	return w.diverged || (w.matched == len(w.conn.events) && (len(requests) == 0 || requests[0].outcome == unknown))
}

// fire passes the triggers of a transaction to all connections.
func (p *replay) fire(z messages.Zxid, triggers []model.Trigger) {
	p.watching = slices.DeleteFunc(p.watching, func(w *watcher) bool {
		w.listed = !w.Empty() && !w.finished()
		return !w.listed
	})
	for _, w := range p.watching {
		for _, t := range triggers {
			setBy, fires := w.Fire(t)
			if !fires {
				continue
			}
			// A login has no zxid. It has certainly taken effect once a later request has been answered.
			if p.tree.Allows(model.Client{Identities: w.conn.identities}, t.ACL, messages.PermRead) {
				required := p.tree.Allows(p.client(w.last), t.ACL, messages.PermRead)
				p.expectEvent(w, t, z, w.conn.requests[setBy].answered, required)
			}
		}
	}
}

// expectEvent compares the connection's next event with the model's, which must not arrive before a moment.
func (p *replay) expectEvent(w *watcher, t model.Trigger, z messages.Zxid, earliest moment, required bool) {
	want := watchEvent{WatcherEvent: jute.WatcherEvent{Type: t.Type, State: messages.StateSyncConnected, Path: t.Path}, zxid: z}
	if w.diverged || w.missing != nil {
		return
	}
	if w.matched == len(w.conn.events) {
		if required {
			w.missing = &want
		}
		return
	}
	switch got := w.conn.events[w.matched]; {
	case got.WatcherEvent == want.WatcherEvent && (got.zxid == z || p.options.ZooKeeper):
		w.matched++
		p.expect(earliest.before(got.received), "G4", "%v received %v at %v, before the reply that set the watch", w.conn, got, got.received.time)
	case required:
		w.diverged = true
		p.fail("G4", "%v received %v at %v, but its next event is %v", w.conn, got, got.received.time, want)
	}
}

// checkEventsBefore verifies that all events up to the current state precede a reply. The reply may itself cause the missed events.
func (p *replay) checkEventsBefore(w *watcher, r *request, missed []model.Trigger) {
	for _, t := range missed {
		if p.options.ZooKeeper || p.tree.Allows(p.client(r), t.ACL, messages.PermRead) {
			p.expectEvent(w, t, noZxid, r.sent, true)
		} else if p.tree.Allows(model.Client{Identities: w.conn.identities}, t.ACL, messages.PermRead) {
			w.ignoreWithheld(t)
		}
	}
	w.last = r
	if !w.listed && !w.Empty() {
		w.listed, p.watching = true, append(p.watching, w)
	}
	late := w.missing
	if w.matched > 0 && r.answered.before(w.conn.events[w.matched-1].received) {
		late = &w.conn.events[w.matched-1]
	}
	if late != nil && !w.diverged {
		w.diverged = true
		p.fail("G4", "the watch for %v had not fired before %v", late, r)
	}
}

// ignoreWithheld removes a missed event that only a later login admits. A login has no zxid, so the event may arrive at any position.
func (w *watcher) ignoreWithheld(t model.Trigger) {
	i := slices.IndexFunc(w.conn.events[w.matched:], func(e watchEvent) bool {
		return e.zxid == noZxid && e.Type == t.Type && e.Path == t.Path
	})
	if i >= 0 {
		w.conn.events = slices.Delete(w.conn.events, w.matched+i, w.matched+i+1)
	}
}

// checkRemainingEvents verifies that the model has produced all events of a connection.
func (p *replay) checkRemainingEvents(w *watcher) {
	if w.diverged || !p.complete || w.matched == len(w.conn.events) {
		return
	}
	e, pending := w.conn.events[w.matched], w.conn.pending
	if e.zxid != noZxid || len(pending) == 0 || pending[0].op.Base() != messages.OpSetWatches {
		p.fail("G4", "%v received %v at %v, but no watch matches it", w.conn, e, e.received.time)
	}
}

package sim

import (
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// reconnectInFlight sends writes and continues the session on a new connection without waiting for their replies. Like a lock recipe, the
// client then looks for its nodes; see lookForUnconfirmed.
func (w *World) reconnectInFlight(c *client) {
	v := c.visit
	for range 1 + w.rand.IntN(4) {
		w.serial++
		path := fmt.Sprintf("/r%d", w.serial)
		create := jute.CreateRequest{Path: path, Data: []byte(path), ACL: messages.WorldACL(messages.PermAll), Flags: w.rand.Int32N(2)}
		v.ask(question{op: messages.OpCreate, path: path}, create.Append(nil, messages.OpCreate))
		c.unconfirmed = append(c.unconfirmed, path)
	}
	next := pick(w.rand, v.s, c.choose())
	w.trace.say(c.name, "reconnects to %s with requests in flight", next.name)
	w.stats.add("reconnect with requests in flight")
	if w.rand.IntN(2) == 0 {
		c.hangUp()
	} else {
		c.leave()
	}
	c.connect(next)
}

// lookForUnconfirmed reads the nodes that the client tried to create before it reconnected. It reads them once more later, which reveals a
// write that landed in between, and then deletes them.
func (v *visit) lookForUnconfirmed() {
	w, paths := v.c.w, v.c.unconfirmed
	if v.c.unconfirmed = nil; len(paths) == 0 || v.abandoned() {
		return
	}
	read := func(v *visit, path string) {
		r := jute.PathWatch{Path: []byte(path), Watch: w.rand.IntN(2) == 0}
		v.ask(question{op: messages.OpGetData, path: path, watch: r.Watch}, r.Append(nil))
	}
	for _, path := range paths {
		read(v, path)
	}
	w.later(w.between(0, time.Second), func() {
		for _, path := range paths {
			if v := v.c.visit; v != nil && v.ready && !v.closing && !v.c.idle && !v.c.gone {
				read(v, path)
				v.ask(question{op: messages.OpDelete, path: path}, (&jute.PathVersion{Path: path, Version: -1}).Append(nil))
			}
		}
	})
}

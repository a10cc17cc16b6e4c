package custom

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// The end of a session releases its locks, and a stage cannot reject it. It therefore waits for the session's earlier requests, but only
// briefly for the stage. If the stage has not released it by then, the request continues, and the item stays in the wrapper only to inform
// the stage. While MostHeld such items are in the wrapper, further ones bypass the stage. A session that expires does not wait for its
// earlier requests either; see actor_abandon.go.

// closeInterval is the time between two closesDue. The end of a session waits for the stage for one to two intervals.
const closeInterval = 50 * time.Millisecond

// closesDue tells a wrapper to forward the ends of sessions that have waited for long enough.
type closesDue struct{}

// closings tracks the items in a wrapper that close a session.
type closings struct {
	bySession map[uint64]*closing
	unsent    []*closing // in arrival order

	disconnects []disconnect // see watchDisconnect
	scheduled   bool         // the timer for closesDue is running
}

type closing struct {
	request *messages.Requests
	n       uint64 // the sequence number of its entry
	ahead   int    // the session's earlier entries that are still in the wrapper
	due     bool   // it is forwarded at the next closesDue
	sent    bool
}

// watchClose starts tracking the entry that has just entered the wrapper.
func (g *gate) watchClose(ctx actor.Context, e *entry) {
	c := &g.closing
	if c.bySession[e.key] != nil { // a repetition waits for the first one
		return
	}
	if c.bySession == nil {
		c.bySession = map[uint64]*closing{}
	}
	end := &closing{request: part(e.from, e.index, e.index+1), n: g.a.core.last, ahead: *g.inside.at(e.key) - 1}
	c.bySession[e.key] = end
	c.unsent = append(c.unsent, end)
	g.scheduleCloses(ctx)
}

func (g *gate) scheduleCloses(ctx actor.Context) {
	if g.closing.scheduled {
		return
	}
	g.closing.scheduled = true
	self, root := ctx.Self(), g.a.env.System.Root
	g.a.closeTimer = g.a.env.Clock.After(closeInterval, func() { root.Send(self, closesDue{}) })
}

// forwardCloses handles closesDue.
func (g *gate) forwardCloses(ctx actor.Context, next *actor.PID) {
	c := &g.closing
	c.scheduled = false
	g.abandonDisconnected(ctx, next)
	c.unsent = slices.DeleteFunc(c.unsent, func(end *closing) bool {
		if !end.sent && end.due && end.ahead == 0 {
			end.sent = true
			ctx.Send(next, end.request)
		}
		end.due = true
		return end.sent
	})
	if len(c.unsent)+len(c.disconnects) > 0 {
		g.scheduleCloses(ctx)
	}
}

// leave records that the wrapper has released these entries. It returns those that have not been forwarded before.
func (c *closings) leave(out []entry) []entry {
	if len(c.bySession) == 0 {
		return out
	}
	return slices.DeleteFunc(out, func(e entry) (sent bool) {
		switch end := c.bySession[e.key]; {
		case end == nil:
		case e.n < end.n:
			end.ahead--
		default:
			sent, end.sent = end.sent, true
			delete(c.bySession, e.key)
		}
		return sent
	})
}

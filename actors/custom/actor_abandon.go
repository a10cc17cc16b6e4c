package custom

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The requests of a session are abandoned when their client can no longer receive the replies. They then leave the wrapper without the
// stage's result, and are never executed, whatever the policy:
//
//   - The session expires or is killed. Its locks must not wait for the stage.
//   - The client reconnects. The answer to its handshake waits for the outcome of all earlier requests (actors/stage/handshake.go).
//   - The connection has closed, and requests are still waiting for the stage a moment later. They no longer count towards
//     globalOutstandingLimit, so nothing else limits their number.
//
// No later request of the same connection may be executed either, because clients rely on a prefix of their requests taking effect. So all
// of the session's entries are abandoned together, including those outside the filter, and only when no further one can succeed: prep has
// received the end of the session or its new owner first, or the request processor accepts no more from the connection.

const (
	expiredReason      = "the session ended before the stage had finished the request"
	disconnectedReason = "the connection ended before the stage had finished the request"
)

// endsSession reports whether the item is the request that closes a session.
func (i *Item) endsSession() bool {
	return i.request != nil && i.reply == nil && i.request.Op == messages.OpCloseSession
}

// request returns the request of an entry at BeforeRequest or BeforePrep, or nil if the entry is another message.
func (e *entry) request() *messages.Request {
	if e.from == nil {
		return nil
	}
	return &e.from.Items[e.index]
}

// abandon removes a session's entries from the wrapper. first, unless it is nil, is forwarded ahead of them. At BeforePrep, the commit
// processor waits for each request, so the writes are forwarded as rejections. At BeforeRequest, the requests are dropped. A client's
// close passes only if no request before it can have been abandoned. An expiry or a kill always passes.
func (g *gate) abandon(ctx actor.Context, next *actor.PID, session messages.SessionID, first any, code messages.ErrCode) {
	key := uint64(session)
	if g.inside.has(key) {
		g.a.pass(ctx)
	}
	if first != nil {
		ctx.Send(next, first)
	}
	if !g.inside.has(key) {
		return
	}
	out := g.a.core.cancel(key)
	g.inside.leave(out)
	out = g.closing.leave(out)
	for _, e := range g.dropSplit(session) {
		if out = append(out, e); e.msg == nil && e.item.endsSession() {
			g.a.core.inform(e)
		}
	}
	reason := disconnectedReason
	if code == messages.ErrSessionExpired {
		reason = expiredReason
	}
	gap := first != nil // an earlier request may have been abandoned, here or, because of `first`, in a later stage
	n := 0
	for _, e := range out {
		switch r := e.request(); {
		case r != nil && r.Op == messages.OpCloseSession && (!gap || r.Conn == 0):
			e.item.verdict = messages.ErrOK
		case g.a.stage.Place == BeforeRequest && (r != nil || e.msg == nil):
			gap = true
			continue
		case r != nil && r.Op.IsWrite():
			gap = true
			e.msg, e.item = nil, Item{request: r, verdict: code, reason: reason}
		}
		out[n] = e
		n++
	}
	g.a.sendRequests(ctx, next, out[:n])
}

// supersedes reports whether a request at BeforePrep abandons the earlier ones of its session. The reconnect to a local session changes no
// owner, so only its barrier shows it.
func (g *gate) supersedes(r *messages.Request) bool {
	switch {
	case r.Op == messages.OpCloseSession && r.Conn == 0:
		return g.inside.has(uint64(r.Session))
	case r.Op == messages.OpSync && r.Local && stage.IsBarrier(r) && g.inside.has(uint64(r.Session)):
		for e := range g.a.core.line(uint64(r.Session)) {
			if old := e.request(); old != nil && (!old.Local || old.Origin != r.Origin) {
				return false
			}
		}
		return true
	}
	return false
}

// supersede forwards a request for which supersedes is true.
func (g *gate) supersede(ctx actor.Context, next *actor.PID, e entry) {
	r, alone := e.request(), part(e.from, e.index, e.index+1)
	if r.Op != messages.OpCloseSession {
		g.abandon(ctx, next, r.Session, nil, messages.ErrSessionMoved)
		ctx.Send(next, alone)
		return
	}
	g.abandon(ctx, next, r.Session, alone, messages.ErrSessionExpired)
	if g.filter.item(r, nil) {
		e.item = g.present(Item{request: r, conns: g.a.env.Conns})
		g.a.core.inform(e)
	}
}

// disconnect is a closed connection whose session has entries in the wrapper.
type disconnect struct {
	*messages.ConnClosed
	due bool // it is handled at the next closesDue
}

// watchDisconnect gives the stage one to two closeIntervals to take the requests of a closed connection. A fast stage needs no more.
func (g *gate) watchDisconnect(ctx actor.Context, m *messages.ConnClosed) {
	if g.inside.has(uint64(m.Session)) {
		g.closing.disconnects = append(g.closing.disconnects, disconnect{ConnClosed: m})
		g.scheduleCloses(ctx)
	}
}

// abandonDisconnected handles closesDue.
func (g *gate) abandonDisconnected(ctx actor.Context, next *actor.PID) {
	list := g.closing.disconnects
	for _, d := range list {
		if d.due && g.stranded(d.ConnClosed) {
			g.abandon(ctx, next, d.Session, nil, messages.ErrSessionMoved)
		}
	}
	list = slices.DeleteFunc(list, func(d disconnect) bool { return d.due })
	for i := range list {
		list[i].due = true
	}
	g.closing.disconnects = list
}

// stranded reports whether requests of a closed connection are waiting for the stage, and the session has none from another connection.
// A client that has closed its session expects its earlier requests to be executed, so they stay unless the wrapper is overloaded.
// The close of a local session never reaches BeforePrep, so its writes are abandoned there as after any disconnect.
func (g *gate) stranded(m *messages.ConnClosed) (found bool) {
	w := &g.a.core
	overloaded := w.waiting() >= MostHeld || w.waitingBytes >= maxHeldBytes
	stays := func(e entry) bool {
		r := e.request()
		return r != nil && (r.Conn != m.Conn || r.Origin != 0 || r.Op == messages.OpCloseSession && !overloaded)
	}
	if s := g.splits[uint64(m.Session)]; s != nil {
		if slices.ContainsFunc(s.entries, stays) {
			return false
		}
		found = true
	}
	for e, waiting := range w.line(uint64(m.Session)) {
		if stays(*e) {
			return false
		}
		found = found || waiting && e.pending()
	}
	return found
}

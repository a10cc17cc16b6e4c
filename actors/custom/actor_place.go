package custom

import (
	"maps"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// place is what differs between the places: what is shown to the stage, which messages keep their order among the items, and
// where everything goes.
type place interface {
	take(ctx actor.Context, msg any) bool // false: such a message doesn't belong to this place
	send(ctx actor.Context, out []entry)
	begin(ctx actor.Context) error // an instance of the stage has started
	fail()                         // the instance has failed or ends
	check()                        // called from time to time
}

func newPlace(a *wrapperActor, index int) place {
	if a.stage.consumer != nil {
		return newConsumerPlace(a)
	}
	g := gate{a: a, index: index, filter: newMatcher(a.stage.filter())}
	switch a.stage.Place {
	case stage.Service:
		return servicePlace{}
	case stage.BeforeRequest:
		return &requestPlace{gate: g}
	case stage.BeforePrep:
		return &prepPlace{gate: g}
	case stage.BeforeProposal:
		return &proposalPlace{gate: g}
	case stage.BeforeReply:
		return &replyPlace{gate: g, cut: map[messages.ConnID]bool{}, conns: map[messages.SessionID]messages.ConnID{}}
	default:
		return newTapPlace(a)
	}
}

// gate is the common part of the hook points that items pass through, which are all except AfterCommit.
type gate struct {
	a       *wrapperActor
	index   int // position among the stages at the hook point
	filter  matcher
	inside  keyCounts
	closing closings
	splits  map[uint64]*split // by session; see actor_parts.go

	own      map[uint64]bool // the keys of the stage's own sessions that have had entries since the last check
	lastConn messages.ConnID // the connection that isOwn has last found to be another client's
}

func (*gate) begin(actor.Context) error { return nil }
func (g *gate) fail()                   { g.own = nil }

func (g *gate) check() {
	maps.DeleteFunc(g.own, func(key uint64, _ bool) bool { return !g.inside.has(key) })
}

// enter passes an entry to the wrapper. All entries of a key that are there together must agree on `own`, or they would be reordered.
func (g *gate) enter(e entry) {
	if e.msg == nil && !g.inside.has(e.key) && g.isOwn(e.item.Conn()) {
		if g.own == nil {
			g.own = map[uint64]bool{}
		}
		g.own[e.key] = true
	}
	e.own = len(g.own) > 0 && g.own[e.key]
	g.inside.enter(&g.a.core, e)
}

// isOwn reports whether the stage itself has opened a connection.
func (g *gate) isOwn(conn messages.ConnID) bool {
	switch life := g.a.fence.life; {
	case conn == 0 || conn == g.lastConn:
		return false
	case conn == g.a.own.conn:
		return true
	case life == nil || !life.dialed.Load():
		return false
	}
	if id, ok := strings.CutPrefix(g.a.env.Conns.Remote(conn), stage.RemotePrefix); ok && id == g.a.stage.ID {
		return true
	}
	g.lastConn = conn
	return false
}

// follow forwards a message that the stage does not receive, after the earlier entries of its session.
func (g *gate) follow(ctx actor.Context, next *actor.PID, msg any, session messages.SessionID) {
	if g.inside.has(uint64(session)) {
		g.admit(ctx, entry{msg: msg, key: uint64(session)})
	} else {
		ctx.Send(next, msg)
	}
}

// requests passes the requests to the stage that are eligible at this hook point and match its filter. The other requests follow the
// earlier entries of their session. Only pings never wait: a slow stage must not make clients believe that their server is gone.
func (g *gate) requests(ctx actor.Context, next *actor.PID, m *messages.Requests, eligible func(messages.OpCode) bool) {
	first := 0 // the requests from here to i bypass the stage
	for i := range m.Items {
		r := &m.Items[i]
		if eligible(r.Op) {
			g.guardSubtrees(r)
		}
		e := entry{key: uint64(r.Session), from: m, index: i}
		supersedes := g.supersedes(r)
		switch {
		case supersedes:
		case r.Op == messages.OpPing:
			continue
		case eligible(r.Op) && g.filter.item(r, nil) && (r.Op != messages.OpCloseSession || len(g.closing.bySession) < MostHeld):
			e.item = g.present(Item{request: r, conns: g.a.env.Conns})
		case g.inside.has(e.key):
			e.msg = r
		default:
			continue
		}
		if first < i {
			ctx.Send(next, part(m, first, i))
		}
		first = i + 1
		if supersedes {
			g.supersede(ctx, next, e)
			continue
		}
		g.admit(ctx, e)
	}
	if first == 0 {
		ctx.Send(next, m)
	} else if first < len(m.Items) {
		ctx.Send(next, part(m, first, len(m.Items)))
	}
}

// part returns a range of a batch. Unlike the batch, the result is never recycled, so a stage may retain the requests.
func part(m *messages.Requests, from, to int) *messages.Requests {
	return &messages.Requests{Items: m.Items[from:to:to], Sent: m.Sent}
}

// requestPlace is BeforeRequest: between this server's connections and its request processor.
type requestPlace struct{ gate }

func (p *requestPlace) next() *actor.PID { return p.a.env.Custom.BeforeRequest[p.index+1] }

// take does not pass a request that opens a session to the stage. It passes one that closes a session, which cannot be rejected.
func (p *requestPlace) take(ctx actor.Context, msg any) bool {
	switch m := msg.(type) {
	case *messages.Requests:
		p.requests(ctx, p.next(), m, func(op messages.OpCode) bool { return op != messages.OpRejected })
	case closesDue:
		p.forwardCloses(ctx, p.next())
	case *messages.Connect: // the request processor takes the session from its connection, even if the password is wrong
		p.abandon(ctx, p.next(), m.Session, nil, messages.ErrSessionMoved)
		ctx.Send(p.next(), m)
	case *messages.ConnClosed:
		p.watchDisconnect(ctx, m)
		p.follow(ctx, p.next(), m, m.Session)
	default:
		return false
	}
	return true
}

func (p *requestPlace) send(ctx actor.Context, out []entry) {
	p.inside.leave(out)
	splitting := p.splitting(out)
	p.a.sendRequests(ctx, p.next(), mergeParts(p.closing.leave(out)))
	p.resumeSplits(ctx, splitting)
}

// sendRequests sends requests that came together, and pass together, as one message. So a batch still belongs to one
// connection, which is what the request processor expects. A rejected request is replaced by another one in its place.
func (a *wrapperActor) sendRequests(ctx actor.Context, next *actor.PID, out []entry) {
	for i := 0; i < len(out); {
		e, n := &out[i], 1
		switch {
		case e.from == nil:
			ctx.Send(next, e.msg)
		case e.rejected():
			r := stage.RejectedBy(e.item.sent(), e.item.verdict, a.rejection(&e.item))
			ctx.Send(next, &messages.Requests{Items: []messages.Request{r}})
		default:
			for i+n < len(out) && out[i+n].from == e.from && out[i+n].index == e.index+n && !out[i+n].rejected() {
				n++
			}
			ctx.Send(next, part(e.from, e.index, e.index+n))
		}
		i += n
	}
}

func (e *entry) rejected() bool { return e.msg == nil && e.item.verdict != messages.ErrOK }

// prepPlace is BeforePrep: between all senders of writes and prep.
type prepPlace struct{ gate }

func (p *prepPlace) next() *actor.PID { return p.a.env.Custom.BeforePrep[p.index+1] }

func (p *prepPlace) take(ctx actor.Context, msg any) bool {
	switch m := msg.(type) {
	case *messages.Requests:
		p.requests(ctx, p.next(), m, messages.OpCode.IsWrite) // not a sync, or a request that an earlier stage has rejected
	case closesDue:
		p.forwardCloses(ctx, p.next())
	case *messages.SessionOwnership:
		p.abandon(ctx, p.next(), m.Session, m, messages.ErrSessionMoved)
	case *messages.ConnClosed:
		if p.watchDisconnect(ctx, m); p.index+2 < len(p.a.env.Custom.BeforePrep) { // prep itself does not need it
			p.follow(ctx, p.next(), m, m.Session)
		}
	case stage.HoldPrep, stage.ReleasePrep, *messages.Applied, *messages.DiskSpace, *messages.Followers:
		ctx.Send(p.next(), m) // about prep itself, not about a write
	default:
		return false
	}
	return true
}

func (p *prepPlace) send(ctx actor.Context, out []entry) {
	p.inside.leave(out)
	p.a.sendRequests(ctx, p.next(), p.closing.leave(out))
}

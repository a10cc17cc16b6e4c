package connection

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// turnSize is how many bytes a connection writes before yielding to others. It lets a value of the default maximum size go out in one
// system call.
const turnSize = 1 << 20

// write writes as much as the socket accepts without blocking and hands the rest to the transport.
func (a *connActor) write(ctx actor.Context) {
	if a.writing {
		if a.stuck() && a.relay == nil && a.core.waiting() > a.core.opts.OutputLimit {
			a.core.close("the client is not reading, and too much output is pending", false)
			a.finish(ctx)
		}
		return
	}
	for left := turnSize; a.takeOutput(); {
		if left <= 0 {
			if a.yield(ctx) {
				return
			}
			left = turnSize
		}
		offered, n, err := a.writeSome(left)
		a.wrote(n)
		if err != nil {
			a.core.close("write failed: "+err.Error(), true)
			return
		}
		if left -= n; n < offered {
			a.writeRest(ctx)
			return
		}
	}
	if a.relayed {
		a.relayed = false
		a.relay.Flushed()
		return
	}
	a.rt.Metrics.Timeline.Replied(a.id, a.stats.LastZxid.Load(), a.rt.Clock.MonoUs)
	if a.core.report {
		a.core.report = false
		a.tell(ctx, a.links.Final, &messages.OutputWritten{Conn: a.id})
	}
}

func (a *connActor) wrote(n int) {
	before := a.out.pieces
	a.out.wrote(n)
	clear(before[:len(before)-len(a.out.pieces)]) // the output budget no longer counts these pieces, so they must not be retained
}

// takeOutput fetches the next output if necessary and reports whether there is anything to write.
func (a *connActor) takeOutput() bool {
	if a.out.Bytes > 0 {
		return true
	}
	if a.out.frames != nil {
		engine.GiveBuffer(a.out.frames)
		a.out = Unwritten{}
	}
	if a.core.waiting() == 0 {
		return false
	}
	a.out = a.core.TakeOutput()
	if a.relay != nil {
		return true
	}
	a.rt.Metrics.BytesSent.Add(int64(a.out.Bytes))
	a.stats.BytesOut.Add(int64(a.out.Bytes))
	return true
}

// writeSome tries to write up to limit bytes. It returns how many bytes it offered to the socket and how many were written.
func (a *connActor) writeSome(limit int) (offered, n int, err error) {
	if len(a.out.pieces) == 0 {
		part := a.out.Next()
		part = part[:min(len(part), limit)]
		n, err = a.transport.TryWrite(part)
		return len(part), n, err
	}
	parts, offered := a.out.parts(limit)
	n, err = engine.TryWriteParts(a.transport, parts)
	return offered, n, err
}

// yield lets other connections run, if the transport knows of any that are waiting. A restWritten message resumes writing.
func (a *connActor) yield(ctx actor.Context) bool {
	self, root := ctx.Self(), a.rt.System.Root
	a.writing = engine.NextTurn(a.transport, func() { root.Send(self, restWritten{}) })
	return a.writing
}

// stuck reports whether output is pending because the client reads too slowly. It returns false if the connection has only yielded to
// other connections.
func (a *connActor) stuck() bool { return a.writing && a.rest != nil }

// restSize is how many bytes the transport writes in the background before it reports progress. The connection then tries to write
// directly again.
const restSize = 64 << 10

func (a *connActor) writeRest(ctx actor.Context) {
	next := a.out.Next()
	a.writing, a.rest = true, next[:min(len(next), restSize)]
	self, root := ctx.Self(), a.rt.System.Root
	a.transport.WriteRest(a.rest, func(err error) { root.Send(self, restWritten{err}) })
}

func (a *connActor) restWritten(err error) {
	a.wrote(len(a.rest))
	a.taken, a.writing, a.rest = true, false, nil
	if err != nil {
		a.core.close("write failed: "+err.Error(), true)
	}
}

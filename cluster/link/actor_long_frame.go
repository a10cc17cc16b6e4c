package link

import (
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages/pack"
)

// longFrameBytes is the size from which a frame is decoded outside the link's turn. The largest multi takes hundreds of milliseconds,
// for which the clients on the same loop must not wait.
const longFrameBytes = 2 << 20

// longFrame is such a frame, from the arrival of its header until it has been decoded.
type longFrame struct {
	parts   [][]byte
	missing int   // bytes; 0 while the frame is being decoded
	later   []any // the input after the frame: linkRead and linkEnded
}

// linkDecoded is the result for a long frame.
type linkDecoded struct {
	msg any
	err error
}

// beginLongFrame takes over the stream's incomplete frame if it is long.
func (a *linkActor) beginLongFrame() {
	in := a.core.in
	if size, _ := pack.FrameSize(in, pack.LongestBody); size >= longFrameBytes && size > len(in) && a.core.phase == linkRuns {
		a.long = &longFrame{parts: [][]byte{in}, missing: size - len(in)}
	}
}

// collect adds a chunk to the long frame, and starts decoding once the frame is complete.
func (a *linkActor) collect(ctx actor.Context, chunk []byte) {
	f := a.long
	n := min(f.missing, len(chunk))
	if f.parts, f.missing = append(f.parts, chunk[:n]), f.missing-n; f.missing > 0 {
		return
	}
	if rest := chunk[n:]; len(rest) > 0 {
		a.ahead.Add(int64(len(rest)))
		f.later = append(f.later, linkRead{rest})
	}
	a.core.in = nil
	self, root := ctx.Self(), a.rt.System.Root
	engine.RunLong(a.rt.Dispatchers.Conn(a.n), func() { root.Send(self, f.decode()) })
}

func (f *longFrame) decode() (result linkDecoded) {
	defer func() {
		if reason := recover(); reason != nil { // it ends the link, like a panic of the actor
			result.err = fmt.Errorf("panic while decoding a message: %v", reason)
		}
	}()
	frame := slices.Concat(f.parts...)
	f.parts = nil
	result.msg, _, result.err = pack.Decode(frame)
	return result
}

// decoded delivers the long frame's message, and continues with the input after it.
func (a *linkActor) decoded(ctx actor.Context, m linkDecoded) {
	later := a.long.later
	if a.long = nil; a.broken != "" {
		return
	}
	if a.core.msgs = nil; m.err == nil {
		m.err = a.core.take(m.msg)
	}
	a.deliver(ctx, a.core.msgs, m.err)
	for _, msg := range later {
		a.input(ctx, msg)
	}
}

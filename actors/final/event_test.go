package final

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// However many events a connection receives, and whichever connections share them, the events arrive intact, in order, and correctly
// interleaved with replies.
func TestEventsAreSentWholeAndInOrder(t *testing.T) {
	for seed := range uint64(20) {
		rnd := rand.New(rand.NewPCG(seed, 0))
		f := New(nil, nil, &engine.Metrics{}, func(messages.ConnID) bool { return true })
		conns, want := make([]*connState, 5), make([][]byte, 5)
		for i := range conns {
			conns[i] = f.conns.record(messages.ConnID(i + 1))
		}
		pieces := 0
		for step := range 3000 {
			zxid, kind := int64(step/2), messages.EventNodeCreated+messages.EventType(rnd.IntN(3))
			path := fmt.Sprintf("/%04d/%s", step, strings.Repeat("n", rnd.IntN(3)*150))
			if rnd.IntN(1000) == 0 {
				path += strings.Repeat("long", eventBufferSize)
			}
			for i, c := range conns {
				if rnd.IntN(6) < i { // the first connection gets no events, the last one most of them
					f.replies.event(c, zxid, kind, path)
					want[i] = appendEvent(want[i], zxid, kind, path)
				}
			}
			if rnd.IntN(50) == 0 {
				i, r := rnd.IntN(len(conns)), messages.Request{Op: messages.OpExists, Xid: int32(step)}
				before := len(conns[i].pending.Frames)
				f.replies.header(conns[i], &r, 1, messages.ErrNoNode)
				want[i] = append(want[i], conns[i].pending.Frames[before:]...)
			}
			if rnd.IntN(1000) == 0 || step == 2999 {
				for _, m := range f.Flush() {
					o, ok := m.Msg.(*messages.Output)
					if !ok {
						t.Fatalf("%T instead of output", m.Msg)
					}
					pieces += len(o.Pieces)
					if got, want := o.Join(), want[o.Conn-1]; !bytes.Equal(got, want) {
						t.Fatalf("seed %d, step %d, connection %d: %d bytes that differ from the %d that belong there",
							seed, step, o.Conn, len(got), len(want))
					}
					want[o.Conn-1] = nil
				}
				for i := range want {
					if len(want[i]) > 0 {
						t.Fatalf("seed %d, step %d: connection %d was not sent %d bytes", seed, step, i+1, len(want[i]))
					}
				}
			}
		}
		if pieces == 0 {
			t.Errorf("seed %d: nothing was shared", seed)
		}
	}
}

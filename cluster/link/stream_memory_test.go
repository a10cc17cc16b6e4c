package link

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestHeaderAloneDoesNotAllocateItsFrame(t *testing.T) {
	from, to := greetedPair(t)
	from.opts.OutputLimit = 4 << 20
	if err := from.Put(&messages.SnapChunk{Records: make([]byte, 1<<20)}); err != nil {
		t.Fatal(err)
	}
	frame := from.Take()
	feed(t, to, frame[:20])
	feed(t, to, frame[20:21])
	if cap(to.in) > 1<<10 {
		t.Errorf("21 bytes have allocated %d", cap(to.in))
	}
}

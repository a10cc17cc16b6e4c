package clienttest

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestFrameScannerFindsHeadersInChunksOfAnySize(t *testing.T) {
	var stream []byte
	for xid, size := range []int{37, 0, 1, 30, 0} { // the first frame is the handshake
		frame, start := jute.BeginFrame(stream)
		frame = jute.AppendInt(jute.AppendInt(frame, int32(xid)), int32(10+xid))
		stream = jute.EndFrame(append(frame, make([]byte, size)...), start)
	}
	for size := 1; size <= len(stream); size++ {
		var scanner frameScanner
		var got []int32
		for chunk := range slices.Chunk(stream, size) {
			scanner.scan(chunk, func(_ int, xid int32, op messages.OpCode) { got = append(got, xid, int32(op)) })
		}
		if want := []int32{1, 11, 2, 12, 3, 13, 4, 14}; !slices.Equal(got, want) {
			t.Fatalf("chunks of %d bytes: got %v, want %v", size, got, want)
		}
	}
}

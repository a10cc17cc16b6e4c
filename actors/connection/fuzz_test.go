package connection

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// FuzzBytes checks that the requests of a client's stream do not depend on how the stream is divided into reads.
func FuzzBytes(f *testing.F) {
	connect, ping := connectFrame(0, 10000, 0, false), requestFrame(-2, messages.OpPing)
	large := requestFrame(1, messages.OpSetData, append(jute.AppendString(nil, "/a"), make([]byte, headSize)...)...)
	for _, stream := range [][]byte{
		slices.Concat(connect, requestFrame(1, messages.OpGetData, 0, 0, 0, 1, '/', 0), ping), slices.Concat(connect, large, ping),
		slices.Concat(connect, ping, []byte{0xff, 0, 0, 0}), []byte("stmk12345678"), []byte("\x16\x03\x01\x02\x00"),
	} {
		f.Add(stream, byte(0), true)
		f.Add(stream, byte(50), false)
	}
	f.Fuzz(func(t *testing.T, stream []byte, size byte, reject bool) {
		read := func(size int) (requests []string, closed bool) {
			o := stage.DefaultConnOptions()
			o.Words, o.MaxFrame, o.RejectOversized = map[string]bool{"ruok": true, "stmk": true}, 100, reject
			c := NewConn(7, "127.0.0.1:4000", o, actortest.Auth(t), func() messages.Zxid { return 100 })
			for chunk := range slices.Chunk(bytes.Clone(stream), size) {
				for _, sent := range c.Bytes(chunk, 0) {
					if _, ok := sent.Msg.(*messages.Connect); ok {
						c.SessionReady(&messages.SessionReady{Session: 9, Timeout: 10000}, 0)
					}
				}
				for _, r := range taken(c) {
					requests = append(requests, fmt.Sprintf("%d %v %x", r.Xid, r.Op, r.Body))
				}
			}
			_, _, closed = c.Closing()
			return requests, closed
		}
		whole, wholeClosed := read(len(stream) + 1)
		parts, partsClosed := read(int(size) + 1)
		if wholeClosed != partsClosed || !wholeClosed && !slices.Equal(whole, parts) {
			t.Fatalf("in one read: %q, closed %v; in parts: %q, closed %v", whole, wholeClosed, parts, partsClosed)
		}
	})
}

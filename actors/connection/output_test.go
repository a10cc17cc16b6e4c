package connection

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
)

// No matter how many bytes the socket accepts at a time, the client receives the same bytes as Output.Join returns.
func TestUnwrittenInAnySteps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.SliceOfN(rapid.Byte(), 0, 40)
		o := messages.Output{Frames: text.Draw(t, "frames")}
		for at := range o.Frames {
			for rapid.IntRange(0, 3).Draw(t, "piece") == 0 {
				o.Pieces = append(o.Pieces, messages.Piece{At: at, Data: text.Draw(t, "data")})
			}
		}
		want := o.Join()
		u := Unwritten{Bytes: len(want), frames: o.Frames, pieces: o.Pieces}
		var got []byte
		for u.Bytes > 0 {
			limit := rapid.IntRange(1, 60).Draw(t, "limit")
			parts, size := u.parts(limit)
			together := bytes.Join(parts, nil)
			if len(together) != size || size == 0 || size > limit {
				t.Fatalf("%d bytes in parts of %d, at most %d of %d", len(together), size, limit, u.Bytes)
			}
			taken := rapid.IntRange(0, size).Draw(t, "taken")
			got = append(got, together[:taken]...)
			u.wrote(taken)
		}
		if !bytes.Equal(got, want) {
			t.Fatalf("wrote %x, want %x", got, want)
		}
	})
}

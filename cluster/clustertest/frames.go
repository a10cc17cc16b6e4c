package clustertest

import (
	"testing"

	"github.com/troupekeeper/troupe/messages/pack"
)

// Frames encodes messages in the wire format used between servers.
func Frames(t testing.TB, msgs ...any) (out []byte) {
	t.Helper()
	for _, m := range msgs {
		var err error
		if out, err = pack.Encode(out, m); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

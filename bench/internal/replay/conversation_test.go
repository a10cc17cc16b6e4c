//go:build full

package replay

import (
	"io"
	"testing"

	"github.com/troupekeeper/troupe/messages/jute"
)

func TestKeeperHandshakesAreNotDecoded(t *testing.T) {
	for version, opaque := range map[int32]bool{0: false, 10: true, 12: true} {
		c := &conversation{journal: must(NewProxy([]string{"127.0.0.1:0"}, io.Discard)).journal}
		handshake := jute.ConnectRequest{ProtocolVersion: version, Timeout: 30_000, Password: make([]byte, 16), HasReadOnly: true}
		if c.fromClient(jute.AppendBuffer(nil, handshake.Append(nil))); c.opaque != opaque {
			t.Errorf("handshake version %d: opaque = %v, want %v", version, c.opaque, opaque)
		}
	}
}

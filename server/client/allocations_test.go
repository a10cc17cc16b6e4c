package client_test

import (
	"encoding/binary"
	"io"
	"runtime/debug"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// replyToAll answers every request with body. It does not allocate per request.
func replyToAll(conn io.ReadWriter, body []byte) {
	reply, start := jute.BeginFrame(nil)
	reply = jute.EndFrame(append(jute.AppendReplyHeader(reply, jute.ReplyHeader{}), body...), start)
	request := make([]byte, 1024)
	for {
		if _, err := io.ReadFull(conn, request[:4]); err != nil {
			return
		}
		if _, err := io.ReadFull(conn, request[:binary.BigEndian.Uint32(request)]); err != nil {
			return
		}
		copy(reply[4:], request[:4]) // the xid
		if _, err := conn.Write(reply); err != nil {
			return
		}
	}
}

func TestAllocationsOfGet(t *testing.T) {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("sync.Pool drops values under the race detector")
	}
	for chroot, want := range map[string]float64{"": 1, "/app": 2} { // the reply, and the path below the chroot
		c, conn := open(t, newFakeServer(t), client.Options{Chroot: chroot, RetryReads: true})
		go replyToAll(conn, dataReply("value", client.Stat{}))
		ctx := testContext(t)
		got := testing.AllocsPerRun(500, func() {
			if data, _, err := c.Get(ctx, "/node"); err != nil || string(data) != "value" {
				t.Fatalf("read %q, %v", data, err)
			}
		})
		if got > want {
			t.Errorf("Get with chroot %q takes %v allocations, want %v", chroot, got, want)
		}
	}
}

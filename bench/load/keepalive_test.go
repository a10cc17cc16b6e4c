//go:build unix

package load_test

import (
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/servertest"
)

// TestKeepAliveOfALimitIsIgnored sends a ping reply that no session has requested after every frame, also while the run is prepared.
func TestKeepAliveOfALimitIsIgnored(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	keepAlive := jute.AppendReplyHeader(nil, jute.ReplyHeader{Xid: wire.XidPing})
	proxy := servertest.NewFrameProxy(t, f.Address(), func(c *servertest.ProxyConn) servertest.Hooks {
		return servertest.Hooks{Reply: func(frame servertest.Frame) []byte {
			c.Reply(frame.Body)
			return keepAlive
		}}
	})
	cfg := configFor(f)
	cfg.Servers = []string{proxy.Address()}
	if r := benchtest.Run(t, cfg, scenario.Fill()); r.Err() != nil || r.Answers != 300 {
		t.Errorf("%d replies: %v %v", r.Answers, r.Err(), r.Messages)
	}
}

//go:build unix

package load_test

import (
	"encoding/binary"
	"io"
	"net"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/wire"
)

// TestKeepAliveOfALimitIsIgnored sends a ping reply that no session has requested after every frame, also while the run is prepared.
func TestKeepAliveOfALimitIsIgnored(t *testing.T) {
	t.Parallel()
	f := benchtest.StartFake(t, nil)
	keepAlive, start := wire.BeginFrame(nil, wire.XidPing, wire.OpPing)
	keepAlive = wire.EndFrame(append(keepAlive, make([]byte, 8)...), start)
	proxy := benchtest.EachClient(t, func(client net.Conn) {
		server, err := net.Dial("tcp", f.Address())
		if err != nil {
			return
		}
		go func() {
			defer server.Close()
			_, _ = io.Copy(server, client)
		}()
		for {
			body, err := wire.ReadFrame(server, nil)
			if err != nil {
				return
			}
			frame := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
			_, _ = client.Write(append(frame, keepAlive...))
		}
	})
	cfg := configFor(f)
	cfg.Servers = []string{proxy.Addr().String()}
	if r := benchtest.Run(t, cfg, scenario.Fill()); r.Err() != nil || r.Answers != 300 {
		t.Errorf("%d replies: %v %v", r.Answers, r.Err(), r.Messages)
	}
}

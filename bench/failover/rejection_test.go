//go:build unix

package failover

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The first batch is three sets and a get. The second is a set, the conflicting set, two sets and a get. Request 10 is the final read.
func TestARejectionIsNotADisconnect(t *testing.T) {
	for _, code := range []messages.ErrCode{messages.ErrNoAuth, messages.ErrBadVersion, messages.ErrNoNode} {
		for _, rejected := range [][]int{{1, 2, 3}, {2}, {4}, {5}, {6}, {7}, {10}} {
			t.Run(fmt.Sprint(code, rejected), func(t *testing.T) {
				var undone uint32 // the fake executes rejected sets too, so they are subtracted from its versions
				fake := benchtest.StartFake(t, func(n int, op int32, b []byte) []byte {
					hasStat := len(b) > wire.ReplyHeaderBytes
					if slices.Contains(rejected, n) {
						if hasStat && op == wire.OpSet.Code() {
							undone++
						}
						b = binary.BigEndian.AppendUint32(b[:wire.ReplyHeaderBytes-4], uint32(code))
						return jute.AppendRejection(b, messages.NewRejection("rule", "not now"))
					}
					if n == 4 && undone == 3 { // the key still has the value of an earlier run
						copy(b[wire.ReplyHeaderBytes+4:], keyspace.AppendValue(nil, 0, 99, keyspace.ValueHeadBytes))
					}
					if hasStat {
						version := b[len(b)-len(benchtest.StatRecord(0))+statVersionOffset:]
						binary.BigEndian.PutUint32(version, binary.BigEndian.Uint32(version)-undone)
					}
					return b
				})
				o := &Outage{cfg: fake.Config(), causes: map[string]int64{}}
				o.cfg.Window, o.cfg.Keys.ValueBytes = 3, keyspace.ValueHeadBytes
				fake.Mu.Lock()
				fake.Nodes[o.cfg.Keys.Path(0)] = nil
				fake.Mu.Unlock()
				w := &writer{outage: o}
				o.writers = []*writer{w}
				o.SetReplyTimeout(time.Minute)
				o.Mark()
				if err := w.client.Dial(fake.Address(), time.Minute); err != nil {
					t.Fatal(err)
				}
				for range 2 {
					if err := w.step(); err != nil {
						t.Error(err)
					}
				}
				if err := w.check(); (err != nil) != slices.Contains(rejected, 10) {
					t.Errorf("the final read returned %v", err)
				}
				if w.client.IsOpen() {
					w.client.HangUp()
				}
				want := Losses{FailedRequests: int64(len(rejected))}
				if w.counts.Losses != want || o.impact.Surviving != want || !strings.Contains(fmt.Sprint(o.causes), "not now") {
					t.Errorf("got %+v, %+v and %v, want %+v and the reason", w.counts, o.impact, o.causes, want)
				}
			})
		}
	}
}

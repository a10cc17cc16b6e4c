//go:build unix

package failover

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/wire"
)

// A running server spoils one reply: that to the set with the wrong version, which is the second of the six requests in a batch, or the
// reply after it.
func TestSpoiledRepliesAreCounted(t *testing.T) {
	const codeOffset = wire.ReplyHeaderBytes - 4
	withCode := func(code int32) func([]byte) []byte {
		return func(b []byte) []byte { return binary.BigEndian.AppendUint32(b[:codeOffset], uint32(code)) }
	}
	increment := func(offset int) func([]byte) []byte {
		return func(b []byte) []byte { b[offset+3]++; return b }
	}
	wrong := Impact{WrongReplies: 1}
	for name, c := range map[string]struct {
		later int
		spoil func([]byte) []byte
		want  Impact
	}{
		"closed connection":        {0, func([]byte) []byte { return nil }, Impact{Surviving: Losses{Disconnects: 1, FailedRequests: 5}}},
		"error reply":              {1, withCode(-4), Impact{Surviving: Losses{Disconnects: 1, FailedRequests: 4}}},
		"rejected write succeeds":  {0, withCode(wire.CodeOK), wrong},
		"valid write is rejected":  {1, withCode(codeBadVersion), wrong},
		"repeated write":           {1, increment(wire.ReplyHeaderBytes + statVersionOffset), wrong},
		"reply to a later request": {1, increment(0), wrong},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var target, last atomic.Int64
			cfg := benchtest.StartFake(t, func(n int, _ int32, b []byte) []byte {
				if last.Store(int64(n)); int32(binary.BigEndian.Uint32(b[codeOffset:])) == codeBadVersion {
					target.CompareAndSwap(0, int64(n+c.later))
				}
				if int64(n) == target.Load() {
					return c.spoil(b)
				}
				return b
			}).Config()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			cfg.Window, cfg.Duration = 4, time.Minute
			cfg.Progress = func(load.Progress) {
				if target.Load() > 0 && last.Load() > target.Load()+20 {
					cancel()
				}
			}
			r, err := Run(ctx, cfg, 1, time.Second)
			if r == nil || *r.Impact != c.want || (err != nil) != (c.want == wrong) || err != nil && !errors.Is(err, wire.ErrWrongAnswer) {
				t.Fatalf("got %+v and %v, want %+v", r, err, c.want)
			}
			var text strings.Builder
			want := fmt.Sprintf("surviving servers: %s\nkilled servers: 0 disconnects, 0 failed requests\nwrong replies: %d\n",
				c.want.Surviving.text(), c.want.WrongReplies)
			if err := r.WriteText(&text); err != nil || !strings.Contains(text.String(), want) {
				t.Errorf("got %q and %v, want %q in it", text.String(), err, want)
			}
		})
	}
}

func TestRebalanceFailsWhileAServerIsDown(t *testing.T) {
	_, o, shut := startOutage(t)
	shut[1]()
	o.Mark()
	if _, err := o.Recovered(t.Context(), time.Minute); err != nil {
		t.Error(err)
	}
	if err := o.Rebalance(t.Context(), 50*time.Millisecond); err == nil {
		t.Error("a client returned to a server that is down")
	}
	if err := o.Stop(); err != nil {
		t.Error(err)
	}
	for i, c := range o.Counts() {
		if want := int64(i % 2); c.Disconnects != want {
			t.Errorf("client %d has %d disconnects, want %d", i, c.Disconnects, want)
		}
	}
}

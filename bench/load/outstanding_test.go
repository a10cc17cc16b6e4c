//go:build unix

package load

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/bench/wire"
)

func TestPingReplyOvertakesEarlierRequests(t *testing.T) {
	var q queue
	for xid, op := range []wire.Op{wire.OpGet, wire.OpSet, wire.OpPing, wire.OpGet} {
		q.push(outstanding{xid: int32(xid), op: op})
	}
	for i, want := range []int32{2, 0, 1, 3} {
		if found, got := q.promotePing(), q.pop().xid; found != (i == 0) || got != want {
			t.Errorf("reply %d: found a ping: %v; popped %d, want %d", i, found, got, want)
		}
	}
}

func TestQueueKeepsOrderWhileItGrows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q queue
		var model []int32
		next := int32(0)
		for range rapid.IntRange(1, 200).Draw(t, "steps") {
			if len(model) > 0 && rapid.IntRange(0, 2).Draw(t, "pop") == 0 {
				if got := q.pop(); got.xid != model[0] {
					t.Fatalf("popped %d, want %d", got.xid, model[0])
				}
				model = model[1:]
			} else {
				next++
				q.push(outstanding{xid: next})
				model = append(model, next)
			}
			oldest, ok := q.oldest()
			if ok != (len(model) > 0) || ok && oldest.xid != model[0] || q.size != len(model) {
				t.Fatalf("oldest %v %v, size %d, model %v", oldest.xid, ok, q.size, model)
			}
		}
	})
}

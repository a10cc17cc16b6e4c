//go:build full

package takeover

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
)

func TestRepeatedTakeOverVerifiesItsClaim(t *testing.T) {
	for name, c := range map[string]struct {
		script func(w *world)
		want   string // expected error text; "" for success
	}{
		"all is well":          {func(w *world) { w.kill("zk1", "zk2", "zk3") }, ""},
		"writes fail":          {func(w *world) { w.kill("zk1", "zk2", "zk3"); w.refuses = 1 }, "accepts writes"},
		"ZooKeeper runs again": {func(*world) {}, "zk1:2181 is still responding"},
		"one member runs":      {func(w *world) { w.kill("zk1", "zk2") }, "zk3:2181 is still responding"},
		"one member is frozen": {func(w *world) { w.kill("zk1", "zk2"); w.now["zk3:2181"] = Silent }, "zk3:2181 is still running"},
		"one member is about to be restarted": {func(w *world) {
			w.kill("zk1", "zk2", "zk3")
			w.probe = func(ctx context.Context, address string) Sight {
				if len(w.did) > 0 {
					return Sight{Client: address, Presence: Answers}
				}
				return w.probeOne(ctx, address)
			}
		}, "zk1:2181 is still responding"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld()
				w.taken[1], w.taken[2], w.taken[3] = true, true, true
				c.script(w)
				l, err := w.check(t.Context(), all, 0)
				if err != nil {
					t.Fatal(err)
				}
				if err := w.verify(t.Context(), l, false); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			})
		})
	}
}

func TestRepeatedTakeOverNeedsZooKeepersMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.taken = map[messages.ServerID]bool{1: true, 2: true, 3: true}
		if _, err := w.check(t.Context(), "zk1:2181/app", 0); err == nil {
			t.Error("an invalid --zookeeper is ignored")
		}
		l, err := w.check(t.Context(), "", 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := w.verify(t.Context(), l, false); err == nil || !strings.Contains(err.Error(), "--zookeeper") {
			t.Errorf("got %v", err)
		}
	})
}

func TestInterruptedVerificationIsNoSuccess(t *testing.T) {
	w := newWorld()
	w.kill("zk1", "zk2", "zk3")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := w.checkStaysDown(ctx); !errors.Is(err, operate.Interrupted) {
		t.Errorf("got %v", err)
	}
}

package rebalance

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

// A client that closes its session after a disconnect counts as neither moved nor returned, so only the plan shows any progress.
func TestStepsWithoutAResult(t *testing.T) {
	const planned = 2 * maxFutile
	for progress, want := range []int32{maxFutile, planned} {
		var steps atomic.Int32
		leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPost && steps.Add(1) > planned {
				http.Error(w, "too many steps", http.StatusBadRequest)
				return
			}
			left := planned - progress*int(steps.Load())
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"members":[{"member":1}],"moves":%d,"even":%v}`, left, left == 0)
		}))
		c := New()
		c.SetArgs([]string{"--yes", "--admin", leader.URL})
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		if err := c.ExecuteContext(t.Context()); (err == nil) != (progress > 0) || steps.Load() != want {
			t.Errorf("with %d moves per step: got %v after %d steps, want %d steps", progress, err, steps.Load(), want)
		}
		leader.Close()
	}
}

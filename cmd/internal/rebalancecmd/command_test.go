package rebalancecmd

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// A client that closes its session after each disconnect, and opens a new one on the full member, counts as neither moved nor returned.
func TestStepsWithoutAResultEndTheCommand(t *testing.T) {
	var steps atomic.Int32
	leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && steps.Add(1) > maxFutile {
			http.Error(w, "too many steps", http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"members":[{"member":1,"clients":2,"planned":1}],"moves":1}`)
	}))
	defer leader.Close()
	c := New()
	c.SetArgs([]string{"--yes", "--admin", leader.URL})
	c.SetOut(io.Discard)
	c.SetErr(io.Discard)
	if err := c.ExecuteContext(t.Context()); err == nil || !strings.Contains(err.Error(), "still uneven") || steps.Load() != maxFutile {
		t.Errorf("got %v after %d steps, want an uneven spread after %d", err, steps.Load(), maxFutile)
	}
}

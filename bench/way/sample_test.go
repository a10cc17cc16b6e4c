//go:build unix

package way

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

// A run that ends during an admin request keeps the replies that it had already recorded.
func TestEndOfRunDoesNotCancelRequest(t *testing.T) {
	t.Parallel()
	ctx, end := context.WithCancel(t.Context())
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		end()
		fmt.Fprintf(w, `{"writes": [{"zxid": %q, "whole": true, "total_us": 70, "parts_us": {"prep": 70}}]}`, r.FormValue("zxid"))
	}))
	defer s.Close()
	port, err := adminport.Find(ctx, adminport.Options{Admin: s.URL, HTTP: s.Client()})
	if err != nil {
		t.Fatal(err)
	}
	sampler := &sampler{ports: []*adminport.Port{port}}
	sampler.record(load.Reply{Zxid: 7, Latency: 100 * time.Microsecond})
	sampler.run(ctx)
	if len(sampler.slowest) != 1 || sampler.failed != nil {
		t.Errorf("%d writes known, want 1; %v", len(sampler.slowest), sampler.failed)
	}
}

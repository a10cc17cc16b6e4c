//go:build unix

package bottleneck

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/troupekeeper/troupe/bench/internal/benchtest"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func TestTheResultOutlivesAServer(t *testing.T) {
	for _, hasTimings := range []bool{true, false} {
		var dead atomic.Bool
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			zxid, _, _ := strings.Cut(r.FormValue("zxid"), ",")
			switch {
			case zxid == "" && !dead.Load():
				fmt.Fprint(w, `{"actors": [{}]}`)
			case !dead.Swap(true) && hasTimings:
				fmt.Fprintf(w, `{"writes": [{"whole": true, "zxid": %q}]}`, zxid)
			default:
				panic(http.ErrAbortHandler)
			}
		}))
		t.Cleanup(server.Close)
		port, err := adminport.Find(t.Context(), adminport.Options{Admin: server.URL, HTTP: server.Client()})
		if err != nil {
			t.Fatal(err)
		}
		cfg := benchtest.StartFake(t, nil).Config()
		cfg.Requests = 10
		r, err := MeasureLatency(t.Context(), cfg, []*adminport.Port{port})
		if err != nil {
			t.Errorf("timings %v: %v", hasTimings, err)
			continue
		}
		err = r.Result.Judge()
		if (err == nil) != hasTimings || !strings.Contains(fmt.Sprint(err, r.Result.Warnings), server.URL) {
			t.Errorf("timings %v: got %v and the warnings %q", hasTimings, err, r.Result.Warnings)
		}
	}
}

//go:build unix

package bottleneck

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/server/tool/adminport"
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

// The server's last timestamp can be later than the client's, but the parts must still add up to the latency.
func TestPartsAddUpToTheLatency(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, `{"writes": [{"zxid": "0x7", "whole": true, "total_us": 2898, "parts_us": {"fsync": 2000, "reply": 898}}]}`)
	}))
	defer s.Close()
	port, err := adminport.Find(t.Context(), adminport.Options{Admin: s.URL, HTTP: s.Client()})
	if err != nil {
		t.Fatal(err)
	}
	sampler := &sampler{ports: []*adminport.Port{port}}
	for latency, want := range map[time.Duration][3]int64{3000: {102, 2000, 898}, 2207: {0, 2000, 207}, 1900: {0, 1900, 0}} {
		w := sampler.fetchTimings(t.Context(), []load.Reply{{Zxid: 7, Latency: latency * time.Microsecond}})[0]
		own := w.own()
		if got := [3]int64{w.RestUS, own.PartsUS["fsync"], own.PartsUS["reply"]}; got != want || w.RestUS+own.TotalUS != w.LatencyUS {
			t.Errorf("latency %d: network, fsync and reply are %v with the total %d, want %v", latency, got, own.TotalUS, want)
		}
	}
}

// The median is that of the whole run, however the writes are spread over the polls.
func TestMedianOfTheWholeRun(t *testing.T) {
	t.Parallel()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var writes []stages
		for zxid := range strings.SplitSeq(r.FormValue("zxid"), ",") {
			writes = append(writes, stages{Zxid: zxid, Whole: true})
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"writes": writes})
	}))
	defer s.Close()
	port, err := adminport.Find(t.Context(), adminport.Options{Admin: s.URL, HTTP: s.Client()})
	if err != nil {
		t.Fatal(err)
	}
	for _, perPoll := range []int{1, 5, 6, 40} {
		sampler := &sampler{ports: []*adminport.Port{port}}
		for poll := range 201 {
			for i := range perPoll {
				sampler.record(load.Reply{Zxid: int64(i), Latency: time.Duration(poll) * time.Millisecond})
			}
			sampler.sample(t.Context())
		}
		if got := sampler.median(100_000).LatencyUS; got < 99_000 || got > 101_000 {
			t.Errorf("%d writes per poll: the median is %d us, want 100 ms", perPoll, got)
		}
	}
}

package stages_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/server/stages"
)

func TestWebhookSplitsRequestsThatAreTooLarge(t *testing.T) {
	h := &hookReceiver{codes: map[int]int{0: http.StatusServiceUnavailable}} // so that a backlog forms
	var refused atomic.Int64
	s := stagetest.New(t, hookOptions(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength > 1000 {
			refused.Add(1)
			w.WriteHeader(http.StatusRequestEntityTooLarge)
			return
		}
		h.ServeHTTP(w, r)
	}), map[string]string{"values": "true"}), stages.Webhook())
	c := s.Connect()
	var want, got []string
	for i := range 60 {
		if i == 30 {
			c.Create("/large", strings.Repeat("x", 2000))
		}
		c.Create(fmt.Sprint("/n", i), "")
		want = append(want, fmt.Sprintf("created /n%d=", i))
	}
	s.Pass(100 * time.Millisecond)
	status, stats := s.Status(stages.WebhookID)
	if p := status.Consumer; !strings.Contains(p.LastError, "cannot be split") || p.FailingFrom != p.FailingTo || refused.Load() > 8 {
		t.Fatalf("after %d refused requests: %+v", refused.Load(), p)
	}
	stats.SkipBatch(status.Consumer.FailingTo, func(err error) {
		if err != nil {
			t.Error(err)
		}
	})
	s.Pass(time.Second)
	gap := fmt.Sprintf(`{"type":"gap","after":"%v","to":"%v","cause":"skipped","timeline":"0x0","events":[]}`,
		status.Consumer.FailingTo-1, status.Consumer.FailingTo)
	for _, r := range h.received()[1:] {
		if got = append(got, r.changes(t)...); string(r.body) == gap {
			got = append(got, "gap")
		}
	}
	if want = slices.Insert(want, 30, "gap"); !slices.Equal(got, want) {
		t.Errorf("delivered %v", got)
	}
}

func TestWebhookHonorsRetryAfter(t *testing.T) {
	for value, delay := range map[string]time.Duration{
		"120": 2 * time.Minute, "Thu, 01 Jan 2026 00:03:00 GMT": 3 * time.Minute, "99999999999999999999": 10 * time.Minute,
		"Fri, 31 Dec 9999 23:59:59 GMT": 10 * time.Minute, "Wed, 31 Dec 2025 00:00:00 GMT": 0, "-5": 0, "soon": 0,
	} {
		h := &hookReceiver{codes: map[int]int{0: http.StatusTooManyRequests}}
		s := stagetest.New(t, hookOptions(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Date", "Thu, 01 Jan 2026 00:00:00 GMT")
			w.Header().Set("Retry-After", value)
			h.ServeHTTP(w, r)
		}), nil), stages.Webhook())
		s.Connect().Create("/a", "")
		s.Pass(max(delay-time.Second, 0))
		early := len(h.received())
		if s.Pass(2 * time.Second); early != 1 || len(h.received()) != 2 {
			t.Errorf("Retry-After: %s: %d requests before %v, and %d after it", value, early, delay, len(h.received()))
		}
	}
}

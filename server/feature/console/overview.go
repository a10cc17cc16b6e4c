package console

import (
	"context"
	"sync"

	"github.com/troupekeeper/troupe/server/feature/status"
)

// Overview is the content of the first page: the report of troupe status, and the load over the last few minutes.
type Overview struct {
	*status.Report
	Course *status.Course `json:"course"`
}

func (s *Service) charts(*Request) (any, error) { return s.status.Charts(), nil }

// overviewAgeUs is how long an overview is cached, in microseconds. Each overview queries all members, and during an incident many
// users have the page open.
const overviewAgeUs = 1e6

// overviews caches one overview for all concurrent requests.
type overviews struct {
	mu   sync.Mutex
	us   int64 // monotonic time at which last was created
	last *Overview
}

func (s *Service) overview(r *Request) (any, error) {
	o := s.sharedOverview(r.Context())
	return &Overview{Report: s.status.Redact(r.Context(), o.Report), Course: o.Course}, nil
}

// sharedOverview returns the overview that all callers share. It is not redacted.
func (s *Service) sharedOverview(ctx context.Context) *Overview {
	o, clock := &s.overviews, s.env.Runtime.Clock
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.last != nil && clock.MonoUs()-o.us < overviewAgeUs {
		return o.last
	}
	ctx = context.WithoutCancel(ctx) // other requests wait for the result even if this one is canceled
	next := &Overview{}
	var both sync.WaitGroup
	both.Go(func() { next.Report = s.status.Report(ctx) })
	both.Go(func() { next.Course = s.status.Course(ctx) })
	both.Wait()
	o.us, o.last = clock.MonoUs(), next
	return next
}

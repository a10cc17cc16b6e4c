package locktest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
)

// A recorder collects the reports of all contenders.
type recorder struct {
	mu      sync.Mutex
	reports []Report      // only appended to
	changed chan struct{} // closed and replaced by each report
}

// Report adds a contender's report. Any goroutine may call it.
func (r *recorder) Report(report Report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reports = append(r.reports, report)
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *recorder) snapshot() ([]Report, <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reports, r.changed
}

// reported returns the part of the history that the contenders have reported so far.
func (r *recorder) reported() History {
	h := History{puts: map[string]Outcome{}, leases: map[int64]Lease{}}
	reports, _ := r.snapshot()
	for _, report := range reports {
		switch {
		case report.Hold.Finished:
			h.Holds = append(h.Holds, &report.Hold)
		case report.Put.Item != "":
			h.puts[report.Put.Item] = report.Put.Outcome
		case report.Denied.To != 0:
			h.denials = append(h.denials, report.Denied)
		case report.View.At != 0:
			h.views = append(h.views, report.View)
		case report.Lease.Session != 0:
			h.leases[report.Lease.Session] = report.Lease
		}
	}
	return h
}

// leasedUntil returns the end of a session's latest lease, or 0.
func (r *recorder) leasedUntil(session int64) time.Duration {
	reports, _ := r.snapshot()
	for _, report := range slices.Backward(reports) {
		if report.Lease.Session == session {
			return report.Lease.Until
		}
	}
	return 0
}

// awaitView waits until a contender's latest view matches.
func (r *recorder) awaitView(ctx context.Context, contender int, event string, match func(View) bool) error {
	isOwn := func(v View) bool { return v.At != 0 && v.Contender == contender && !v.Probe }
	views := cursor{recorder: r}
	reports, _ := r.snapshot()
	for i, report := range slices.Backward(reports) {
		if isOwn(report.View) {
			views.next = i
			break
		}
	}
	var last View
	_, err := views.awaitReport(ctx, fmt.Sprintf("contender %d %s", contender, event), func(report Report) bool {
		if !isOwn(report.View) {
			return false
		}
		last = report.View
		return match(last)
	})
	if err != nil {
		return fmt.Errorf("%w; its view is %+v", err, last)
	}
	return nil
}

// A cursor reads reports in the order of their arrival. A copy of a cursor continues independently.
type cursor struct {
	recorder *recorder
	next     int
}

// cursor returns a cursor that skips the reports so far.
func (r *recorder) cursor() cursor {
	reports, _ := r.snapshot()
	return cursor{r, len(reports)}
}

// await is awaitReport for the report of a hold.
func (c *cursor) await(ctx context.Context, event string, match func(Hold) bool) (Hold, error) {
	report, err := c.awaitReport(ctx, event, func(r Report) bool { return r.Hold.Lock != "" && match(r.Hold) })
	return report.Hold, err
}

// awaitReport returns the next report that matches. event describes that report for the error.
func (c *cursor) awaitReport(ctx context.Context, event string, match func(Report) bool) (Report, error) {
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	for {
		reports, changed := c.recorder.snapshot()
		for _, report := range reports[c.next:] {
			if c.next++; match(report) {
				return report, nil
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Report{}, fmt.Errorf("wait until %s: %w", event, context.Cause(ctx))
		}
	}
}

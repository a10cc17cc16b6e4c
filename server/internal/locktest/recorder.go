package locktest

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"github.com/troupekeeper/troupe/server/client"
)

// Recorder collects the reports of all contenders.
type Recorder struct {
	mu      sync.Mutex
	reports []Hold        // only appended to
	changed chan struct{} // closed and replaced by each report
}

// NewRecorder creates the node that the contenders write to, and returns an empty Recorder.
func NewRecorder(ctx context.Context, session *client.Client) (*Recorder, error) {
	if _, err := session.Create(ctx, writesPath, nil, client.Persistent); err != nil {
		return nil, err
	}
	return &Recorder{changed: make(chan struct{})}, nil
}

// Report adds a contender's report. Any goroutine may call it.
func (r *Recorder) Report(h Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reports = append(r.reports, h)
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *Recorder) snapshot() ([]Hold, <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reports, r.changed
}

// History returns the complete records together with the writes that the servers have applied. The contenders must have stopped.
func (r *Recorder) History(ctx context.Context, session *client.Client) (History, error) {
	const sequenceDigits = 10
	history := History{Applied: map[string]int64{}}
	reports, _ := r.snapshot()
	for _, hold := range reports {
		if hold.Finished {
			history.Holds = append(history.Holds, &hold)
		}
	}
	var names []string
	err := session.Retry(ctx, func() (err error) {
		if err = session.Sync(ctx, writesPath); err == nil {
			names, err = session.ChildNames(ctx, writesPath)
		}
		return err
	})
	if err != nil {
		return history, fmt.Errorf("list the applied writes: %w", err)
	}
	for _, name := range names {
		split := max(len(name)-sequenceDigits, 0)
		if history.Applied[name[:split]], err = strconv.ParseInt(name[split:], 10, 64); err != nil {
			return history, fmt.Errorf("list the applied writes: unexpected node %s: %w", name, err)
		}
	}
	return history, nil
}

// A cursor reads reports in the order of their arrival. A copy of a cursor continues independently.
type cursor struct {
	recorder *Recorder
	next     int
}

// cursor returns a cursor that skips the reports so far.
func (r *Recorder) cursor() cursor {
	reports, _ := r.snapshot()
	return cursor{r, len(reports)}
}

// await returns the next report that matches. event describes that report for the error.
func (c *cursor) await(ctx context.Context, event string, match func(Hold) bool) (Hold, error) {
	ctx, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	for {
		reports, changed := c.recorder.snapshot()
		for _, hold := range reports[c.next:] {
			if c.next++; match(hold) {
				return hold, nil
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return Hold{}, fmt.Errorf("wait until %s: %w", event, context.Cause(ctx))
		}
	}
}

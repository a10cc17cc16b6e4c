//go:build unix

package load

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"time"
)

// This file has what several generators need to start together and to merge their results.

// lateTolerance is the delay up to which a start counts as punctual.
const lateTolerance = 100 * time.Millisecond

// Origin identifies one generator's run.
type Origin struct {
	// ID is random, and different for each run.
	ID   string `json:"id"`
	Host string `json:"host"`
	// From is when the measured time began, by the clock of Host.
	From time.Time `json:"from"`
	// StartAt is [Config.StartAt]. LateSeconds is how much later the measured time began, or 0 if it began punctually.
	StartAt     time.Time `json:"start_at,omitzero"`
	LateSeconds float64   `json:"late_seconds,omitempty"`
	// ServerPIDs are the processes on Host whose usage the run measured.
	ServerPIDs []int `json:"server_pids,omitempty"`
}

// origin returns the origin of a run that has ended.
func (r *run) origin() Origin {
	host, _ := os.Hostname() // without a name, a merge assumes that the runs share a machine
	o := Origin{ID: rand.Text(), Host: host, From: r.marks.from.At.UTC(), StartAt: r.cfg.StartAt.UTC(), ServerPIDs: r.cfg.ServerPIDs}
	if r.cfg.ServerInside {
		o.ServerPIDs = []int{os.Getpid()}
	}
	if late := o.From.Sub(o.StartAt); !o.StartAt.IsZero() && late > lateTolerance {
		o.LateSeconds = late.Seconds()
	}
	return o
}

// awaitStart keeps the open sessions idle until the warm-up must begin for the measured time to begin at Config.StartAt. It returns the
// length of the warm-up, which is shorter than configured if the run was not ready in time.
func (r *run) awaitStart(ctx context.Context) (warmup time.Duration, err error) {
	if r.cfg.StartAt.IsZero() {
		return r.cfg.Warmup, nil
	}
	if wait := time.Until(r.cfg.StartAt) - r.cfg.Warmup; wait > 0 {
		r.phase.Store(int32(phaseWait))
		if r.await(ctx, func(l *loop) <-chan struct{} { return l.idle }, wait) == waitCancelled {
			return 0, fmt.Errorf("interrupted while waiting for the start time: %w", ctx.Err())
		}
	}
	if r.cfg.Warmup == 0 {
		return 0, nil
	}
	return time.Until(r.cfg.StartAt), nil
}

// originNotes returns the lines of [Result.Notes] about late starts and merged runs.
func (r *Result) originNotes() string {
	var b strings.Builder
	for _, note := range r.MergeNotes {
		fmt.Fprintf(&b, "%s: %s\n", r.Scenario, note)
	}
	for _, o := range r.Origins {
		if o.LateSeconds > 0 {
			fmt.Fprintf(&b, "%s: started %.1f s late on %s, because the keys and sessions were not ready at %s; choose a later --start-at\n",
				r.Scenario, o.LateSeconds, o.Host, o.StartAt.Format(time.RFC3339))
		}
	}
	return b.String()
}

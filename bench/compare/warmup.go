//go:build unix

package compare

import (
	"fmt"
	"time"
)

const (
	// A JVM compiles a method fully after thousands of calls, which takes several runs of a workload. The budget bounds the cost.
	// The minimum is for workloads such as reconnect, which spend most of a run in unmeasured phases.
	workloadWarmupBudget = 20 * time.Second
	minWorkloadWarmups   = 3
	// fillWarmupPercent is the share of the fill that is not measured. Creating additional nodes would distort the memory and startup rows.
	fillWarmupPercent = 25
	// limitWarmup is the maximum warm-up of the echo and bare servers, which only have to allocate their buffers.
	limitWarmup = time.Second
)

// Warmup records how every subject of a comparison was warmed up.
type Warmup struct {
	// ServerSeconds is the duration of the mixed load after a server's start.
	ServerSeconds float64 `json:"server_seconds"`
	// LoadSeconds is the unmeasured time at the start of each load, and FillPercent is the unmeasured share of the fill.
	LoadSeconds float64 `json:"load_seconds,omitempty"`
	FillPercent int     `json:"fill_percent,omitempty"`
	// WorkloadRuns is the number of unmeasured runs of each workload. After three runs, none starts once WorkloadSeconds have passed.
	WorkloadRuns    int     `json:"workload_runs,omitempty"`
	WorkloadSeconds float64 `json:"workload_seconds,omitempty"`
}

func (c Config) warmup() *Warmup {
	w := &Warmup{ServerSeconds: c.Warmup.Seconds()}
	if !c.WorkloadsOnly && !c.KillsOnly {
		w.LoadSeconds = c.MeasureWarmup.Seconds()
	}
	if c.FillKeys > 0 {
		w.FillPercent = fillWarmupPercent
	}
	if len(c.Workloads) > 0 && !c.KillsOnly {
		w.WorkloadRuns, w.WorkloadSeconds = c.WorkloadWarmups, workloadWarmupBudget.Seconds()
	}
	return w
}

func (w *Warmup) text() string {
	text := fmt.Sprintf("warm-up of every server: %g s of mixed load", w.ServerSeconds)
	if w.LoadSeconds > 0 {
		text += fmt.Sprintf("; %g s of each load", w.LoadSeconds)
	}
	if w.FillPercent > 0 {
		text += fmt.Sprintf("; the first %d%% of the fill", w.FillPercent)
	}
	if w.WorkloadSeconds > 0 {
		text += fmt.Sprintf("; unmeasured runs of each workload: %d", w.WorkloadRuns)
	}
	if w.WorkloadRuns > minWorkloadWarmups {
		text += fmt.Sprintf(" (fewer after %g s, but at least %d)", w.WorkloadSeconds, minWorkloadWarmups)
	}
	return text
}

// warm reports whether a workload has had enough unmeasured runs.
func warm(runs, wanted int, elapsed time.Duration) bool {
	return runs >= wanted || runs >= minWorkloadWarmups && elapsed >= workloadWarmupBudget
}

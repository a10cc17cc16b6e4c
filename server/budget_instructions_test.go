package server_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
)

// beginCount and endCount mark the servers' work for callgrind, which resets and saves its counters when it enters them. Its option
// to count inside one function does not work, because it loses track of calls when Go switches stacks.
//
//go:noinline
func beginCount() {}

//go:noinline
func endCount() {}

// BenchmarkInstructions is the load of the CI step instructions. Each iteration calls endCount once.
func BenchmarkInstructions(b *testing.B) {
	// The collector's work depends on timing.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	for _, members := range []int{1, 3} {
		for _, p := range hotPaths() {
			if !slices.Contains([]string{"get", "set", "create", "create-quota", "multi-10"}, p.name) {
				continue
			}
			for _, shape := range p.shapes {
				b.Run(fmt.Sprintf("%s/%d/%v", p.name, members, shape), func(b *testing.B) {
					l := p.start(newRig(b, members), shape)
					runtime.Gosched() // The goroutines of the admin server start now, and not during the count.
					l.marked = true
					for b.Loop() {
						l.round(p)
					}
					b.ReportMetric(float64(l.requests()), "requests/op")
				})
			}
		}
	}
}

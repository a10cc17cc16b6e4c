package server_test

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

var labelsFile = flag.String("labels", "", "write a line for each profile of BenchmarkInstructions to this file: row, part and requests")

var encodingFlag = flag.String("encoding", "", "the value of actors.encoding in BenchmarkInstructions; empty for the default")

// beginCount and endCount mark the servers' work for callgrind, which resets and saves its counters when it enters them. Its option
// to count inside one function does not work, because it loses track of calls when Go switches stacks.
//
//go:noinline
func beginCount() {}

//go:noinline
func endCount() {}

// count attributes the following instructions to a part of the servers, or to none if part is empty. It returns the previous part.
func (r *rig) count(part string) (previous string) {
	previous, r.part = r.part, part
	if !r.marked {
		return previous
	}
	if previous != "" {
		endCount()
		r.profiles = append(r.profiles, previous)
	}
	if part != "" {
		beginCount()
	}
	return previous
}

// BenchmarkInstructions is the load of the CI step instructions.
func BenchmarkInstructions(b *testing.B) {
	// The collector's work depends on timing.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var labels strings.Builder
	row := func(p hotPath, members int, start func(testing.TB, loadShape) *hotLoad) {
		for _, shape := range p.shapes {
			name := fmt.Sprintf("%s/%d/%v", p.name, members, shape)
			b.Run(name, func(b *testing.B) {
				l := start(b, shape)
				runtime.Gosched() // The goroutines of the admin server start now, and not during the count.
				l.marked = true
				for b.Loop() {
					l.round(p)
				}
				l.marked = false
				for _, part := range l.profiles {
					fmt.Fprintln(&labels, name, part, b.N*l.requests())
				}
			})
		}
	}
	for _, members := range []int{1, 3} {
		for _, p := range hotPaths() {
			if slices.Contains([]string{"get", "set", "create", "create-quota", "multi-10", "session-open+close"}, p.name) {
				row(p, members, func(t testing.TB, shape loadShape) *hotLoad { return p.start(newRig(t, members), shape) })
			}
		}
	}
	for _, p := range applicationPaths() {
		row(p, 3, p.startApplication)
	}
	if *labelsFile == "" {
		return
	}
	if err := os.WriteFile(*labelsFile, []byte(labels.String()), 0o600); err != nil {
		b.Fatal(err)
	}
}

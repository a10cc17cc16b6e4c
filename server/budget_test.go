package server_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

var (
	updateBudgets = flag.Bool("update", false, "write the counts of TestBudgets to "+budgetFile+", and the list of TestEveryMessageType")
	longFlag      = flag.Bool("long", false, "also count the rows of TestBudgets that need a large tree, and run all archive sequences")
)

// budgetProcess is the environment variable that marks the process in which TestBudgets counts.
const budgetProcess = "BUDGET_TEST_PROCESS"

// TestBudgets compares the cost of each hot path with its budget. The comment in budgetFile defines what is counted.
func TestBudgets(t *testing.T) {
	slowtest.Mark(t)
	if actortest.RaceDetector {
		t.Skip("the race detector changes the number of allocations")
	}
	if os.Getenv(budgetProcess) == "" {
		t.Parallel()
		readBudgets(t) // Go's test cache sees only the files that this process reads.
		countInNewProcess(t)
		return
	}
	// A sync.Pool has a cache for each CPU and is emptied by collections, so neither may depend on the machine.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(-1)
	table := readBudgets(t)
	var names []string
	ran := false
	for _, members := range []int{1, 3} {
		for _, p := range hotPaths() {
			for _, shape := range p.shapes {
				name := fmt.Sprintf("%s/%d/%v", p.name, members, shape)
				names = append(names, name)
				t.Run(name, func(t *testing.T) {
					if p.operations >= largeTree && !*longFlag && !*updateBudgets {
						t.Skip("needs a large tree")
					}
					ran = true
					used := p.count(t, members, shape)
					if *updateBudgets {
						table.rows[name] = used
					}
					for _, text := range used.violations(table.rows[name]) {
						t.Error(text)
					}
				})
			}
		}
	}
	if !ran {
		t.Fatal("no row matches the pattern; the rows with a large tree need -long")
	}
	if *updateBudgets {
		if err := table.write(names); err != nil {
			t.Fatal(err)
		}
		return
	}
	for name := range table.rows {
		if !slices.Contains(names, name) {
			t.Errorf("the row %s belongs to no hot path", name)
		}
	}
}

// countInNewProcess runs the test alone, because Go counts the allocations of all goroutines together.
func countInNewProcess(t *testing.T) {
	_, rows, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$/"+rows, fmt.Sprint("-update=", *updateBudgets),
		fmt.Sprint("-long=", *longFlag), fmt.Sprint("-test.timeout=", flag.Lookup("test.timeout").Value))
	cmd.Env = append(os.Environ(), budgetProcess+"=1", "GOMEMLIMIT=off")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\nIf the change is intended, run %q and give the reason in the commit message.", err, output, budgetCommand)
	}
}

// count returns the costs of one operation.
func (p hotPath) count(t *testing.T, members int, shape loadShape) costs {
	runtime.GC()
	runtime.GC() // The second collection empties the pools, which makes the rows independent.
	l := p.start(newRig(t, members), shape)
	l.used = costs{}
	runtime.Gosched() // The goroutines of the admin server allocate when they start.
	const collectEvery = 50_000
	done := 0
	for collected := 0; done < p.operations; done += l.round(p) {
		if done-collected >= collectEvery {
			runtime.GC()
			collected = done
		}
	}
	for i := range l.used {
		l.used[i] /= float64(done)
	}
	return l.used
}

// BenchmarkHotPath measures the time of an operation on a standalone server, without the kernel.
func BenchmarkHotPath(b *testing.B) {
	for _, p := range hotPaths() {
		if p.operations >= largeTree {
			continue
		}
		for _, shape := range p.shapes {
			b.Run(fmt.Sprintf("%s/%v", p.name, shape), func(b *testing.B) {
				l, done := p.start(newRig(b, 1), shape), 0.0
				for b.Loop() {
					done += float64(l.round(p))
				}
				b.ReportMetric(float64(l.elapsed)/done, "ns/op")
				b.ReportMetric(l.used[allocations]/done, "allocs/op")
				b.ReportMetric(l.used[allocatedBytes]/done, "B/op")
			})
		}
	}
}

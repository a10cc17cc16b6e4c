package e2e_test

import (
	"flag"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run all cases of panics, power cuts and random requests, not a sample, and under full load")

// sized returns full with the flag -long, and small without it.
func sized[T any](small, full T) T {
	if *longFlag {
		return full
	}
	return small
}

// Tests whose clients send requests without a pause do not call t.Parallel. They wait for nothing but the CPU, and would slow every
// message of the other tests.
func TestMain(m *testing.M) { servertest.Main(m) }

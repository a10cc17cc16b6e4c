package sim_test

import (
	"runtime/debug"
	"testing"
)

// TestMain collects garbage less often, because these tests create and discard many servers or states.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}

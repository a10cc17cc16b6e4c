package main

import (
	"runtime/debug"
	"testing"
)

// TestMain collects garbage less often, because these tests allocate far more than they keep.
func TestMain(m *testing.M) {
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}

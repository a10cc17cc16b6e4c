package config

import (
	"runtime/debug"
	"testing"
)

// TestMain collects garbage less often, because these tests allocate much and keep little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}

package tests_test

import (
	"runtime/debug"
	"testing"

	cmap "github.com/orcaman/concurrent-map"
)

// TestMain reduces the cost of the many actor systems that these tests create and discard.
func TestMain(m *testing.M) {
	cmap.SHARD_COUNT = 1 // each system allocates 1,024 maps with this many shards
	debug.SetGCPercent(400)
	debug.SetMemoryLimit(1 << 30)
	m.Run()
}

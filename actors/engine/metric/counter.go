package metric

import (
	"maps"
	"sync"
	"sync/atomic"
)

// Counter is a value that only increases, unless an operator resets it.
type Counter struct{ atomic.Int64 }

// Inc adds one.
func (c *Counter) Inc() { c.Add(1) }

// CounterSet holds one counter per name.
type CounterSet struct {
	mu     sync.Mutex
	counts map[string]int64
}

// Inc adds one to the named counter. Invalid and excess names share one counter; see Key.
func (c *CounterSet) Inc(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[string]int64{}
	}
	c.counts[Key(c.counts, name, maxKeys)]++
}

// Load returns a copy of all counters.
func (c *CounterSet) Load() map[string]int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.counts)
}

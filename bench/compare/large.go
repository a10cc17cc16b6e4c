//go:build unix

package compare

import (
	"context"
	"fmt"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
)

// The large-value measurements use values close to the default size limit of both subjects.

// largeKeys returns a keyspace with only a few large values, to keep memory usage low.
func largeKeys() keyspace.Keyspace {
	return keyspace.Keyspace{Root: "/bench/large", Count: 16, ValueBytes: 1_000_000}
}

// largeMeasures returns the large-value measurements, which run only on standalone servers.
func largeMeasures() []loadMeasure {
	return []loadMeasure{
		{name: measureLarge, scenario: scenario.Read(), window: 1, sessions: 8, value: rate},
		{name: measureFirst, scenario: scenario.Burst(), window: 200, sessions: 1, value: medianMS},
	}
}

func (c *comparer) large(ctx context.Context, cfg load.Config, subject string, round int) error {
	cfg.Keys = largeKeys()
	if err := scenario.Prepare(ctx, cfg); err != nil {
		return fmt.Errorf("large values: %w", err)
	}
	for _, m := range largeMeasures() {
		if err := c.measure(ctx, m, cfg, subject, round); err != nil {
			return err
		}
	}
	return nil
}

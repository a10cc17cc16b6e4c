//go:build unix

package compare

import (
	"context"
	"fmt"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
)

// The gets of large values use values close to the default size limit of both subjects.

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

// largeSets measures pipelined sets of large values.
func (c *comparer) largeSets(ctx context.Context, servers *subject.Servers, round int) error {
	if !c.selected[measureLargeSets] {
		return nil
	}
	m := loadMeasure{name: measureLargeSets, scenario: scenario.Write(), window: 32, sessions: 8, value: rate}
	var r *load.Result
	measure := func(cfg load.Config) (err error) {
		cfg.Keys = keyspace.Keyspace{Root: cfg.Keys.Root + "/large-sets", Count: 16, ValueBytes: 200_000}
		if err = scenario.Prepare(ctx, cfg); err == nil {
			r, err = c.tryMeasure(ctx, m, cfg)
		}
		return err
	}
	what := fmt.Sprintf("round %d, %s, %s", round, servers.Subject.Name, m.name)
	err := c.again(ctx, what, func() error { return c.underOneLeader(ctx, servers, m.name, measure) })
	if err == nil {
		c.keep(m, servers.Subject.Name, round, r)
	}
	return err
}

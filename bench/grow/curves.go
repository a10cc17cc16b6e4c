//go:build unix

package grow

import (
	"cmp"
	"context"
	"errors"

	"github.com/troupekeeper/troupe/bench/keyspace"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/scenario"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

// Curve is something that can grow.
type Curve struct {
	Name string
	// Title says what is on the horizontal axis.
	Title string
	// First, Usual and Most are the first point, the last one unless a config
	// says otherwise, and the largest that may be asked for.
	First, Usual, Most int
	measure            func(*grower, context.Context, *curveRun) error
	// ensemble says that each point has an ensemble of its own.
	ensemble bool
}

// Curves lists what can grow. The usual sizes need less than 2 GiB.
func Curves() []Curve {
	return []Curve{
		{"connections", "connections, each with a session", 1, 1000, 50_000, (*grower).connections, false},
		{"znodes", "znodes of 100 bytes", 1000, 100_000, keyspace.KeysMax, (*grower).znodes, false},
		{"value", "value size in bytes", 10, 1_000_000, keyspace.ValueBytesMax, (*grower).values, false},
		{"children", "children of one node", 1000, 100_000, 5_000_000, (*grower).children, false},
		{"watches", "watches, one per znode", 1000, 100_000, keyspace.KeysMax, (*grower).watches, false},
		{"servers", "servers in the ensemble", 1, 5, subject.EnsembleMax, (*grower).servers, true},
		{"observers", "observers added to a three-member ensemble", 1, 2, subject.EnsembleMax, (*grower).observers, true},
		{"large", "znodes in a tree like ClickHouse's", 1000, 0, 1_000_000_000, (*grower).large, false},
	}
}

// points are the sizes to measure.
func (c Curve) points(largest int) []int {
	if c.Name == "servers" {
		var odd []int
		for n := 1; n <= largest; n += 2 {
			odd = append(odd, n)
		}
		return odd
	}
	var all []int
	if c.Name == "observers" {
		for n := range largest + 1 {
			all = append(all, n)
		}
		return all
	}
	const decade = 10
	first := c.First
	if c.Name == "large" {
		first = 1_000_000 // below that, fixed costs dominate the results
	}
	for n := first; n < largest; n *= decade {
		all = append(all, n)
	}
	return append(all, largest)
}

// The curves, one function each.

// The shape of the loads that nothing else is said of.
const (
	usualSessions = 8
	usualWindow   = 32
)

// connections load with one request outstanding on each connection.
func (g *grower) connections(ctx context.Context, run *curveRun) error {
	return g.each(ctx, run, func(ctx context.Context, n int) error {
		return g.with(ctx, run, 1, func(cfg load.Config) error {
			if err := scenario.Prepare(ctx, cfg); err != nil {
				return err
			}
			cfg.Sessions, cfg.Window = n, 1
			return g.rates(ctx, run, cfg, n)
		})
	})
}

// znodes fills one server further and further. Memory is measured on a separate server that receives no other load, because new nodes
// would reuse the heap that a warm-up leaves.
func (g *grower) znodes(ctx context.Context, run *curveRun) error {
	err := g.with(ctx, run, 1, func(cfg load.Config) error {
		cfg.Sessions, cfg.Window, cfg.Keys.Count = usualSessions, usualWindow, 0
		empty, _ := memory(cfg)
		return g.each(ctx, run, func(ctx context.Context, n int) error {
			_, err := g.fill(ctx, &cfg, n)
			if full, ok := memory(cfg); ok && err == nil {
				g.add(run, n, "memory per znode", "B", max(0, full-empty)/float64(n), nil)
			}
			return err
		})
	})
	if ctx.Err() != nil || errors.Is(err, wire.ErrWrongAnswer) {
		return err
	}
	return cmp.Or(g.with(ctx, run, 1, func(cfg load.Config) error {
		cfg.Sessions, cfg.Window = usualSessions, usualWindow
		return g.fillEach(ctx, run, cfg, func(ctx context.Context, cfg load.Config, n int) error { return g.rates(ctx, run, cfg, n) })
	}), err)
}

// fill extends the keyspace of cfg to n keys and creates the additional ones.
func (g *grower) fill(ctx context.Context, cfg *load.Config, n int) (*load.Result, error) {
	had := cfg.Keys.Count
	cfg.Keys.Count = n
	fill := *cfg
	fill.Warmup, fill.Duration = 0, 0
	if err := scenario.MakeDirs(fill); err != nil {
		return nil, err
	}
	return g.run(ctx, fill, scenario.FillFrom(uint32(had)))
}

// fillEach creates the keys up to each point and calls a function there. The warm-up creates and deletes the keys of the first point.
func (g *grower) fillEach(ctx context.Context, run *curveRun, cfg load.Config, use func(context.Context, load.Config, int) error) error {
	cfg.Keys.Count = 0
	err := g.warmUp(func() error {
		first := cfg
		if _, err := g.fill(ctx, &first, run.points[0]); err != nil {
			return err
		}
		return scenario.RemoveKeys(ctx, first)
	})
	if err != nil {
		return err
	}
	return g.each(ctx, run, func(ctx context.Context, n int) error {
		r, err := g.fill(ctx, &cfg, n)
		if err != nil {
			return err
		}
		g.add(run, n, "create", "ops/s", r.PerSecond, r)
		return use(ctx, cfg, n)
	})
}

// values loads with values of each size, on few keys.
func (g *grower) values(ctx context.Context, run *curveRun) error {
	return g.with(ctx, run, 1, func(cfg load.Config) error {
		const keys, window = 64, 4
		cfg.Sessions, cfg.Window, cfg.Keys.Count = usualSessions, window, keys
		return g.each(ctx, run, func(ctx context.Context, n int) error {
			cfg.Keys.ValueBytes = n
			if err := scenario.Prepare(ctx, cfg); err != nil {
				return err
			}
			return g.rates(ctx, run, cfg, n)
		})
	})
}

// children fills one directory further and further, and lists it.
func (g *grower) children(ctx context.Context, run *curveRun) error {
	return g.with(ctx, run, 1, func(cfg load.Config) error {
		cfg.Sessions, cfg.Window, cfg.Keys.PerDir = usualSessions, usualWindow, keyspace.KeysMax
		return g.fillEach(ctx, run, cfg, func(ctx context.Context, cfg load.Config, n int) error {
			lone := cfg
			lone.Sessions, lone.Window = 1, 1
			r, err := g.measure(ctx, lone, scenario.List())
			if err != nil {
				return err
			}
			g.add(run, n, "list, per child", "ns", r.Main().P50US*1e3/float64(n), r)
			return g.rates(ctx, run, cfg, n)
		})
	})
}

// watches leaves a watch on each of so many znodes, holds them, and fires all. Memory is measured before the warm-up.
func (g *grower) watches(ctx context.Context, run *curveRun) error {
	return g.each(ctx, run, func(ctx context.Context, n int) error {
		return g.with(ctx, run, 1, func(cfg load.Config) error {
			cfg.Sessions, cfg.Window, cfg.Keys.Count, cfg.Warmup, cfg.Duration = usualSessions, usualWindow, 0, 0, 0
			if _, err := g.fill(ctx, &cfg, n); err != nil {
				return err
			}
			before, known := memory(cfg)
			r, err := g.run(ctx, cfg, scenario.WatchEach(false))
			if err != nil {
				return err
			}
			if known && r.Server != nil {
				g.add(run, n, "memory per watch", "B", max(0, float64(r.Server.RSSAfter)-before)/float64(n), nil)
			}
			err = g.warmUp(func() error {
				_, err := g.run(ctx, cfg, scenario.WatchEach(true))
				return err
			})
			if err != nil {
				return err
			}
			if r, err = g.run(ctx, cfg, scenario.WatchEach(false)); err != nil {
				return err
			}
			g.add(run, n, "watches left", "per second", r.PerSecond, r)
			r, err = g.run(ctx, cfg, scenario.WatchEach(true))
			if err != nil {
				return err
			}
			g.add(run, n, "events", "per second", float64(n)/max(r.Of(wire.OpLastEvent).MaxUS/1e6, 1e-9), r)
			return nil
		})
	})
}

// servers starts ensembles of each size.
func (g *grower) servers(ctx context.Context, run *curveRun) error {
	return g.each(ctx, run, func(ctx context.Context, n int) error {
		return g.with(ctx, run, n, func(cfg load.Config) error { return g.ensembleRates(ctx, run, cfg, n) })
	})
}

// observers starts an ensemble of three with so many observers. Clients are at
// all servers.
func (g *grower) observers(ctx context.Context, run *curveRun) error {
	const voters = 3
	return g.each(ctx, run, func(ctx context.Context, n int) error {
		return g.withObservers(ctx, run, voters, n, func(cfg load.Config) error { return g.ensembleRates(ctx, run, cfg, n) })
	})
}

// ensembleRates measures gets, sets, and a lone client's sets at a follower.
func (g *grower) ensembleRates(ctx context.Context, run *curveRun, cfg load.Config, size int) error {
	if err := scenario.Prepare(ctx, cfg); err != nil {
		return err
	}
	cfg.Sessions, cfg.Window = usualSessions, usualWindow
	if err := g.rates(ctx, run, cfg, size); err != nil {
		return err
	}
	cfg.Sessions, cfg.Window = 1, 1
	r, err := g.measure(ctx, cfg, scenario.Write())
	if err != nil {
		return err
	}
	g.add(run, size, "lone set, median", "us", r.Main().P50US, r)
	return nil
}

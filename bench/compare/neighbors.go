//go:build unix

package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/subject"
	"github.com/troupekeeper/troupe/bench/wire"
)

// neighborGroup starts the names of the neighbor rows. Only a pattern that contains it selects them.
const neighborGroup = "neighbor"

func neighborMeasure(l Flood, part string) string {
	return neighborGroup + " " + l.Name + ": " + part
}

func neighborRows(loads ...Flood) (rows []reportRow) {
	for _, l := range loads {
		add := func(unit string, lower bool, parts ...string) {
			for _, part := range parts {
				rows = append(rows, reportRow{measure: neighborMeasure(l, part), unit: unit, lower: lower})
			}
		}
		add("ms", true, "read median", "read p99", "write median", "write p99")
		add(unitCount, true, "quiet failures")
		add(l.Unit, false, "flood rate")
		add(unitCount, true, "flood failures", "flood disconnects")
	}
	return rows
}

// neighbors measures the selected neighbor loads. It never retries one, because that would hide the failures that a flood causes.
func (c *comparer) neighbors(ctx context.Context, servers *subject.Servers, round int) error {
	for _, l := range Floods {
		if !slices.ContainsFunc(neighborRows(l), func(row reportRow) bool { return c.selected[row.measure] }) {
			continue
		}
		err := c.underOneLeader(ctx, servers, "flood", func(cfg load.Config) error {
			cfg.Warmup, cfg.Duration = c.cfg.MeasureWarmup, c.cfg.Measure
			r, err := RunFlood(ctx, cfg, l)
			if err == nil {
				c.keepNeighbor(l, servers.Subject.Name, round, r)
			}
			return err
		})
		if ctx.Err() != nil || errors.Is(err, wire.ErrWrongAnswer) {
			return cmp.Or(err, ctx.Err())
		}
		if err != nil {
			c.failures = append(c.failures, fmt.Errorf("round %d, %s, %s %s: %w", round, servers.Subject.Name, neighborGroup, l.Name, err))
		}
	}
	return nil
}

func (c *comparer) keepNeighbor(l Flood, subject string, round int, r *FloodResult) {
	c.add(neighborMeasure(l, "read median"), subject, round, r.Read.P50US/1000, nil)
	c.add(neighborMeasure(l, "read p99"), subject, round, r.Read.P99US/1000, nil)
	c.add(neighborMeasure(l, "write median"), subject, round, r.Write.P50US/1000, nil)
	c.add(neighborMeasure(l, "write p99"), subject, round, r.Write.P99US/1000, nil)
	c.add(neighborMeasure(l, "flood rate"), subject, round, r.Flood.PerSecond, r.Flood)
	count := func(part string, f FloodFailures) {
		measure := neighborMeasure(l, part)
		c.out.Counts = append(c.out.Counts, Sample{Measure: measure, Subject: subject, Round: round, Value: float64(f.Count)})
		if f.Count > 0 {
			c.note(fmt.Sprintf("round %d, %s, %s: %d; first error: %v", round, subject, measure, f.Count, f.First))
		}
	}
	count("quiet failures", r.QuietFailed)
	count("flood failures", r.FloodFailed)
	count("flood disconnects", r.FloodLost)
}

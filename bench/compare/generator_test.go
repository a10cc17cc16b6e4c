//go:build full && unix

package compare

import (
	"testing"
	"time"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
)

func TestRowsThatTheGeneratorLimitedAreMarked(t *testing.T) {
	_, warnings := machine.Conditions{Elapsed: time.Second, BusiestLoop: 1}.Judge()
	for name, test := range map[string]struct {
		Sample
		want bool
	}{
		"closed loop":   {Sample{Result: &load.Result{Warnings: warnings}}, true},
		"open loop":     {Sample{Result: &load.Result{OpenLoop: &load.OpenLoop{LimitedBy: load.LimitGenerator}}}, true},
		"workload":      {Sample{Phases: []*load.Result{nil, {}, {Warnings: warnings}}}, true},
		"slow server":   {Sample{Result: &load.Result{OpenLoop: &load.OpenLoop{LimitedBy: load.LimitServer}}}, false},
		"other warning": {Sample{Result: &load.Result{Warnings: []string{"this run was disturbed"}}}, false},
	} {
		c := &comparer{cfg: DefaultConfig(), out: &Comparison{Subjects: []string{"A", "B"}}}
		c.add(measureSets, "A", 1, 100, nil)
		test.Measure, test.Subject, test.Round, test.Value = measureSets, "B", 1, 200
		c.addSample(test.Sample)
		saved := c.out.Samples[1].GeneratorLimited
		c.out.Samples[1].GeneratorLimited = false // as in the file of an earlier release
		cells := c.out.LayOut(c.out.Tables()[0]).Rows[1]
		if saved != test.want || cells[2] != "100" || (cells[3] == "200 *") != test.want || (len(c.out.Warnings()) > 0) != test.want {
			t.Errorf("%s: saved as %v, with the row %q and the warnings %q", name, saved, cells, c.out.Warnings())
		}
	}
}

func TestThreadsScaleWithTheCPUs(t *testing.T) {
	for cpus, threads := range map[int]int{2: 1, 8: 4} {
		c := &comparer{cfg: DefaultConfig(), cpus: cpus}
		c.cfg.Dir, c.cfg.MeasureWarmup, c.cfg.Measure = t.TempDir(), 0, 10*time.Millisecond
		err := c.withBare(c.cfg.Keys, func(cfg load.Config) error {
			for _, m := range append(standaloneMeasures(8), halfMeasure(2000)) {
				r, err := c.tryMeasure(t.Context(), m, cfg)
				if err != nil {
					return err
				}
				if m.name != measureStorm && r.Threads != min(threads, m.sessions) {
					t.Errorf("%d CPUs: %s has %d threads", cpus, m.name, r.Threads)
				}
			}
			return nil
		})
		if err != nil {
			t.Errorf("%d CPUs: %v", cpus, err)
		}
	}
}

//go:build unix

package diff

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
)

// File holds the results of one generator: one per scenario, or one per measured phase of a workload.
type File struct {
	Name    string
	Results []*load.Result
}

// Read reads a file that --json wrote.
func ReadFile(name string, in io.Reader) (File, error) {
	data, err := io.ReadAll(in)
	if err != nil {
		return File{}, fmt.Errorf("read the results: %w", err)
	}
	f := File{Name: name}
	err = json.Unmarshal(data, &f.Results)
	_, otherShape := errors.AsType[*json.UnmarshalTypeError](err)
	if otherShape || err == nil && (len(f.Results) == 0 || slices.ContainsFunc(f.Results, isNoResult)) {
		err = errors.New("the JSON is not a list of benchmark results")
	}
	if err != nil {
		return File{}, fmt.Errorf("read %s: %w; specify a file that --json wrote for a scenario or workload, without --find-rate", name, err)
	}
	for _, r := range f.Results {
		r.Workload = page.Workload(r)
	}
	return f, nil
}

func isNoResult(r *load.Result) bool { return r == nil || r.Scenario == "" }

// check returns an error unless the files are different runs of the same load that overlapped in time.
func check(files []File) error {
	seen := make(map[string]int)
	for i, f := range files {
		for _, r := range f.Results {
			if len(r.Origins) == 0 && len(r.Failures) > 0 {
				return fmt.Errorf("%s has no measurement, because its run failed: %s", f.Name, r.Failures[0])
			}
			if len(r.Origins) == 0 {
				return fmt.Errorf("%s has no latency histograms, and percentiles cannot be merged "+
					"without them; repeat the run with this release", f.Name)
			}
			for _, o := range r.Origins {
				if other, ok := seen[o.ID]; ok && other != i {
					return fmt.Errorf("%s and %s contain the same run, which would be counted twice; specify each run once",
						files[other].Name, f.Name)
				}
				seen[o.ID] = i
			}
		}
		for _, earlier := range files[:i] {
			if difference := loadDifference(earlier.Results, f.Results); difference != "" {
				return fmt.Errorf("the loads differ: %s and %s are not the same load (%s); run every generator with the same scenario or "+
					"workload, and the same flags", earlier.Name, f.Name, difference)
			}
		}
	}
	for _, a := range files {
		for _, b := range files {
			if gap := periodOf(b.Results...).from.Sub(periodOf(a.Results...).to); gap > 0 {
				return fmt.Errorf("the runs did not overlap: %s began %v after %s ended; start them together with --start-at and "+
					"synchronize the clocks, or compare them with `troupe bench diff`", b.Name, gap.Round(time.Millisecond), a.Name)
			}
		}
	}
	return nil
}

// loadDifference describes the first property in which two loads differ, or returns "". The amount of load may differ.
func loadDifference(as, bs []*load.Result) string {
	for i := range min(len(as), len(bs)) {
		a, b := as[i], bs[i]
		for _, p := range []struct {
			name string
			a, b any
		}{
			{"scenario", a.Scenario, b.Scenario},
			{"operations", a.Title, b.Title},
			{"number of keys", a.Keys, b.Keys},
			{"value size", a.ValueBytes, b.ValueBytes},
			{"key distribution", a.Distribution, b.Distribution},
			{"open loop", a.Rate > 0, b.Rate > 0},
		} {
			// The title of a workload is only its description.
			if p.a != p.b && (p.name != "operations" || a.Definition == "" || a.Definition != b.Definition) {
				return fmt.Sprintf("%s: %#v and %#v", p.name, p.a, p.b)
			}
		}
		if a.Definition != b.Definition && page.HasDefinition(a) && page.HasDefinition(b) {
			return fmt.Sprintf("definition: %q and %q", a.Definition, b.Definition)
		}
	}
	if len(as) != len(bs) {
		return fmt.Sprintf("number of results: %d and %d", len(as), len(bs))
	}
	return ""
}

// period is a span of measured time.
type period struct{ from, to time.Time }

func (p period) seconds() float64 { return max(0, p.to.Sub(p.from).Seconds()) }

// periodOf returns the period from the first beginning to the last end of the results.
func periodOf(results ...*load.Result) period {
	var p period
	for _, r := range results {
		from := slices.MinFunc(r.Origins, func(a, b load.Origin) int { return a.From.Compare(b.From) }).From
		if p.from.IsZero() || from.Before(p.from) {
			p.from = from
		}
		if to := from.Add(time.Duration(r.Seconds * float64(time.Second))); to.After(p.to) {
			p.to = to
		}
	}
	return p
}

// commonPeriod returns the period in which all results were being measured.
func commonPeriod(results []*load.Result) period {
	common := periodOf(results...)
	for _, r := range results {
		p := periodOf(r)
		if p.from.After(common.from) {
			common.from = p.from
		}
		if p.to.Before(common.to) {
			common.to = p.to
		}
	}
	return common
}

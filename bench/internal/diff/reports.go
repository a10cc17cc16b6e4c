//go:build unix

package diff

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/compare"
	"github.com/troupekeeper/troupe/bench/failover"
	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/grow"
	"github.com/troupekeeper/troupe/bench/internal/findrate"
	"github.com/troupekeeper/troupe/bench/internal/machine"
)

// addComparison adds the rows of all tables of troupe bench compare, except for the CPU usage of other programs.
func (r *Run) addComparison(c *compare.Comparison) {
	r.describe("started %s", c.Began)
	r.addMachine(c.Machine)
	r.addSubjects(c.Subjects, c.Versions, c.Notes)
	r.set("compare", "servers", max(1, c.Ensemble))
	r.set("compare", "TLS", c.TLS)
	r.set("compare", "round trip in ms", c.RoundTripMS)
	r.addKillLoad(c)
	for _, line := range c.Warnings() {
		r.warnings = append(r.warnings, strings.TrimPrefix(line, "warning: "))
	}
	for _, s := range c.Samples {
		for _, phase := range s.Phases {
			if phase != nil {
				r.addLoad(phase.Scenario, phase)
			}
		}
		if s.Result == nil || !slices.Contains(c.Subjects, s.Subject) {
			continue
		}
		if s.Value > 0 {
			r.warnOfErrors(s.Subject+": "+s.Measure, s.Result)
		}
		unpaced := *s.Result
		unpaced.Threads = 0 // They follow from the CPUs.
		unpaced.Rate = 0    // The rate of an open loop follows from the throughput measured in the same round.
		if unpaced.OpenLoop != nil && unpaced.OpenLoop.AutoWindow {
			unpaced.Window = 0
		}
		r.addLoad(s.Measure, &unpaced)
	}
	for _, table := range c.Tables() {
		group, _, _ := strings.Cut(table.Title, ":")
		for i, subject := range c.Subjects {
			for _, row := range table.Rows {
				values := row.Values(i)
				if len(values) == 0 || row.Unit == "cores" {
					continue
				}
				m := metric{key: key{subject, group, row.Measure}, unit: row.Unit, better: higher, values: values, source: betweenRounds}
				if row.Lower {
					m.better = lower
				}
				if len(values) == 1 {
					m.intervals = intervalsOfRow(c, m)
				}
				r.add(m)
			}
		}
	}
}

// addKillLoad records the load during the leader kills and freezes. A file that has only the times of kills comes from a run with one
// client on each member.
func (r *Run) addKillLoad(c *compare.Comparison) {
	const scope = "leader kills"
	if len(c.Kills) > 0 {
		r.set(scope, "clients", c.Kills[0].Surviving.Clients+c.Kills[0].Killed.Clients)
		r.set(scope, "kills", len(c.Kills)/max(1, len(c.Subjects)))
	} else if slices.ContainsFunc(c.Samples, func(s compare.Sample) bool { return strings.HasPrefix(s.Measure, "leader killed: ") }) {
		r.set(scope, "clients", c.Ensemble)
	}
	if len(c.Freezes) > 0 {
		r.set("leader freezes", "freezes", len(c.Freezes)/max(1, len(c.Subjects)))
		r.set("leader freezes", "timing", c.FreezeTiming)
	}
}

// intervalsOfRow returns the time series behind a row that was measured once, if the row is a rate, a median or a 99th percentile.
func intervalsOfRow(c *compare.Comparison, m metric) []float64 {
	value := m.values[0]
	for _, s := range c.Samples {
		if s.Subject != m.subject || s.Measure != m.name || s.Result == nil || s.Value <= 0 {
			continue
		}
		if strings.HasSuffix(m.unit, "/s") {
			return rateIntervals(s.Result, value)
		}
		for _, p := range []percentile{p50, p99} {
			if m.unit == "us" && slices.ContainsFunc(s.Result.Latency, func(l figure.Latency) bool { return p.of(l) == value }) {
				return p.intervals(s.Result, value)
			}
		}
	}
	return nil
}

func (r *Run) addSubjects(subjects []string, versions map[string]string, notes []string) {
	for _, s := range subjects {
		r.subjects = appendNew(r.subjects, s)
		r.describe("%s: %s", s, versions[s])
	}
	for _, note := range notes {
		r.warn("%s", note)
	}
}

func (r *Run) addGrowth(g *grow.Growth) {
	r.describe("started %s", g.Began)
	r.addMachine(g.Machine)
	r.addSubjects(g.Subjects, g.Versions, g.Notes)
	if g.NotQuiet > 0 {
		r.warn("%d results were disturbed by other programs; repeat the run", g.NotQuiet)
	}
	for _, p := range g.Points {
		if p.Result != nil && !answered(p.Result) {
			continue
		}
		m := single(fmt.Sprintf("%s at %s", p.Metric, figure.Count(float64(p.Size))), p.Unit, lower, p.Value, nil)
		m.subject, m.group, m.source = p.Subject, p.Curve, betweenResults
		if strings.HasSuffix(p.Unit, "/s") {
			m.better = higher
			if p.Result != nil {
				m.intervals = rateIntervals(p.Result, p.Value)
			}
		}
		r.add(m)
	}
}

func (r *Run) addFailover(f *failover.Report) {
	const group = "failover"
	r.describe("started %s", f.Began)
	r.describe("servers %s", strings.Join(f.Servers, ","))
	r.set(group, "clients", f.Clients)
	r.set(group, "window", max(1, f.Window))
	r.set(group, "outage threshold in ms", f.ThresholdMS)
	if f.Interrupted {
		r.interrupted = true
		r.warn("%s was interrupted after %.1f s", group, f.Seconds)
	}
	if f.Verdict == "" && (f.Writes == 0 || f.Impact != nil && f.Impact.WrongReplies > 0) {
		r.fail("%s received wrong replies or none", group)
	}
	if f.Writes == 0 {
		r.warn("%s received no answer in the measured time", group)
		return
	}
	var rates []float64
	for _, writes := range f.Course[:max(0, len(f.Course)-1)] { // The last step is incomplete.
		rates = append(rates, float64(writes)/f.StepSeconds)
	}
	all := []metric{
		single("throughput", "ops/s", higher, float64(f.Writes)/f.Seconds, rates), single("outages", "count", "", float64(len(f.Breaks)), nil),
	}
	if i := f.Impact; i != nil {
		count := func(name string, n int64) { all = append(all, single(name, "count", lower, float64(n), nil)) }
		count("surviving servers: disconnects", i.Surviving.Disconnects)
		count("surviving servers: failed requests", i.Surviving.FailedRequests)
		count("killed servers: disconnects", i.Killed.Disconnects)
		count("killed servers: failed requests", i.Killed.FailedRequests)
		count("wrong replies", i.WrongReplies)
	}
	var longest, total failover.Break
	for _, b := range f.Breaks {
		longest.NobodyMS, longest.AllMS = max(longest.NobodyMS, b.NobodyMS), max(longest.AllMS, b.AllMS)
		total.NobodyMS, total.AllMS = total.NobodyMS+b.NobodyMS, total.AllMS+b.AllMS
		if b.Lasting {
			r.warn("%s: some clients had not recovered when the run ended", group)
		}
		outage, recovery := single("outage of all clients", "ms", lower, b.NobodyMS, nil), single("time to recover", "ms", lower, b.AllMS, nil)
		outage.optional, recovery.optional = true, true
		outage.perOutage, recovery.perOutage = true, true
		all = append(all, outage, recovery)
	}
	all = append(all,
		single("longest outage of all clients", "ms", lower, longest.NobodyMS, nil),
		single("total outage of all clients", "ms", lower, total.NobodyMS, nil),
		single("longest time to recover", "ms", lower, longest.AllMS, nil),
		single("total time to recover", "ms", lower, total.AllMS, nil))
	r.addAll(group, all)
}

// addSearch adds the outcome of --find-rate. The rates of its steps differ between searches, so the steps are not compared.
func (r *Run) addSearch(s *findrate.Report) {
	const group = "rate search"
	r.set(group, "goal", s.Goal)
	for i, step := range s.Steps {
		if step.Result == nil {
			continue
		}
		r.addOrigin(step.Result)
		unpaced := *step.Result
		unpaced.Rate, unpaced.Window = 0, 0 // Both change from step to step.
		if i == 0 {                         // All steps have the same load.
			r.addLoad(group, &unpaced)
		}
		if step.Result.ForeignCores > machine.MaxCores {
			r.warn("the %s was disturbed by other programs; repeat the run", group)
		}
	}
	if s.Interrupted {
		r.interrupted = true
		r.warn("the %s was interrupted, so a higher rate may meet the goal", group)
	}
	if s.Rate <= 0 {
		if len(r.failures) == 0 && !s.Interrupted {
			r.fail("no rate met the goal %s", s.Goal)
		}
		r.warn("no rate met the goal %s", s.Goal)
		return
	}
	r.addAll(group, []metric{single("highest rate", "ops/s", higher, s.Rate, nil)})
}

// Startup holds the fields that troupe bench start writes.
type Startup struct {
	Command  []string `json:"command"`
	Key      string   `json:"key"`
	Seconds  float64  `json:"seconds_to_first_read"`
	RSSBytes int64    `json:"rss_bytes"` // 0 if unknown
}

func (r *Run) addStartup(s *Startup) {
	r.describe("command %s", strings.Join(s.Command, " "))
	r.set("start", "key", s.Key)
	all := []metric{single("time to first read", "s", lower, s.Seconds, nil)}
	if s.RSSBytes > 0 {
		all = append(all, single("server memory", "MiB", lower, float64(s.RSSBytes)/mebibyte, nil))
	}
	r.addAll("start", all)
}

func (r *Run) addAll(group string, metrics []metric) {
	for _, m := range metrics {
		m.group, m.source = group, betweenResults
		r.add(m)
	}
}

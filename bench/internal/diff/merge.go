//go:build unix

package diff

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/bench/page"
)

const (
	// minOverlap is the share of their total period that runs must have in common for their throughputs to be added. Below it, the
	// sum would be a load that the server never sustained for long.
	minOverlap = 0.9
	// maxIntervals bounds the length of the merged time series.
	maxIntervals = 1000
)

// Merge merges the corresponding results of the files.
func Merge(files []File) ([]*load.Result, error) {
	if err := check(files); err != nil {
		return nil, fmt.Errorf("merge: %w", err)
	}
	var merged []*load.Result
	for i := range files[0].Results {
		var parts []*load.Result
		var latencies, opening, delays histograms
		for _, f := range files {
			r := f.Results[i]
			parts = append(parts, r)
			err := cmp.Or(latencies.add(r.Latency...), opening.add(r.Opening))
			if r.OpenLoop != nil {
				err = cmp.Or(err, delays.add(r.OpenLoop.SendDelay))
			}
			if err != nil {
				return nil, fmt.Errorf("merge %s: %w; copy the file again or repeat the run", f.Name, err)
			}
		}
		m := combine(parts)
		m.Latency, m.Opening = latencies.summaries(), opening.summaries()[0]
		if m.OpenLoop != nil {
			m.OpenLoop.SendDelay = delays.summaries()[0]
		}
		for _, f := range files {
			addOutcome(m, *f.Results[i], f.Name)
		}
		_ = m.Judge() // The failures are also in the result.
		if slices.ContainsFunc(parts, page.ThresholdsUnknown) {
			m.MergeNotes = append(m.MergeNotes, "warning: a file does not record whether the workload met "+
				"its thresholds; check the exit code of each generator")
			if m.Verdict == load.VerdictPassed {
				m.Verdict = ""
			}
		}
		merged = append(merged, m)
	}
	return merged, nil
}

// addOutcome adds the thresholds and failures of one generator to m, with the name of its file. The totals alone would hide some
// failures, such as a generator that received no reply.
func addOutcome(m *load.Result, r load.Result, file string) {
	suffix := " (in " + file + ")"
	_ = r.Judge() // A saved file may lack its failures.
	for _, text := range r.Failures {
		m.Failures = append(m.Failures, text+suffix)
	}
	for _, t := range r.Thresholds {
		t.Text += suffix
		m.Thresholds = append(m.Thresholds, t)
	}
}

// histograms adds up latencies by request type, in the order of first appearance.
type histograms struct {
	ops  []string
	sums []*hdrhistogram.Histogram
}

func (h *histograms) add(latencies ...figure.Latency) error {
	for _, l := range latencies {
		if !slices.Contains(h.ops, l.Op) {
			h.ops, h.sums = append(h.ops, l.Op), append(h.sums, figure.NewHistogram())
		}
		if err := l.AddTo(h.sums[slices.Index(h.ops, l.Op)]); err != nil {
			return err
		}
	}
	return nil
}

func (h *histograms) summaries() (all []figure.Latency) {
	for i, op := range h.ops {
		all = append(all, figure.Summarise(op, h.sums[i]))
	}
	return all
}

// combine merges everything but the latencies.
func combine(parts []*load.Result) *load.Result {
	first, total := parts[0], periodOf(parts...)
	m := &load.Result{
		Scenario: first.Scenario, Title: first.Title, Began: total.from.UTC().Format(time.RFC3339),
		Keys: first.Keys, ValueBytes: first.ValueBytes, Distribution: first.Distribution, ForeignCores: -1, ErrorsAllowed: true,
	}
	for _, r := range parts {
		add(m, r)
	}
	m.GeneratorCPUUS /= float64(max(1, m.Answers))
	slices.SortStableFunc(m.Messages, func(a, b load.Message) int { return cmp.Compare(b.Count, a.Count) })
	note := func(format string, args ...any) { m.MergeNotes = append(m.MergeNotes, fmt.Sprintf(format, args...)) }
	common := commonPeriod(parts).seconds()
	m.Seconds = total.seconds()
	if common >= minOverlap*m.Seconds {
		note("merged %d runs that overlapped for %.1f of %.1f s", len(m.Origins), common, m.Seconds)
		if m.PerSecond > 0 {
			m.Seconds = float64(m.Answers) / m.PerSecond // reports divide counts by Seconds
		}
	} else {
		note("warning: the %d merged runs overlapped for only %.1f of %.1f s, so the throughput is the average over the whole time; "+
			"use the same --start-at and --duration", len(m.Origins), common, m.Seconds)
		m.PerSecond = float64(m.Answers) / m.Seconds
	}
	if slices.ContainsFunc(parts, func(r *load.Result) bool { return len(r.Servers) != len(m.Servers) }) {
		note("the generators used different server addresses; the total is meaningful only if they belong to one ensemble")
	}
	if slices.ContainsFunc(parts, func(r *load.Result) bool { return m.Rate == 0 && r.Window != m.Window }) {
		note("the generators used different windows; the largest is shown")
	}
	if slices.ContainsFunc(parts, func(r *load.Result) bool { return r.Definition != m.Definition }) {
		note("warning: a file does not record the whole load; check that the loads were the same")
	}
	if !slices.ContainsFunc(parts, func(r *load.Result) bool { return r.Conclusion == nil }) { // a file without one has no traffic either
		for _, r := range parts {
			m.SentPerSecond += r.SentPerSecond * r.Seconds / cmp.Or(m.Seconds, 1)
			m.ReceivedPerSecond += r.ReceivedPerSecond * r.Seconds / cmp.Or(m.Seconds, 1)
		}
		m.Conclusion = load.ConclusionOf(parts)
		m.Conclusion.Evidence += " This describes the first generator that failed, or else the slowest."
	} else if load.ConclusionOf(parts) != nil {
		note("a file has no conclusion, so the total has neither a conclusion nor bytes per second")
	}
	m.Series = mergeSeries(parts, total)
	addUsage(m, parts)
	return m
}

// add adds the counts of r to m. It leaves the total CPU time, not the time per reply, in GeneratorCPUUS.
func add(m, r *load.Result) {
	m.Sessions += r.Sessions
	m.Threads += r.Threads
	m.Window = max(m.Window, r.Window)
	m.Rate += r.Rate
	m.Unsent += r.Unsent
	m.Answers += r.Answers
	m.PerSecond += r.PerSecond
	m.Refused += r.Refused
	m.Lost += r.Lost
	m.Wrong += r.Wrong
	m.GeneratorCPUUS += r.GeneratorCPUUS * float64(r.Answers)
	m.Interrupted = m.Interrupted || r.Interrupted
	m.Origins = append(m.Origins, r.Origins...)
	m.Servers = appendMissing(m.Servers, r.Servers...)
	m.ServerVersion, m.Commit = joinDistinct(m.ServerVersion, r.ServerVersion), joinDistinct(m.Commit, r.Commit)
	m.Definition, m.Workload = cmp.Or(m.Definition, r.Definition), cmp.Or(m.Workload, r.Workload)
	m.ErrorsAllowed = m.ErrorsAllowed && r.ErrorsAllowed
	if len(m.Members) == 0 { // each generator has seen the members' usage for the whole load
		m.Members = r.Members
	}
	for _, message := range r.Messages {
		if i := slices.IndexFunc(m.Messages, func(known load.Message) bool { return known.Text == message.Text }); i >= 0 {
			m.Messages[i].Count += message.Count
		} else {
			m.Messages = append(m.Messages, message)
		}
	}
	if o := r.OpenLoop; o != nil {
		sum := cmp.Or(m.OpenLoop, &load.OpenLoop{AutoWindow: true, Workload: o.Workload})
		sum.LimitedBy = cmp.Or(sum.LimitedBy, o.LimitedBy)
		sum.AutoWindow = sum.AutoWindow && o.AutoWindow
		sum.Unanswered += o.Unanswered
		sum.GeneratorBusy = max(sum.GeneratorBusy, o.GeneratorBusy)
		m.OpenLoop = sum
	}
}

// joinDistinct returns the union of two comma-separated lists.
func joinDistinct(a, b string) string {
	items := appendMissing(nil, strings.Split(a+", "+b, ", ")...)
	return strings.Join(slices.DeleteFunc(items, func(item string) bool { return item == "" }), ", ")
}

func appendMissing(list []string, more ...string) []string {
	for _, s := range more {
		if !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// mergeSeries distributes the intervals of the parts over common intervals. Intervals have no histograms, so the percentiles of a
// merged interval are those of the slowest generator.
func mergeSeries(parts []*load.Result, total period) []load.Interval {
	width := 0.0
	for _, r := range parts {
		if len(r.Series) > 0 {
			width = max(width, r.Series[0].Seconds)
		}
	}
	if width <= 0 || total.seconds() == 0 {
		return nil
	}
	merged := make([]load.Interval, int(min(max(1, math.Round(total.seconds()/width)), maxIntervals)))
	width = total.seconds() / float64(len(merged))
	for i := range merged {
		merged[i].AtSeconds, merged[i].Seconds = float64(i+1)*width, width
	}
	index := func(at float64) int { return int(min(max(0, at/width), float64(len(merged)-1))) }
	for _, r := range parts {
		offset := periodOf(r).from.Sub(total.from).Seconds()
		for _, s := range r.Series {
			from, to := offset+s.AtSeconds-s.Seconds, offset+s.AtSeconds
			middle := &merged[index((from+to)/2)]
			middle.P50US, middle.P99US, middle.Failed = max(middle.P50US, s.P50US), max(middle.P99US, s.P99US), middle.Failed+s.Failed
			var given int64
			for i := index(from); i < index(to); i++ {
				until := int64(float64(s.Answers) * (merged[i].AtSeconds - from) / s.Seconds)
				merged[i].Answers, given = merged[i].Answers+until-given, until
			}
			merged[index(to)].Answers += s.Answers - given
		}
	}
	return merged
}

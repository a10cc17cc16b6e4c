//go:build unix

package workload

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/notation"
)

// threshold is one limit on a result.
type threshold struct {
	line    int
	phase   string // "" means all measured phases
	op      string // "" means all operations
	metric  string
	limit   float64 // in microseconds, per second for min-rate, or a fraction for error-rate
	percent float64 // of a percentile; otherwise 0
}

const (
	metricRate    = "min-rate"
	metricElapsed = "elapsed"
	metricErrors  = "error-rate"
	// rounding is the relative error of floating-point arithmetic that comparisons with a limit ignore.
	rounding = 1e-9
	// minSamples is the number of latencies below which even their mean or median depends on chance.
	minSamples   = 10
	sampleAdvice = "send more requests, or change the threshold"
)

var percentilePattern = regexp.MustCompile(`^p\d+(\.\d+)?$`)

func (p *parser) threshold(n *yaml.Node) {
	keys := []string{"phase", "op", "mean", "median", "p95", "p99.9", "max", metricRate, metricErrors, metricElapsed}
	var metrics []string
	p.entries(n, "a threshold", func(key, _ *yaml.Node) {
		if percentilePattern.MatchString(key.Value) && !slices.Contains(keys, key.Value) {
			keys = append(keys, key.Value)
		}
		if key.Value != "phase" && key.Value != "op" {
			metrics = append(metrics, key.Value)
		}
	})
	f := p.fields(n, "a threshold", keys...)
	var measured []string
	for _, ph := range p.w.phases {
		if ph.measured {
			measured = append(measured, ph.name)
		} else if f.has("phase") && f.values["phase"].Value == ph.name {
			p.fail(f.values["phase"], "invalid threshold: phase %s is not measured", ph.name)
		}
	}
	var t threshold
	if i := f.choice("phase", measured...); f.has("phase") && p.err == nil {
		t.phase = measured[i]
	}
	if f.has("op") {
		t.op = kindNames[f.choice("op", kindNames[:]...)]
	}
	if len(metrics) == 0 {
		p.fail(n, "invalid threshold: specify a limit, such as `p99: 20ms`, `min-rate: 1000` or `error-rate: 1%%`")
	}
	for _, t.metric = range metrics {
		if p.err == nil {
			p.w.thresholds = append(p.w.thresholds, f.limit(t))
		}
	}
}

// limit completes a threshold with the value of its metric.
func (f fields) limit(t threshold) threshold {
	n := f.values[t.metric]
	t.line = n.Line
	switch {
	case t.op != "" && (t.metric == metricElapsed || t.metric == metricErrors):
		f.fail(n, "invalid threshold: %s applies to phases, so it cannot be combined with op", t.metric)
	case t.metric == "median":
		t.percent = 50
	case t.metric == "max":
		t.percent = 100
	case percentilePattern.MatchString(t.metric):
		if t.percent, _ = strconv.ParseFloat(t.metric[1:], 64); t.percent <= 0 || t.percent > 100 {
			f.fail(n, "invalid percentile %s: must be above p0 and at most p100, such as p95 or p99.9", t.metric)
		}
	}
	switch t.metric {
	case metricRate:
		t.limit = f.numberOf(n, t.metric, minRate, 1e12)
	case metricErrors:
		text, percent := strings.CutSuffix(n.Value, "%")
		v, err := notation.Number(strings.TrimSpace(text))
		if t.limit = v; percent {
			t.limit /= 100
		}
		if err != nil || t.limit < 0 || t.limit > 1 || t.limit == 1 && !percent { // a bare 1 probably means 1%
			f.invalid(n, t.metric, "a percentage such as 1%, or a fraction below 1 such as 0.01")
		}
	default:
		t.limit = float64(f.duration(t.metric, time.Nanosecond, maxDuration)) / float64(time.Microsecond)
	}
	return t
}

func (t threshold) covers(ph *phaseSpec) bool {
	return ph.measured && (t.phase == "" || t.phase == ph.name)
}

// kinds returns the threshold's operation, or else all kinds that count as replies.
func (t threshold) kinds() (kinds []kind) {
	for k := range kindCount {
		if t.op == k.String() || t.op == "" && k.isReply() {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// subject names the threshold and its place in the file.
func (t threshold) subject(w *Workload) string {
	text := fmt.Sprintf("%s:%d: %s", w.source, t.line, t.metric)
	if t.op != "" {
		text += " of " + t.op
	}
	if t.phase != "" {
		text += " in phase " + t.phase
	}
	return text
}

func (w *Workload) validateThresholds() error {
	consequences := w.consequences()
	for _, t := range w.thresholds {
		if obstacle := t.obstacle(w, consequences); obstacle != "" {
			return fmt.Errorf("%s: the threshold cannot apply, because %s%s", t.subject(w), obstacle, w.overrides)
		}
	}
	return nil
}

// limitsOutages reports whether the threshold limits a latency that a run without failures may lack.
func (t threshold) limitsOutages(w *Workload) bool {
	return w.continueOnError && t.metric != metricRate && (t.op == opReconnect.String() || t.op == opSetWatches.String())
}

// samplesNeeded returns the number of latencies of an operation, or of requests for error-rate, below which the threshold is not met. They
// must be enough to contain the share of exceptions that the limit tolerates.
func (t threshold) samplesNeeded(op string) float64 {
	const almostOne = 1 - 1e-6 // as in figure.Latency.Supports
	switch {
	case t.metric == metricErrors && t.limit > 0:
		return math.Ceil(almostOne / t.limit)
	case t.metric == metricErrors, t.metric == metricRate, t.metric == metricElapsed, t.percent == 100:
		return 0
	case op == opReconnect.String(), op == opSetWatches.String(), op == opConnect.String() && t.op == "":
		return 0 // an outage adds a few of them to a run that would meet the limit without any
	}
	return max(minSamples, math.Ceil(almostOne/(1-t.percent/100)))
}

// shortage returns the reason why a phase has too few samples, or "". It ignores the indirect kinds, whose number is unknown.
func (t threshold) shortage(ph *phaseSpec, indirect kindSet) string {
	check := func(op string, kinds ...kind) string {
		count := math.Floor(ph.maxOperations(kinds))
		if count == 0 || count >= t.samplesNeeded(op) || slices.ContainsFunc(kinds, indirect.has) {
			return ""
		}
		return fmt.Sprintf("it needs %s, but phase %s has at most %.0f: %s", t.samples(op), ph.name, count, sampleAdvice)
	}
	if t.metric == metricErrors {
		return check("", t.kinds()...)
	}
	for _, k := range t.kinds() {
		if reason := check(k.String(), k); reason != "" {
			return reason
		}
	}
	return ""
}

// samples describes the result of samplesNeeded.
func (t threshold) samples(op string) string {
	if t.metric == metricErrors {
		return figure.Count(t.samplesNeeded(op)) + " requests"
	}
	return figure.Count(t.samplesNeeded(op)) + " samples of " + op
}

// obstacle returns the reason why no server can meet the threshold, or "".
func (t threshold) obstacle(w *Workload, consequences map[*phaseSpec]kindSet) string {
	kinds, seconds := t.kinds(), 0.0
	occurs := t.op == "" || t.limitsOutages(w)
	var shortage string
	for _, ph := range w.phases {
		if !t.covers(ph) {
			continue
		}
		seconds += ph.minSeconds()
		shortage = cmp.Or(shortage, t.shortage(ph, consequences[ph]))
		indirect := slices.ContainsFunc(kinds, consequences[ph].has)
		count := ph.maxOperations(kinds)
		occurs = occurs || indirect || count > 0
		scheduled, allotted := ph.schedule(kinds)
		if t.metric == metricRate && !indirect && scheduled > 0 && !t.allows(count/ph.minSeconds()) {
			rate, limit := t.format(scheduled / allotted)
			return fmt.Sprintf("the rate in phase %s is %s, which is below the minimum of %s", ph.name, rate, limit)
		}
	}
	switch {
	case t.metric == metricErrors && t.limit > 0 && !w.continueOnError:
		return "the first error ends a workload without `on-error: continue`"
	case !occurs && t.phase == "":
		return t.op + " never occurs as a separate operation in a measured phase"
	case !occurs:
		return t.op + " never occurs as a separate operation in that phase"
	case t.op == opExpire.String() && !slices.ContainsFunc(w.phases, (*phaseSpec).createsEphemerals):
		return "expire is measured only for sessions with ephemeral nodes"
	case t.metric == metricElapsed && seconds*1e6 >= t.limit:
		return "the durations and rates make the measurement last longer than " + figure.US(seconds*1e6)
	}
	return shortage
}

// applyThresholds adds the outcome of each threshold to the results that it applies to. The last result also gets the limit on the
// total time, and the thresholds that fail because they lack a measurement. failed has the operations that were lost or refused.
func (w *Workload) applyThresholds(results []*load.Result, failed map[*phaseSpec]kindSet) {
	if len(results) == 0 {
		return
	}
	for _, t := range w.thresholds {
		t.apply(w, results, failed)
	}
}

func (t threshold) apply(w *Workload, results []*load.Result, failed map[*phaseSpec]kindSet) {
	add := func(r *load.Result, t threshold, outcome load.Threshold, complete bool) {
		if outcome.Met && !complete {
			outcome = load.Threshold{Text: " was not checked, because the run ended early"}
		}
		r.Thresholds = append(r.Thresholds, load.Threshold{Met: outcome.Met, Text: t.subject(w) + outcome.Text})
	}
	last, seconds := results[len(results)-1], 0.0
	var applied, missing bool
	for _, ph := range w.phases {
		if !t.covers(ph) {
			continue
		}
		i := slices.IndexFunc(results, func(r *load.Result) bool { return r.Scenario == resultName(w, ph.name) })
		if i < 0 {
			missing = true
			continue
		}
		last, seconds = results[i], seconds+results[i].Seconds
		if outcome, ok := t.evaluate(ph, last, failed[ph]); ok {
			named := t
			if len(results) > 1 {
				named.phase = ph.name
			}
			add(last, named, outcome, completed(last))
			applied = true
		}
	}
	switch {
	case t.metric == metricElapsed:
		add(last, t, t.compare(seconds*1e6), !missing && completed(last))
	case !applied && t.limitsOutages(w):
		add(last, t, load.Threshold{Met: true, Text: ": none was needed"}, !missing && completed(last))
	case !applied:
		add(last, t, neverMeasured, true)
	case missing && completed(last):
		add(last, t, load.Threshold{Met: true}, false)
	}
}

var neverMeasured = load.Threshold{Text: " was never measured"}

// completed reports whether a phase ran to its end.
func completed(r *load.Result) bool {
	return !r.Interrupted && r.Wrong == 0 && (r.ErrorsAllowed || r.Refused+r.Lost == 0)
}

// evaluate returns the outcome for one phase, with a text that continues the subject. ok is false if the phase has nothing to evaluate.
func (t threshold) evaluate(ph *phaseSpec, r *load.Result, failedKinds kindSet) (outcome load.Threshold, ok bool) {
	rows := slices.DeleteFunc(slices.Clone(r.Latency), func(l figure.Latency) bool { return l.Count == 0 || t.op != "" && l.Op != t.op })
	hopeless := slices.DeleteFunc(t.kinds(), func(k kind) bool {
		return !failedKinds.has(k) || slices.ContainsFunc(rows, func(l figure.Latency) bool { return l.Op == k.String() })
	})
	switch failed := r.Refused + r.Lost; {
	case t.metric == metricElapsed:
		return outcome, false
	case t.metric == metricErrors:
		total := failed + r.Answers
		return t.requireSamples(t.compare(float64(failed)/float64(max(1, total))), "", total), total > 0
	case t.metric == metricRate && t.op == "":
		return t.evaluateRate(ph, r, float64(r.Answers)), true
	case len(hopeless) > 0:
		return load.Threshold{Text: neverMeasured.Text + ": every " + hopeless[0].String() + " failed"}, true
	case len(rows) == 0: // success in another phase must not hide that every attempt failed in this one
		return neverMeasured, failed > 0 && slices.ContainsFunc(ph.activities, func(a *activitySpec) bool { return a.share(t.kinds()...) > 0 })
	case t.metric == metricRate:
		return t.evaluateRate(ph, r, float64(rows[0].Count)), true
	}
	return t.evaluateLatency(rows), true
}

// evaluateLatency compares the slowest kind of operation with the limit. Every kind needs enough samples, because any may be the slowest.
func (t threshold) evaluateLatency(rows []figure.Latency) (outcome load.Threshold) {
	worst := -1.0
	for _, l := range rows {
		us, note := l.MeanUS, ""
		switch {
		case !l.Supports(t.percent):
			us, note = l.MaxUS, fmt.Sprintf(" (the slowest of only %d)", l.Count)
		case t.percent > 0:
			h := figure.NewHistogram()
			if err := l.AddTo(h); err != nil {
				return load.Threshold{Text: ": " + err.Error()}
			}
			us = max(l.MinUS, float64(h.ValueAtQuantile(t.percent))/1e3)
		}
		if us > worst {
			worst, outcome = us, t.compare(us)
			outcome.Text += note
		}
	}
	if outcome.Met && worst >= float64(figure.LatencyMax.Microseconds()) {
		return load.Threshold{Text: fmt.Sprintf(" is above %v, the longest latency that can be measured", figure.LatencyMax)}
	}
	for _, l := range rows {
		outcome = t.requireSamples(outcome, l.Op, l.Count)
	}
	return outcome
}

// requireSamples fails an outcome that is met with too few samples.
func (t threshold) requireSamples(outcome load.Threshold, op string, count int64) load.Threshold {
	if outcome.Met && float64(count) < t.samplesNeeded(op) {
		return load.Threshold{Text: fmt.Sprintf(" was not checked, because it needs %s, but has %d: %s", t.samples(op), count, sampleAdvice)}
	}
	return outcome
}

// evaluateRate compares count replies with the limit. The time of a phase includes the wait for the last reply, so the plain quotient
// is below the rate of an open loop even if the server keeps up.
func (t threshold) evaluateRate(ph *phaseSpec, r *load.Result, count float64) load.Threshold {
	seconds := r.Seconds
	expected, allotted := ph.schedule(t.kinds())
	if ph.rate() == 0 || !keptUp(r, allotted) {
		return t.compare(count / seconds)
	}
	if !slices.ContainsFunc(ph.activities, func(a *activitySpec) bool { return a.rate() == 0 && a.share(t.kinds()...) > 0 }) {
		seconds = min(seconds, allotted)
	}
	outcome := t.compare(count / seconds)
	// An operation's share of a mix or of incomplete rounds deviates by chance, which is not the server's fault.
	if !outcome.Met && r.Unsent+r.Refused+r.Lost == 0 && count >= expected-3*math.Sqrt(expected) && t.allows(expected/allotted) {
		outcome.Met = true
		outcome.Text += fmt.Sprintf(" (every operation of a schedule that averages %s/s was answered)", figure.Value(expected/allotted))
	}
	return outcome
}

// keptUp reports whether a phase followed a schedule of the given seconds. It is stricter than RateErr, which tolerates a server that
// is a few percent too slow. Such a server ends late by twice the median wait, whereas a few slow replies leave the median unchanged.
// Those may extend the phase by 5% or 250 ms.
func keptUp(r *load.Result, seconds float64) bool {
	const chanceUS = 100_000
	return r.RateErr() == nil && !slices.ContainsFunc(r.Latency, func(l figure.Latency) bool {
		if l.Op == opExpire.String() || l.Op == opEvent.String() { // the phase may wait for sessions to expire
			return false
		}
		lateUS := min((r.Seconds-seconds)*1e6, l.MaxUS) - l.MinUS
		return min(lateUS, 2*(l.P50US-l.MinUS)) > chanceUS || lateUS > max(0.05*seconds, 0.25)*1e6
	})
}

func (t threshold) allows(v float64) bool {
	if t.metric == metricRate {
		return v >= t.limit*(1-rounding)
	}
	return v <= t.limit*(1+rounding)
}

func (t threshold) compare(v float64) load.Threshold {
	bound := "maximum"
	if t.metric == metricRate {
		bound = "minimum"
	}
	value, limit := t.format(v)
	return load.Threshold{Met: t.allows(v), Text: fmt.Sprintf(": measured %s, %s %s", value, bound, limit)}
}

// format returns v and the limit with their unit. If v misses the limit, they have enough digits to differ.
func (t threshold) format(v float64) (value, limit string) {
	factor, unit := 1e-3, " ms"
	short := func(x float64) string { return figure.Value(x*factor) + unit }
	switch t.metric {
	case metricRate:
		factor, unit = 1, "/s"
	case metricErrors:
		factor, unit = 100, "%"
	default:
		short = figure.US
	}
	gap := math.Abs(v - t.limit)
	if t.allows(v) || gap > t.limit/50 && short(v) != short(t.limit) {
		return short(v), short(t.limit)
	}
	decimals := max(0, int(math.Ceil(-math.Log10(gap*factor/2))))
	return strconv.FormatFloat(v*factor, 'f', decimals, 64) + unit, strconv.FormatFloat(t.limit*factor, 'f', decimals, 64) + unit
}

//go:build unix

package load

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/text"
)

// Result is what a run measured. Names in JSON carry their unit.
type Result struct {
	Scenario   string   `json:"scenario"`
	Title      string   `json:"title,omitempty"`
	Servers    []string `json:"servers"`
	Began      string   `json:"began"` // RFC 3339, UTC
	Sessions   int      `json:"sessions"`
	Window     int      `json:"window"`
	Threads    int      `json:"threads"`
	Keys       int      `json:"keys"`
	ValueBytes int      `json:"value_bytes"`
	// Rate is what was asked of an open loop; 0 for a closed one. Unsent are
	// the requests that were due in the measured time and never sent.
	Rate         float64 `json:"rate,omitempty"`
	Unsent       int64   `json:"unsent,omitempty"`
	Distribution string  `json:"distribution,omitempty"`

	// Definition describes the parts of the load that the other fields do not, such as "70% reads" or the digest of a workload. Runs
	// with different definitions are not comparable. It is empty if there are no such parts, and a saved file may lack it.
	Definition string `json:"definition,omitempty"`
	// Workload is the name of the workload of which this result is a phase. ValueBytes is then 0, because the sizes vary.
	Workload string `json:"workload,omitempty"`
	// ErrorsAllowed reports that refused and lost requests were counted without failing the run.
	ErrorsAllowed bool `json:"errors_allowed,omitempty"`
	// Thresholds are those of a workload that apply to this phase.
	Thresholds []Threshold `json:"thresholds,omitempty"`
	Outcome

	// Interrupted says that the run ended before its time.
	Interrupted bool `json:"interrupted,omitempty"`
	// Seconds is the measured time, which lasts until its last request has a reply. Answers counts the verified replies in that time.
	Seconds   float64          `json:"seconds"`
	Answers   int64            `json:"answers"`
	PerSecond float64          `json:"per_second"`
	Latency   []figure.Latency `json:"latency"` // one for each kind of request
	// SentPerSecond and ReceivedPerSecond count the bytes of the protocol, without the overhead of TCP and, except in a replay, of TLS.
	SentPerSecond     float64 `json:"sent_bytes_per_second,omitempty"`
	ReceivedPerSecond float64 `json:"received_bytes_per_second,omitempty"`
	// Series is the course of the measured time.
	Series []Interval `json:"series,omitempty"`
	// Opening tells of the sessions opened before the measured time.
	Opening figure.Latency `json:"opening"`

	// Errors count over the whole run, warm-up included.
	Refused  int64     `json:"refused"` // answers with an error code
	Lost     int64     `json:"lost"`    // requests or sessions without an answer
	Wrong    int64     `json:"wrong"`   // answers that broke the protocol or carried wrong data
	Messages []Message `json:"messages,omitempty"`

	// GeneratorCPUUS is the CPU that the generator's loops used per answer.
	GeneratorCPUUS float64 `json:"generator_cpu_us"`
	// Server is nil when no process of the server was given.
	Server *ServerUsage `json:"server,omitempty"`
	// ForeignCores is how many processors were busy with other programs on
	// average; negative when unknown. Without the process IDs of all servers it is a lower bound.
	ForeignCores float64 `json:"foreign_cores"`
	// Disturbed reports whether other processes or virtual machines competed with the run for the CPU.
	Disturbed bool `json:"disturbed,omitempty"`
	// Warnings explain why the result may not reflect the server's performance. In a disturbed run, the first describes the disturbance.
	Warnings []string `json:"warnings,omitempty"`
	// ServerVersion lists the distinct programs and versions of the servers, such as "Troupe 1.2.3". The command sets it if the servers
	// report them; [Run] leaves it empty.
	ServerVersion string `json:"server_version,omitempty"`

	// Bottlenecks holds the diagnoses of the servers that gave one. The command sets it; [Run] leaves it empty.
	Bottlenecks []Bottleneck `json:"bottlenecks,omitempty"`
	// Members has the usage of the Troupe servers that reported it, whether or not they had clients. The command sets it.
	Members []MemberUsage `json:"members,omitempty"`
	// Evidence is empty in a merged result.
	Evidence Evidence `json:"evidence,omitzero"`
	// OpenLoop is nil for a closed loop.
	OpenLoop *OpenLoop `json:"open_loop,omitempty"`
	// Origins has one entry, or one per run in a merged result. MergeNotes describes the merge.
	Origins    []Origin `json:"origins,omitempty"`
	MergeNotes []string `json:"merge_notes,omitempty"`

	from    time.Time // when the measured time began
	passive bool      // the load has no rate and sent no request
}

// Bottleneck is a Troupe server's own diagnosis of the last seconds of a run.
type Bottleneck struct {
	Server string `json:"server"`
	Cause  string `json:"cause"` // as in troupe status --actors, or "none"
	Reason string `json:"reason"`
}

// String returns one line that is safe to print.
func (b Bottleneck) String() string {
	return text.Printable(fmt.Sprintf("bottleneck on %s: %s. %s", b.Server, b.Cause, b.Reason))
}

// MemberUsage is what one server used during Seconds, which cover most of the measured time. It includes the work for other clients.
type MemberUsage struct {
	ID         int     `json:"id"` // 0 if it is standalone
	Seconds    float64 `json:"seconds"`
	CPUSeconds float64 `json:"cpu_seconds,omitempty"` // absent if its system does not report it
	Writes     int64   `json:"writes"`                // transactions that it applied
	Fsyncs     int64   `json:"fsyncs"`                // of the transaction log
	// WrittenBytes is what its process wrote to disks: whole pages, including snapshots. It is absent if the system reported none.
	WrittenBytes int64 `json:"written_bytes,omitempty"`
}

// String returns one line with the rates.
func (u MemberUsage) String() string {
	seconds := max(u.Seconds, 1e-9)
	var parts []string
	if u.CPUSeconds > 0 {
		parts = append(parts, fmt.Sprintf("%.2f cores", u.CPUSeconds/seconds))
	}
	parts = append(parts, figure.Count(float64(u.Fsyncs)/seconds)+" fsyncs/s")
	if u.WrittenBytes > 0 {
		parts = append(parts, text.FormatSize(int64(float64(u.WrittenBytes)/seconds))+"/s to disk")
	}
	if u.WrittenBytes > 0 && u.Writes > 0 {
		parts = append(parts, text.FormatSize(u.WrittenBytes/u.Writes)+" per write")
	}
	return text.Server(uint8(u.ID)) + ": " + strings.Join(parts, ", ")
}

// Message is an error text and how often it came.
type Message struct {
	Text  string `json:"text"`
	Count int64  `json:"count"`
}

// ServerUsage is what the server's processes used in the measured time.
type ServerUsage struct {
	CPUUS float64 `json:"cpu_us"` // per answer
	Cores float64 `json:"cores"`  // busy on average
	// RSSBefore is the resident memory before the sessions were opened,
	// RSSAfter at the end of the measured time, in bytes.
	RSSBefore int64 `json:"rss_before_bytes"`
	RSSAfter  int64 `json:"rss_after_bytes"`
}

// Err returns an error when the server did anything but answer every request
// correctly, as far as the run was meant to succeed.
func (r *Result) Err() error {
	var all []error
	if r.Wrong > 0 {
		all = append(all, fmt.Errorf("%s: %d %ws%s", r.Scenario, r.Wrong, wire.ErrWrongAnswer, r.cause("wrong")))
	}
	if r.Lost > 0 && !r.ErrorsAllowed {
		all = append(all, fmt.Errorf("%s: %d requests or sessions lost%s", r.Scenario, r.Lost, r.cause("lost")))
	}
	if r.Refused > 0 && !r.ErrorsAllowed {
		all = append(all, fmt.Errorf("%s: %s refused%s", r.Scenario, text.Plural(r.Refused, "request"), r.cause("refused")))
	}
	neverBegan := r.Sessions == 0 && len(r.Failures) > 0
	mayBeSilent := r.passive || r.Interrupted || r.Scenario == "idle" || r.Workload != "" || neverBegan
	if len(all) == 0 && r.Answers == 0 && (!mayBeSilent || r.Lost+r.Refused > 0) {
		return errors.New(r.Scenario + ": nothing was measured: no reply arrived in the measured time")
	}
	return errors.Join(all...)
}

// cause returns the most frequent causes of the given kind of error, after a colon, or "" if no message names one.
func (r *Result) cause(kind string) string {
	const shown = 3
	var causes []string
	for _, m := range r.Messages {
		if prefix, cause, ok := strings.Cut(m.Text, ": "); ok && strings.HasSuffix(prefix, kind) && !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
	}
	switch {
	case len(causes) == 0:
		return ""
	case len(causes) > shown:
		causes = append(causes[:shown], "and other causes")
	}
	return ": " + strings.Join(causes, "; ")
}

// Of returns the latencies of one kind of request, empty if there was none.
func (r *Result) Of(op wire.Op) figure.Latency {
	for _, l := range r.Latency {
		if l.Op == op.String() {
			return l
		}
	}
	return figure.Latency{}
}

// headline says what a scenario is about, if not the answers themselves: which
// kind of request is counted, which one's latency tells, and what it is.
type headline struct {
	counted, timed wire.Op
	name           string
}

var headlines = map[string]headline{
	"churn":   {wire.OpConnect, wire.OpConnect, "session opened and closed"},
	"storm":   {wire.OpEvent, wire.OpLastEvent, "event received and watch renewed"},
	"lock":    {wire.OpHandOver, wire.OpHandOver, "lock handover"},
	"queue":   {wire.OpTake, wire.OpTake, "item taken"},
	"barrier": {wire.OpBarrier, wire.OpBarrier, "barrier entered and left by all sessions"},
	"burst":   {wire.OpGet, wire.OpFirst, "value read in a burst"},
}

// MeasuredFrom is when the measured time began; zero for a result that was read from a file.
func (r *Result) MeasuredFrom() time.Time { return r.from }

// Main is the latency that a run is about: of the last event of a storm, of
// what a recipe does, or else of the first kind of request.
func (r *Result) Main() figure.Latency {
	if h, ok := headlines[r.Scenario]; ok {
		return r.Of(h.timed)
	}
	if len(r.Latency) > 0 {
		return r.Latency[0]
	}
	return figure.Latency{}
}

// Operations counts what a run is about, and names it: sessions that came and
// went, events that reached a watcher, what a recipe did, or else answers.
func (r *Result) Operations() (count int64, name string) {
	if h, ok := headlines[r.Scenario]; ok {
		return r.Of(h.counted).Count, h.name
	}
	return r.Answers, "answer"
}

// ServerCPUUS is the server's CPU for each of the operations; false if it is
// unknown or there were none.
func (r *Result) ServerCPUUS() (float64, bool) {
	count, _ := r.Operations()
	switch {
	case r.Server == nil:
		return 0, false
	case count == r.Answers:
		return r.Server.CPUUS, true
	case count == 0:
		return 0, false
	}
	return r.Server.CPUUS * float64(r.Answers) / float64(count), true
}

// result puts together what the loops and the snapshots tell.
func (r *run) result(interrupted bool) *Result {
	cfg := r.cfg
	res := &Result{
		Scenario: r.scenario.Name, Title: r.scenario.Title, Servers: cfg.Servers,
		Began: r.began.UTC().Format(time.RFC3339), Sessions: cfg.Sessions, Window: cfg.Window,
		Threads: len(r.loops), Keys: cfg.Keys.Count, ValueBytes: cfg.Keys.ValueBytes, Interrupted: interrupted,
		Rate: cfg.Rate, Distribution: cfg.Distribution.Name, Outcome: Outcome{Commit: buildCommit()},
		Definition: r.definition(), passive: cfg.Rate == 0,
	}
	opening := figure.NewHistogram()
	messages := make(map[string]int64)
	var loopCPU time.Duration
	for op := range wire.OpCount {
		merged := figure.NewHistogram()
		for _, l := range r.loops {
			if h := l.rec.total[op]; h != nil {
				merged.Merge(h)
			}
		}
		if merged.TotalCount() > 0 {
			res.Latency = append(res.Latency, figure.Summarise(op.String(), merged))
			if op.Answered() {
				res.Answers += merged.TotalCount()
			}
		}
	}
	var series [][]Interval
	for _, l := range r.loops {
		series = append(series, l.rec.series)
		opening.Merge(l.rec.opening)
		res.Refused += l.rec.refused
		res.Lost += l.rec.lost
		res.Wrong += l.rec.wrong
		res.passive = res.passive && l.sentByLoad == 0
		res.Unsent += l.unsent
		loopCPU += l.cpuSpent[1] - l.cpuSpent[0]
		for text, n := range l.rec.messages {
			messages[text] += n
		}
	}
	if res.Seconds = r.measuredTime().Seconds(); res.Seconds > 0 {
		res.PerSecond = float64(res.Answers) / res.Seconds
	}
	res.Series = mergeSeries(series)
	res.Opening = figure.Summarise(wire.OpConnect.String(), opening)
	for _, text := range slices.Sorted(maps.Keys(messages)) {
		res.Messages = append(res.Messages, Message{Text: text, Count: messages[text]})
	}
	slices.SortStableFunc(res.Messages, func(a, b Message) int { return cmp.Compare(b.Count, a.Count) })
	res.Origins = []Origin{r.origin()}
	r.addUsage(res, loopCPU)
	r.addConditions(res)
	r.addEvidence(res)
	r.warnOfPauses(res)
	return res
}

// definition returns the value for [Result.Definition].
func (r *run) definition() string {
	if d := r.cfg.Distribution; d.Name == "zipf" {
		return strings.TrimPrefix(fmt.Sprintf("%s, zipf exponent %v", r.scenario.Definition, d.Exponent), ", ")
	}
	return r.scenario.Definition
}

// addUsage fills in what generator, server and others used.
func (r *run) addUsage(res *Result, loopCPU time.Duration) {
	from, to := r.marks.from, r.marks.to
	elapsed := to.At.Sub(from.At)
	res.from = from.At
	answers := float64(max(1, res.Answers))
	res.GeneratorCPUUS = float64(loopCPU.Microseconds()) / answers
	own := to.Own - from.Own
	serverCPU := to.Server.CPU - from.Server.CPU
	if r.cfg.ServerInside {
		serverCPU = max(0, own-loopCPU)
		own = loopCPU
	}
	known := r.cfg.ServerInside || len(r.cfg.ServerPIDs) > 0
	for _, s := range []machine.Snapshot{r.marks.start, from, to} {
		if s.ServerErr != nil {
			known = false
			res.Messages = append(res.Messages, Message{Text: s.ServerErr.Error(), Count: 1})
		}
	}
	if known && elapsed > 0 {
		res.Server = &ServerUsage{
			CPUUS:     float64(serverCPU.Microseconds()) / answers,
			Cores:     serverCPU.Seconds() / elapsed.Seconds(),
			RSSBefore: r.marks.start.Server.RSSBytes,
			RSSAfter:  to.Server.RSSBytes,
		}
	}
	res.ForeignCores = -1
	if known && from.MachineOK && to.MachineOK && elapsed > 0 {
		foreign := to.Machine.Busy - from.Machine.Busy - own - serverCPU
		res.ForeignCores = math.Max(0, foreign.Seconds()/elapsed.Seconds())
	}
}

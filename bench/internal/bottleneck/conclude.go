//go:build unix

package bottleneck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/internal/summary"
	"github.com/troupekeeper/troupe/bench/load"
)

const (
	causeNone = "none"
	// A thread is saturated above the first share of the time, and a machine above the second.
	threadSaturated, machineSaturated = 0.85, 0.9
	// notableShare is the share of a run from which a pause or a diagnosis counts. A smaller one can explain a missed goal.
	notableShare = 0.2
	// slowUS is the delay from which a server reports the part that causes it.
	slowUS = 20_000
)

// rank orders the suspects. An effect ranks below its possible causes, and suspects of the same rank cannot be separated.
type rank int

const (
	rankLast rank = iota + 1
	rankLeader
	rankFollowers
	rankSaturated
	rankMachine // a full machine saturates threads and delays members
	rankSetting
	rankSilence
	rankDelay
	rankPaused // every delay seems longer
	rankErrors
)

// suspect is a possible limit. The subject completes "limited by", and the evidence and the next step are sentences.
type suspect struct {
	rank                           rank
	cause, subject, evidence, next string
}

// analysis holds the facts of one measurement, and the suspects that follow from them.
type analysis struct {
	*load.Result
	diagnoses
	missed   bool           // the run has failed, or missed a goal
	total    figure.Latency // of all requests
	suspects []suspect
}

func conclude(r *load.Result, d diagnoses, missed bool) *load.Conclusion {
	rows := summary.Rows(r.Latency, r.Answers)
	a := &analysis{Result: r, diagnoses: d, missed: missed || len(r.Failures) > 0, total: rows[len(rows)-1]}
	a.suspectServers()
	a.suspectNetwork()
	a.suspectGenerator()
	if r.Scenario == "echo" && a.highest() < rankSetting {
		a.suspects = []suspect{{
			rankMachine, "machine", "this machine", "The echo server runs inside the generator, and only returns each request.",
			"Compare the result with that of the scenario read on a server.",
		}}
	}
	// Lost requests are the cause, unless they follow from a long delay.
	delayed := a.highest() >= rankDelay || r.Evidence.SilentSeconds >= 1 || r.Evidence.GeneratorPausedSeconds >= 1
	if r.Wrong > 0 || (!r.ErrorsAllowed && (r.Refused > 0 || (r.Lost > 0 && !delayed))) {
		a.add(rankErrors, "errors", "failed requests", fmt.Sprintf("Errors: %d refused, %d lost, %d wrong.", r.Refused, r.Lost, r.Wrong),
			"Remove the cause that the error messages name, and repeat the run.")
	}
	lead, highest := "The run was limited by ", a.highest()
	a.suspects = slices.DeleteFunc(a.suspects, func(s suspect) bool { return s.rank < highest })
	onSchedule := r.Evidence.Paced && !a.missed
	if onSchedule && highest < rankSilence && !a.slow() {
		a.suspects = []suspect{a.schedule()}
	} else if onSchedule {
		lead = "The run kept its schedule, but requests were delayed by "
	}
	if len(a.suspects) == 0 {
		a.suspectByElimination()
	}
	c := &load.Conclusion{}
	var subjects, evidence, next []string
	for _, s := range a.suspects {
		c.Causes = append(c.Causes, s.cause)
		subjects = append(subjects, s.subject)
		evidence = append(evidence, s.evidence)
		next = append(next, s.next)
	}
	c.Text = lead + subjects[0] + "."
	if last := len(subjects) - 1; last > 0 {
		c.Text = lead + strings.Join(subjects[:last], ", by ") + " or by " + subjects[last] + "; the evidence cannot separate them."
	}
	c.Evidence = joinSentences(evidence)
	c.Next = joinSentences(next)
	return c
}

// add adds a suspect, unless another server has reported the same cause.
func (a *analysis) add(r rank, cause, subject, evidence, next string) {
	if !slices.ContainsFunc(a.suspects, func(s suspect) bool { return s.cause == cause && s.rank == r }) {
		a.suspects = append(a.suspects, suspect{r, cause, subject, evidence, next})
	}
}

func (a *analysis) highest() (r rank) {
	for _, s := range a.suspects {
		r = max(r, s.rank)
	}
	return r
}

// notable reports whether something that lasted for a share of the run can explain its result.
func (a *analysis) notable(share float64) bool {
	shortfall := 0.0
	if a.Rate > 0 {
		shortfall = max(0, 1-a.PerSecond/a.Rate)
	}
	return share >= notableShare || (a.missed && share > shortfall/2)
}

// notablePause is like notable for pauses, which must also be long enough to explain the slowest requests.
func (a *analysis) notablePause(seconds float64) bool {
	delayedSchedule := a.Evidence.Paced && !a.missed && a.total.P99US >= slowUS
	return (delayedSchedule || a.notable(seconds/a.Seconds)) && seconds*1e6 >= a.total.P99US/2
}

// slow reports whether the latencies are too high for healthy servers nearby.
func (a *analysis) slow() bool { return a.total.P50US >= slowUS || a.total.P99US >= 10*slowUS }

func (a *analysis) schedule() suspect {
	next := a.moreLoad()
	if a.Rate > 0 {
		next = "Find the highest rate with --find-rate p99=10ms, or with your own goal."
	}
	return suspect{cause: "schedule", subject: "its own schedule", evidence: "The servers kept up with the load.", next: next}
}

// suspectByElimination concludes a run in which nothing was found to be slow or saturated.
func (a *analysis) suspectByElimination() {
	facts := fmt.Sprintf("The generator was busy %s of the time, the median request took %s and the slowest %s, and ",
		percent(a.Evidence.GeneratorBusy), figure.US(a.total.P50US), figure.US(a.total.MaxUS))
	const waiting = "its clients, which wait for their replies"
	const healthy = "no server reports a slow or saturated part."
	switch {
	case !a.diagnosed():
		a.add(0, load.LimitServer, "the server", facts+"a server gave no diagnosis.", a.missing)
		a.add(0, "network", "the network", a.traffic(), "")
		if !a.Evidence.Paced && !a.slow() {
			a.add(0, load.LimitWindow, waiting, "", a.moreLoad())
		}
	case a.slow() || a.RateErr() != nil || a.mostlyOutside():
		a.add(0, "network", "the network", facts+healthy, "Repeat the run on a server's machine: a better result points to the network.")
		a.add(0, load.LimitServer, "a queue in the server", a.traffic(), "")
	case a.missed:
		a.add(0, "latency", "the latency of its requests, in which no part stands out", facts+healthy,
			"Relax the goal, or run `troupe trace --actors` during the load to see where requests spend their time.")
	default:
		a.add(0, load.LimitWindow, waiting, facts+healthy, a.moreLoad())
	}
}

// moreLoad returns the advice for a load that keeps too few requests outstanding.
func (a *analysis) moreLoad() string {
	if a.Workload != "" {
		return "Raise `window` or the number of clients in the workload."
	}
	switch a.Scenario {
	case "replay":
		return "For more load, raise --copies, or --speed if it is not max."
	case "idle", "churn", "queue":
		return "For more load, raise -c."
	case "lock", "barrier", "storm":
		return "Each round waits for a write, so run `troupe bench latency` to see where a write spends its time."
	}
	if a.Sessions*a.Window == 1 { // the scenario lone has neither flag
		return "For a higher rate, run the scenario " + a.Scenario + " with a higher -c or -w."
	}
	return "For a higher rate, raise -c or -w."
}

func (a *analysis) traffic() string {
	return "The generator " + summary.Traffic(a.SentPerSecond, a.ReceivedPerSecond) + "."
}

func joinSentences(list []string) string {
	return strings.Join(slices.DeleteFunc(list, func(s string) bool { return s == "" }), " ")
}

func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*min(share, 1)) }

// sentence turns a remedy into a sentence.
func sentence(remedy string) string { return strings.ToUpper(remedy[:1]) + remedy[1:] + "." }

func (a *analysis) openLoop() *load.OpenLoop {
	return cmp.Or(a.OpenLoop, &load.OpenLoop{Workload: a.Workload != ""})
}

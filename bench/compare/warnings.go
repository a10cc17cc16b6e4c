//go:build unix

package compare

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/bench/internal/machine"
	"github.com/troupekeeper/troupe/bench/load"
)

// noAnswer replaces the value of a measurement that received no answer.
const noAnswer = "no answer"

// Attempt identifies one measurement of one subject.
type Attempt struct {
	Measure string `json:"measure"`
	Subject string `json:"subject"`
	Round   int    `json:"round"`
}

func (s Sample) attempt() Attempt {
	return Attempt{Measure: s.Measure, Subject: s.Subject, Round: s.Round}
}

// answered reports whether the sample holds a result. A rate or a time of zero means that no answer arrived; saved files may
// contain such samples. Only the cost of idle sessions can really be zero or negative.
func (s Sample) answered() bool {
	return s.Value > 0 || s.Measure == measureIdleMemory || s.Measure == measureIdleCPU
}

// generatorLimited reports whether the generator limited the sample's run, or any phase of its workload.
func (s Sample) generatorLimited() bool {
	saturated := func(warning string) bool { return strings.HasPrefix(warning, machine.Saturated) }
	return slices.ContainsFunc(append([]*load.Result{s.Result}, s.Phases...), func(r *load.Result) bool {
		return r != nil && (slices.ContainsFunc(r.Warnings, saturated) || (r.OpenLoop != nil && r.OpenLoop.LimitedBy == load.LimitGenerator))
	})
}

// attempts returns the measurements whose samples match.
func (c *Comparison) attempts(match func(Sample) bool) (all []Attempt) {
	for _, s := range c.Samples {
		if match(s) {
			all = append(all, s.attempt())
		}
	}
	return all
}

// unanswered returns all measurements that received no answer.
func (c *Comparison) unanswered() []Attempt {
	return slices.Concat(c.Unanswered, c.attempts(func(s Sample) bool { return !s.answered() }))
}

// subjectsIn returns the indexes of the subjects that have one of the attempts for the measure.
func (c *Comparison) subjectsIn(attempts []Attempt, measure string) map[int]bool {
	subjects := make(map[int]bool)
	for _, a := range attempts {
		if i := slices.Index(c.Subjects, a.Subject); i >= 0 && a.Measure == measure {
			subjects[i] = true
		}
	}
	return subjects
}

// Warnings returns lines that name the rows whose measurements received no answer, were disturbed or were limited by the generator.
func (c *Comparison) Warnings() []string {
	var disturbed []Attempt
	highest := 0.0
	for _, s := range c.Samples {
		if cores, ok := sampleForeign(s); ok && cores > machine.MaxCores {
			disturbed, highest = append(disturbed, s.attempt()), max(highest, cores)
		}
	}
	return slices.Concat(
		listAttempts("warning: the load generator limited the results marked with *, so these servers may be faster than measured "+
			"and the ratios may be wrong:", c.attempts(Sample.generatorLimited)),
		listAttempts("warning: these measurements received no answer in time and are not part of any median or ratio; "+
			"repeat the run with a longer --measure:", c.unanswered()),
		listAttempts(fmt.Sprintf("warning: these measurements were disturbed, because other programs used more than %.1f CPU cores "+
			"(up to %.2f); repeat the run on a quiet machine:", machine.MaxCores, highest), disturbed))
}

// listAttempts returns the heading and one line per measure, such as "  get w32 c8: Troupe in round 1, 3". It returns nil for no attempts.
func listAttempts(heading string, attempts []Attempt) []string {
	if len(attempts) == 0 {
		return nil
	}
	var measures []string
	subjects, rounds := make(map[string][]string), make(map[Attempt][]string)
	for _, a := range attempts {
		key := Attempt{Measure: a.Measure, Subject: a.Subject}
		if subjects[a.Measure] == nil {
			measures = append(measures, a.Measure)
		}
		if rounds[key] == nil {
			subjects[a.Measure] = append(subjects[a.Measure], a.Subject)
		}
		rounds[key] = append(rounds[key], strconv.Itoa(a.Round))
	}
	lines := []string{heading}
	for _, measure := range measures {
		var parts []string
		for _, subject := range subjects[measure] {
			parts = append(parts, subject+" in round "+strings.Join(rounds[Attempt{Measure: measure, Subject: subject}], ", "))
		}
		lines = append(lines, "  "+measure+": "+strings.Join(parts, "; "))
	}
	return lines
}

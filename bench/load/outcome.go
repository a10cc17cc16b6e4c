//go:build unix

package load

import (
	"errors"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/troupekeeper/troupe/bench/internal/machine"
)

// Values of [Outcome.Verdict].
const (
	VerdictPassed      = "passed"
	VerdictFailed      = "failed"
	VerdictInterrupted = "interrupted" // ended early, without a failure until then
)

// Outcome is the part that all saved reports have in common. It is empty if a saved file lacks it.
type Outcome struct {
	Verdict string `json:"verdict,omitempty"`
	// Failures lists every reason why the run failed.
	Failures []string `json:"failures,omitempty"`
	// Commit is the commit from which the generator was built, with the suffix "-dirty" if there were local changes. It is the module
	// version if the build recorded no commit, and empty if it recorded neither.
	Commit string `json:"commit,omitempty"`
	// Conclusion states what limited the run. The command sets it if anything was measured; [Run] leaves it nil.
	Conclusion *Conclusion `json:"conclusion,omitempty"`
}

// Conclude adds each line of err, which may be nil, to the failures and updates the verdict. It may be called repeatedly.
func (o *Outcome) Conclude(err error, interrupted bool) {
	if err != nil {
		for line := range strings.SplitSeq(err.Error(), "\n") {
			if !slices.Contains(o.Failures, line) {
				o.Failures = append(o.Failures, line)
			}
		}
	}
	switch {
	case len(o.Failures) > 0:
		o.Verdict = VerdictFailed
	case interrupted:
		o.Verdict = VerdictInterrupted
	default:
		o.Verdict = VerdictPassed
	}
}

// NewOutcome returns the outcome of a run of this program that ended with err, which may be nil.
func NewOutcome(err error, interrupted bool) Outcome {
	o := Outcome{Commit: buildCommit()}
	o.Conclude(err, interrupted)
	return o
}

// Threshold is the outcome of one threshold of a workload.
type Threshold struct {
	Met bool `json:"met"`
	// Text names the threshold, its place in the file and the measured value.
	Text string `json:"text"`
}

// Judge updates the verdict from [Result.Err], [Result.RateErr] and the thresholds. It returns all failures as one error, or nil.
func (r *Result) Judge() error {
	failures := []error{r.Err(), r.RateErr()}
	for _, t := range r.Thresholds {
		if !t.Met {
			failures = append(failures, errors.New("threshold not met: "+t.Text))
		}
	}
	earlier := r.Failures
	r.Failures = nil
	r.Conclude(errors.Join(failures...), r.Interrupted)
	for _, text := range earlier {
		if !slices.Contains(r.Failures, text) {
			failures = append(failures, errors.New(text))
		}
	}
	err := errors.Join(failures...)
	r.Conclude(err, r.Interrupted)
	return err
}

var buildCommit = sync.OnceValue(func() string {
	info, _ := debug.ReadBuildInfo()
	return machine.CommitOf(info)
})

package guarantees

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// Deployment is an ensemble as an operator and a client can use it. Its faults must not change during CheckStatus.
type Deployment interface {
	// Now returns a monotonic time.
	Now() time.Duration
	// Probe waits for d, and returns the servers that have acknowledged a write in a new session since the last call.
	// An attempt that is in progress continues after the call, and a failed one is repeated.
	Probe(d time.Duration) []int
	// Ask queries every server.
	Ask() []Answer
	// Stop stops servers permanently, in order or as a crash does. Probe afterwards returns only attempts that have started later.
	Stop(servers []int, crash bool)
}

// StatusOptions configures CheckStatus.
type StatusOptions struct {
	// Detection is how long an answer may contradict the probes, and how long the faults must have lasted before a stop relies on an
	// answer. It must cover the syncLimit after which a fault is noticed, and the election that follows.
	Detection time.Duration
	Interval  time.Duration // between two rounds of questions; a probe of a healthy server should take less
	Recovery  time.Duration // how long writes may be unavailable after a stop
	Held      time.Duration // how long the faults have already lasted while clients were writing
	Healthy   bool          // all members are running and there is no fault

	StopLeader bool               // prefers a stop that includes the leader to one that does not
	Rand       *rand.Rand         // selects among the stops; nil: no server is stopped
	Count      func(event string) // is called with the answers that were judged, and with the stop
}

// CheckStatus checks L4: the health status, the readiness probe and the approval of a stop are true. It alternates between probe writes
// and questions at every server, and returns an error if an answer contradicts the probes before and after it in every round for longer
// than o.Detection. Once the faults have lasted that long, it performs one of the stops that the answers declare harmless, and requires a
// write to commit again. The ensemble must use majority quorums.
func CheckStatus(d Deployment, o StatusOptions) error {
	last, err := observe(d, o)
	if err != nil {
		return err
	}
	for _, a := range last.answers {
		a.count(o.Count)
	}
	if o.Rand == nil {
		return nil
	}
	s, ok := last.chooseStop(o)
	if !ok {
		return nil
	}
	o.Count(s.event())
	d.Stop(s.servers, s.crash)
	for began := d.Now(); len(d.Probe(o.Interval)) == 0; {
		if d.Now()-began > o.Recovery {
			return fmt.Errorf("%v, but no write has committed for %v since the servers %v were stopped", s, o.Recovery, s.servers)
		}
	}
	return nil
}

// round is one set of answers, with the servers that acknowledged a probe write just before and just after it.
type round struct {
	before, after []int
	answers       []Answer
	healthy       bool
}

// minRounds keeps slow questions from using up the time before a contradiction can be seen twice.
const minRounds = 4

// observe repeats rounds until the faults have lasted for o.Detection and no answer is in doubt, and returns the last round. A member that
// keeps joining and dropping out causes new doubts indefinitely, so the rounds also end after three times o.Detection.
func observe(d Deployment, o StatusOptions) (round, error) {
	r := round{after: d.Probe(o.Interval), healthy: o.Healthy}
	began, since := d.Now(), map[string]time.Duration{}
	for rounds := 1; ; rounds++ {
		asked := d.Now()
		r.before, r.answers = r.after, d.Ask()
		answered := d.Now()
		r.after = d.Probe(o.Interval)
		doubts := r.contradictions()
		maps.DeleteFunc(since, func(doubt string, _ time.Duration) bool { return doubts[doubt] == nil })
		for _, doubt := range slices.Sorted(maps.Keys(doubts)) {
			if first, known := since[doubt]; !known {
				since[doubt] = answered
			} else if asked-first > o.Detection {
				return r, fmt.Errorf("for %v, %s: %q", (asked - first).Round(time.Millisecond), doubt, doubts[doubt].Text)
			}
		}
		switch elapsed := asked - began; {
		case len(doubts) == 0 && (o.Healthy || o.Held+elapsed >= o.Detection):
			return r, nil
		case elapsed > 3*o.Detection && o.Healthy:
			return r, fmt.Errorf("the answers of a healthy ensemble do not settle: %q", slices.Sorted(maps.Keys(doubts)))
		case elapsed > 3*o.Detection && rounds >= minRounds:
			return r, nil
		}
	}
}

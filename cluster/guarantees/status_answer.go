package guarantees

import (
	"fmt"
	"slices"
)

// The values of Answer.Verdict. The first three are those of the health status.
const (
	verdictOK       = "ok"
	verdictDegraded = "degraded"
	verdictDown     = "down"
	verdictUnknown  = "unknown"
)

// Answer is what one server tells an operator.
type Answer struct {
	Server int
	// Verdict is ok, degraded or down. It is unknown if the server states that it cannot tell, and empty if it does not respond.
	Verdict string
	Printed string // the verdict that the status command prints for this server, in the same form; empty if it was not run
	Text    string // is quoted if the answer is false

	Writable  bool  // it reports that clients can write
	Survives  bool  // it reports that one more failure would not stop writes
	Leader    int   // 0 if it reports none
	Voters    []int // as it lists them
	HeardAll  bool  // it reports that every voter has responded to it
	Ready     bool  // the result of /readyz
	Approvals []int // the servers for which /safe-to-stop succeeds
}

// contradictions returns the answers that disagree with the probes, by a description that stays the same while they do.
func (r *round) contradictions() map[string]*Answer {
	found := map[string]*Answer{}
	commits, stuck := len(r.before) > 0 && len(r.after) > 0, len(r.before)+len(r.after) == 0
	for i := range r.answers {
		a := &r.answers[i]
		rule := func(broken bool, text string) {
			if broken {
				found[fmt.Sprintf("server %d %s", a.Server, text)] = a
			}
		}
		before, after := slices.Contains(r.before, a.Server), slices.Contains(r.after, a.Server)
		serves, refuses := before && after, !before && !after

		rule(commits && (a.says(verdictDown) || a.says(verdictOK, verdictDegraded) && a.knows() && !a.Writable),
			"reports that writes are unavailable, but writes commit")
		rule(stuck && (a.says(verdictOK, verdictDegraded) || a.Writable), "reports that writes are available, but no write commits")
		rule(serves && !a.knows(), "has no health status, but acknowledges writes")
		rule(a.Verdict == verdictUnknown && a.HeardAll, "cannot tell the health status, but hears every voter")
		rule(a.Verdict == verdictOK && len(a.Voters) > 2 && !a.Survives, "reports ok, but also that one more failure would stop writes")
		rule(a.Ready && refuses, "is ready, but acknowledges no write in a new session")
		rule(!a.Ready && serves, "is not ready, but acknowledges writes in new sessions")
		if r.healthy {
			refused := slices.ContainsFunc(a.Voters, func(id int) bool { return !slices.Contains(a.Approvals, id) })
			rule(a.Verdict != verdictOK || a.Printed != "" && a.Printed != verdictOK, "does not report ok, but the ensemble is healthy")
			rule(len(a.Voters) > 2 && refused, "refuses a stop, but the ensemble is healthy")
		}
	}
	return found
}

// says reports whether the server or the status command gives one of the verdicts.
func (a *Answer) says(verdicts ...string) bool {
	return slices.Contains(verdicts, a.Verdict) || slices.Contains(verdicts, a.Printed)
}

func (a *Answer) knows() bool { return a.Verdict != "" && a.Verdict != verdictUnknown }

// tolerance returns how many voters may fail according to the answer.
func (a *Answer) tolerance() int {
	switch {
	case a.Verdict == verdictOK:
		return max(len(a.Voters)-1, 0) / 2
	case a.Survives:
		return 1
	}
	return 0
}

func (a *Answer) count(count func(string)) {
	if a.Verdict == "" {
		count("no response")
		return
	}
	count("verdict " + a.Verdict)
	if a.Ready {
		count("ready")
	} else {
		count("not ready")
	}
	for _, id := range a.Voters {
		if slices.Contains(a.Approvals, id) {
			count("stop approved")
		} else {
			count("stop refused")
		}
	}
}

// stop is a set of servers that writes do not depend on, according to an answer.
type stop struct {
	servers []int
	crash   bool // it tests the reported fault tolerance, and not an approval
	by      *Answer
}

func (s stop) String() string {
	if s.crash {
		return fmt.Sprintf("server %d reported that writes survive the failure of %d voters (%q)", s.by.Server, len(s.servers), s.by.Text)
	}
	return fmt.Sprintf("server %d approved the stop of server %d", s.by.Server, s.servers[0])
}

func (s stop) ofLeader() bool { return slices.Contains(s.servers, s.by.Leader) }

func (s stop) event() string {
	event := "approved stop performed"
	if s.crash {
		event = fmt.Sprintf("fault tolerance of %d tested", len(s.servers))
	}
	if s.ofLeader() {
		event += ", with the leader"
	}
	return event
}

// chooseStop selects one of the stops that the answers declare harmless. It returns false if there is none.
func (r *round) chooseStop(o StatusOptions) (stop, bool) {
	var stops []stop
	for i := range r.answers {
		a := &r.answers[i]
		for _, id := range a.Approvals {
			stops = append(stops, stop{servers: []int{id}, by: a})
		}
		if n := a.tolerance(); n > 0 {
			voters := slices.Clone(a.Voters)
			o.Rand.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
			for first := range voters {
				stops = append(stops, stop{servers: slices.Concat(voters[first:], voters[:first])[:n], crash: true, by: a})
			}
		}
	}
	// The stop of a server that is already useless proves the least.
	stops = prefer(stops, func(s stop) bool {
		return !slices.ContainsFunc(s.servers, func(id int) bool { return id != s.by.Leader && !slices.Contains(r.after, id) })
	})
	stops = prefer(stops, func(s stop) bool { return s.ofLeader() == o.StopLeader })
	if len(stops) == 0 {
		return stop{}, false
	}
	return stops[o.Rand.IntN(len(stops))], true
}

// prefer returns the stops that satisfy good, or all of them if none does.
func prefer(stops []stop, good func(stop) bool) []stop {
	if !slices.ContainsFunc(stops, good) {
		return stops
	}
	return slices.DeleteFunc(stops, func(s stop) bool { return !good(s) })
}

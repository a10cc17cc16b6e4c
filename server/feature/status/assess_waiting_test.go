package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

const five = three + "server.4=zk4:2888:3888:participant;2181\nserver.5=zk5:2888:3888:participant;2181\n"

// silent makes members time out for the queried server only.
func (w *world) silent(ids ...messages.ServerID) {
	for _, id := range ids {
		w.answers[id] = &Answer{ID: id, Problem: "no response within 2 s"}
	}
}

// allLook puts all members into leader election.
func (w *world) allLook() {
	for id := range w.answers {
		w.looks(id, 30)
	}
}

// stalls makes a member's disk hang.
func (w *world) stalls(id messages.ServerID) {
	w.facts(id).DiskStalled, w.facts(id).DiskWaitSeconds = true, 25
}

// TestHeadlines checks the verdict and the first finding of states in which an ensemble is weaker or stronger than it appears. Server 2 is
// queried, and server 1 leads.
func TestHeadlines(t *testing.T) {
	fails := func(cause string) func(*world) {
		return func(w *world) {
			w.allLook()
			w.facts(3).Outage = &Outage{Failures: 4, Leader: 1, Cause: cause, Reason: "why"}
		}
	}
	for name, c := range map[string]struct {
		members  string
		change   func(w *world)
		verdict  Severity // "" stands for down and uncertain
		headline string
	}{
		"cut off from the leader": {three, func(w *world) { w.silent(1); w.looks(2, 30) }, Degraded, "still followed by server 3"},
		"cut off from all":        {three, func(w *world) { w.silent(1, 3); w.looks(2, 30) }, "", "cannot tell whether the others have one"},
		"the others are stopped": {three, func(w *world) {
			w.survivor(30)
			w.answers[1].Stopped, w.answers[3].Stopped = true, true
		}, Down, "writes are unavailable"},
		"the leader vouches for a follower": {three, func(w *world) { w.silent(3); w.looks(2, 30) }, Degraded, "server 3 follows the leader"},
		"the leader misses its heartbeats": {three, func(w *world) { w.silent(3); w.learner(3).Silent = true; w.looks(2, 30) },
			Down, "still acts as the leader"},
		"a deposed leader responds": {five, func(w *world) {
			w.silent(3, 4, 5)
			w.facts(1).Learners, w.facts(2).Leader, w.facts(2).Epoch = nil, 5, 8
		}, Degraded, "server 2 still follows the leader, server 5, but gets no status"},
		"followers of a server that looks": {three, func(w *world) { w.looks(1, 1) }, Down, "no leader"},
		"a follower's disk hangs":          {three, func(w *world) { w.stalls(3) }, Degraded, "server 3 has a stalled disk"},
		"the leader's disk hangs":          {three, func(w *world) { w.stalls(1) }, Degraded, "server 1 has a stalled disk"},
		"one of five disks hangs":          {five, func(w *world) { w.stalls(4) }, Degraded, "the disk of server 4 (zk4:2181) has stalled"},
		"two disks hang":                   {three, func(w *world) { w.stalls(1); w.stalls(3) }, Down, "servers 1, 3 each have a stalled disk"},
		"a snapshot hangs":                 {three, func(w *world) { w.facts(3).SnapshotsStalled = true }, Degraded, "stalled disk"},
		"commits stall":                    {three, func(w *world) { w.facts(1).CommitWaitSeconds = 15 }, Degraded, "waiting for 15 s"},
		"a follower serves no clients":     {three, func(w *world) { w.facts(3).Serving = false }, Degraded, "one more failure"},
		"the followers have no link":       {three, func(w *world) { w.facts(3).Unlinked = []int{2} }, Degraded, "no new leader could"},
		"no election links": {three, func(w *world) { w.allLook(); w.facts(1).Unlinked, w.facts(3).Unlinked = []int{2, 3}, []int{2} },
			Down, "servers 1 and 2 cannot reach each other's election port, nor can 1 and 3"},
		"DNS is down": {three, func(w *world) {
			w.silent(1, 3)
			w.looks(2, 30).Unresolved = []UnresolvedName{{Server: 1, Host: "zk1"}, {Server: 3, Host: "zk3"}}
		}, "", "DNS does not resolve zk1, zk3"},
		"DNS keeps running members apart": {three, func(w *world) {
			w.allLook()
			w.facts(1).Unlinked, w.facts(3).Unlinked = []int{2, 3}, []int{2}
			w.facts(3).Unresolved = []UnresolvedName{{Server: 1, Host: "zk1"}, {Server: 2, Host: "zk2", Cached: true}}
		}, Down, "no leader for 30 s: servers 1 and 2 cannot reach each other's election port, nor can 1 and 3, nor can 2 and 3; " +
			"DNS does not resolve zk1"},
		"a follower lags": {three, func(w *world) { w.facts(3).Serving, w.facts(3).Lagging = false, true },
			Degraded, "server 3 is more than syncLimit behind"},
		"one of five lags": {five, func(w *world) { w.facts(3).Serving, w.facts(3).Lagging = false, true },
			Degraded, "its data is more than syncLimit old"},
		"it sees one member of another ensemble": {five, func(w *world) {
			w.silent(3, 4)
			w.answers[5] = &Answer{ID: 5, Stopped: true}
			w.looks(2, 30).EnsembleID, w.facts(1).EnsembleID = "a", "b"
		}, "", "server 1 has the data of a different ensemble"},
		"two members abstain": {three, func(w *world) { w.allLook(); w.facts(1).Abstains, w.facts(3).Abstains = true, true },
			Down, "all voters respond, but too few can vote: servers 1, 3 each have missing or incomplete data"},
		"different ensembles": {three, func(w *world) {
			w.allLook()
			w.facts(1).EnsembleID, w.facts(2).EnsembleID, w.facts(3).EnsembleID = "a", "b", "c"
		}, Down, "the ensemble ids differ"},
		"standalone data": {three, func(w *world) { w.allLook(); w.gone(1); w.facts(3).Excluded = &Exclusion{Kind: "standalone_data"} },
			Down, "server 3 has standalone data"},
		"all are damaged": {three, func(w *world) {
			for id := range w.answers {
				w.looks(id, 1).Excluded = &Exclusion{Kind: "damaged"}
			}
		}, Down, "servers 1, 2, 3 each have damaged files"},
		"different lists": {three, func(w *world) { w.allLook(); w.facts(3).Membership = five + "version=0" }, Down, "membership lists differ"},
		"a copy": {three, func(w *world) { w.allLook(); w.facts(1).Refusals = []Refusal{{Server: 3}} },
			Down, "may be a copy"},
		"a blocked quorum port": {three, fails(causeQuorumPort), Down, "server 3 cannot connect to its quorum port"},
		"another history":       {three, fails(causeOtherHistory), Down, "different data under the same zxids"},
		"failing to sync":       {three, fails(""), Down, "synchronization with its followers keeps failing"},
		"a long synchronization": {three, func(w *world) {
			for id := range w.answers {
				w.facts(id).Phase, w.facts(id).Serving, w.facts(id).StateSeconds = "synchronization", false, 300
			}
		}, Down, "has been synchronizing its followers for 5 min"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, c.members)
			c.change(w)
			r := w.assess(t)
			verdict := r.Verdict
			if r.Uncertain && verdict == Down {
				verdict = ""
			}
			if verdict != c.verdict || r.Writable != (r.Verdict != Down) || !strings.Contains(r.Findings[0].Text, c.headline) {
				t.Errorf("%q, writable %v:\n%swant %q with %q", verdict, r.Writable, texts(r), c.verdict, c.headline)
			}
			if o := r.Overview(); o.Uncertain != r.Uncertain || strings.Contains(o.Summary, "has the finding") {
				t.Errorf("a caller without a role sees %+v", o)
			}
			everyMemberResponds := true
			for _, m := range r.Members {
				everyMemberResponds = everyMemberResponds && m.Answered
			}
			if everyMemberResponds && strings.Contains(texts(r), "check the network") {
				t.Errorf("every member responds:\n%s", texts(r))
			}
		})
	}
}

// TestViewsOfIsolatedMembers combines the reports of members that each reach no other member.
func TestViewsOfIsolatedMembers(t *testing.T) {
	isolated := func(id messages.ServerID) *Report {
		w := newWorld(t, three)
		m, _ := messages.ParseMembership(w.members)
		answers := []Answer{{ID: 1}, {ID: 2}, {ID: 3}}
		answers[id-1].Facts = w.looks(id, 30)
		return Assess(Question{Asked: id, Now: noon, Members: m}, answers)
	}
	r, healthy := isolated(2), newWorld(t, three).assess(t)
	if !r.Uncertain || r.BetterInformed(healthy) || !healthy.BetterInformed(r) {
		t.Errorf("the report of an isolated member is preferred, or certain: %s", r.Summary)
	}
	r.Reconcile([]View{{Report: r}, {Report: isolated(3)}})
	if r.Verdict != Down || r.Uncertain || !strings.Contains(r.Summary, "cannot reach the election port of server 3") {
		t.Errorf("%s, uncertain %v: %s", r.Verdict, r.Uncertain, r.Summary)
	}
}

func TestMemberThatOnlyTheCommandReaches(t *testing.T) {
	for _, reached := range []messages.ServerID{2, 3} {
		w := newWorld(t, three)
		w.gone(3)
		r := w.assess(t)
		r.Reconcile([]View{{Report: r}, {Report: &Report{Asked: reached}}})
		i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Code == MemberAway })
		if text := r.Findings[i].Text; strings.Contains(text, "check the network between it and the other members") != (reached == 3) {
			t.Errorf("the command has reached server %d: %s", reached, text)
		}
	}
}

// TestRollCall checks that a recovery is suggested only if voters with new data directories will not elect a leader by themselves.
func TestRollCall(t *testing.T) {
	for name, c := range map[string]struct {
		change func(w *world)
		next   string
	}{
		"the last voter has just started": {func(w *world) { w.facts(3).StateSeconds = 1 }, watchCommand},
		"a leader synchronizes":           {func(w *world) { w.facts(2).State, w.facts(2).Phase = Leader, "synchronization" }, watchCommand},
		"a voter rules it out": {func(w *world) {
			w.facts(3).StateSeconds, w.facts(3).Excluded.Command = 1, recoverCommand
		}, recoverCommand},
		"it does not happen": {func(*world) {}, recoverCommand},
	} {
		w := newWorld(t, three)
		w.allLook()
		w.facts(1).Excluded, w.facts(3).Excluded = &Exclusion{Kind: "new_directory"}, &Exclusion{Kind: "new_directory"}
		c.change(w)
		if r := w.assess(t); r.Verdict != Down || r.Findings[0].Next != c.next {
			t.Errorf("%s: %s, next %q:\n%s", name, r.Verdict, r.Findings[0].Next, texts(r))
		}
	}
}

func TestReportOfALaterReleaseIsPreferred(t *testing.T) {
	w := newWorld(t, three)
	later, earlier := w.assess(t), w.assess(t)
	earlier.Revision = 0
	if !later.BetterInformed(earlier) || earlier.BetterInformed(later) || later.Overview().Revision != later.Revision {
		t.Error("the revision does not decide between equally informed reports")
	}
	w.silent(3)
	if w.assess(t).BetterInformed(earlier) {
		t.Error("the revision outweighs a member's response")
	}
}

func TestRecoveryFromAnObserver(t *testing.T) {
	for _, intact := range []bool{true, false} {
		w := newWorld(t, three+"server.4=zk4:2888:3888:observer;2181\n")
		w.allLook()
		w.facts(4).Abstains = !intact
		m, _ := messages.ParseMembership(w.members)
		answers := []Answer{{ID: 1, Unjoined: true}, {ID: 2, Unjoined: true}, {ID: 3, Unjoined: true}, *w.answers[4]}
		if r := Assess(Question{Asked: 4, Now: noon, Members: m}, answers); (r.Findings[0].Next == recoverCommand) != intact {
			t.Errorf("intact %v, next %q:\n%s", intact, r.Findings[0].Next, texts(r))
		}
	}
}

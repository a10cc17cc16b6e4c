//go:build unix

package bottleneck

import (
	"fmt"
	"math"
	"slices"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
	"github.com/troupekeeper/troupe/messages/text"
)

const (
	// minDistanceUS is the round trip below which a network is no slower than a server.
	minDistanceUS = 200
	// minTransitUS is the latency below which copying a large reply explains the time outside a server.
	minTransitUS = 2000
	// limitBurst is the factor by which a run can exceed the rate of a client limit that applies to it.
	limitBurst = 3

	elsewhere = "Run the generator on a machine of its own."
)

// serverCauses translates the diagnoses of a server.
var serverCauses = map[string]suspect{
	"paused": {rank: rankPaused, subject: "pauses of a server", next: "Raise that server's CPU quota, or move other work off its machine."},
	"disk":   {rank: rankDelay, subject: "a server's disk", next: "Check that disk with `iostat -x 1`, or use a faster one."},
	"stage":  {rank: rankDelay, subject: "a slow stage", next: "Speed up that stage; `troupe trace --actors` shows its time per request."},
	"stuck":  {rank: rankDelay, subject: "a stuck actor", next: "Read that server's log, and run `troupe status --actors`."},
	"limit":  {rank: rankDelay, subject: "a client limit", next: "Run `troupe limit list`, and check whether a limit should cover this load."},
	"cpu":    {rank: rankSaturated, subject: "a server's CPU", next: "For a higher rate, give the servers faster CPUs."},
	"followers": {
		rank: rankFollowers, subject: "slow followers", next: "Check their disks and links; `troupe trace --actors` shows which is slow.",
	},
	"distance": {
		rank: rankFollowers, subject: "the round trip between the members",
		next: "Run `ping` between the members while they are idle. If it is much faster, a link or a member is overloaded. " +
			"Otherwise move the members closer, or keep more requests outstanding.",
	},
	"leader": {rank: rankLeader, subject: "the wait for the leader", next: "Run `troupe trace --actors` to time each member and link."},
}

// diagnosed reports whether every server has given a diagnosis.
func (a *analysis) diagnosed() bool {
	return len(a.servers) > 0 && !slices.ContainsFunc(a.servers, func(s server) bool { return !s.responded() })
}

// suspectServers adds each server's most frequent diagnosis that can apply to this load.
func (a *analysis) suspectServers() {
	for _, s := range a.servers {
		var found diagnosis
		counts := map[string]int{}
		for _, d := range s.polls {
			if d.Paused {
				d.Cause = "paused"
			}
			// Only the leader measures round trips. A forwarded write needs up to two, so one may be a little less than half of its delay.
			if trip := a.roundTripsUS[d.member]; d.Cause == "leader" && d.DelayUS > 0 && trip >= 0.4*d.DelayUS {
				d.Cause = "distance"
				d.Reason += " Its round trip to the leader takes " + figure.US(trip) + ", because of distance or overload."
			}
			if a.applies(d, s.limits) {
				counts[d.Cause]++
				if counts[d.Cause] >= counts[found.Cause] {
					found = d
				}
			}
		}
		if c, ok := serverCauses[found.Cause]; ok && a.notable(float64(counts[found.Cause])/float64(len(s.polls))) {
			if found.Cause == "limit" && !a.nearLimit(s.limits) {
				c.rank = rankSilence // it applies to a part of the load, or to other clients
			}
			a.add(c.rank, found.Cause, c.subject, found.Server+" reports: "+found.Reason, c.next)
		}
		// A blocked connection waits only once, which is too little for the server's diagnosis. The block may be for other clients.
		if a.Lost > 0 && a.Evidence.SilentSeconds > 0 && slices.ContainsFunc(s.limits, func(l limit) bool { return l.Block && l.Delayed > 0 }) {
			c := serverCauses["limit"]
			a.add(rankSilence, "limit", c.subject, "Replies stopped, and a limit blocks requests.", c.next)
		}
	}
	// A server reports a slow part only after several delays, so a short run proves nothing about the parts that it does not report.
	if a.Seconds < pollInterval.Seconds() && a.slow() && a.diagnosed() && a.highest() <= rankLeader {
		a.suspects, a.diagnoses = nil, diagnoses{missing: tooShort}
	}
}

// applies reports whether a diagnosis can explain this load. A server also reports what delays its other clients.
func (a *analysis) applies(d diagnosis, limits []limit) bool {
	slowest := a.total.P99US
	if a.missed {
		slowest = a.total.MaxUS
	}
	if slowest < d.DelayUS*0.8 && a.Lost == 0 && d.Cause != "cpu" {
		return false
	}
	switch d.Cause {
	case "disk", "followers", "distance", "leader":
		return (len(a.Latency) == 0 || slices.ContainsFunc(a.Latency, isWrite)) && (d.Cause != "disk" || a.waitedFor(d))
	case "limit":
		return (a.nearLimit(limits) && !a.Evidence.Paced) || a.total.P99US >= slowUS
	}
	return d.Cause != causeNone && !d.background
}

func isWrite(l figure.Latency) bool {
	return !slices.Contains([]string{"get", "list", "exists", "get-acl", "ping"}, l.Op)
}

// waitedFor reports whether writes have waited for a slow disk. In an ensemble, they wait only for the fastest quorum.
func (a *analysis) waitedFor(disk diagnosis) bool {
	count := func(has func(diagnosis) bool) int {
		return len(slices.DeleteFunc(slices.Clone(a.servers), func(s server) bool { return !slices.ContainsFunc(s.polls, has) }))
	}
	slow := count(func(d diagnosis) bool { return d.Cause == "disk" })
	fast := count(func(diagnosis) bool { return true }) - slow
	switch {
	case 2*slow > disk.members, count(func(d diagnosis) bool { return d.Cause == "followers" }) > 0:
		return true
	case a.Lost > 0 && disk.DelayUS >= 1e6: // a member disconnects its clients when its disk hangs
		return true
	case 2*fast > disk.members, !disk.leads && disk.DelayUS >= slowUS && count(func(d diagnosis) bool { return d.leads }) > 0:
		return false // in the second case, the leader would have reported slow followers
	}
	return slices.ContainsFunc(a.Latency, func(l figure.Latency) bool { return isWrite(l) && l.P50US >= disk.DelayUS*0.8 })
}

// nearLimit reports whether the rate of the run fits one of the limits, or the limits are unknown.
func (a *analysis) nearLimit(limits []limit) bool {
	near := func(l limit) bool { return a.PerSecond <= limitBurst*l.Rate*float64(len(a.Servers)) }
	return len(limits) == 0 || slices.ContainsFunc(limits, near)
}

// suspectNetwork adds what the generator has seen on its connections. It must follow suspectServers.
func (a *analysis) suspectNetwork() {
	e := a.Evidence
	explained := slices.ContainsFunc(a.suspects, func(s suspect) bool { return s.rank <= rankFollowers })
	// A server that takes long for every request is also silent for most of the time.
	if a.notablePause(e.SilentSeconds) && a.total.MinUS < slowUS && !explained {
		a.add(rankSilence, "paused", "a pause of a server", fmt.Sprintf("Nothing arrived for %.1f of %.1f s.", e.SilentSeconds, a.Seconds),
			"Search the servers' logs for a pause, a slow fsync or an election.")
		a.add(rankSilence, "network", "an outage of the network", "", "If they show none, check the network with `ping`.")
	}
	// Replies also wait while the generator is too busy to read them, or while the server is paused.
	if e.GeneratorBusy >= 0.5 || e.SilentSeconds >= a.Seconds/2 || a.Answers == 0 {
		return
	}
	const bandwidth, next = "the bandwidth of the network", "Use a faster link or smaller values, or run the generator on a server's machine."
	switch median := a.total.P50US; {
	case e.RoundTripUS >= max(minDistanceUS, median/2):
		a.add(rankSetting, "network", "the round trip of the network",
			fmt.Sprintf("The median request took %s, and the network alone needs %s.", figure.US(median), figure.US(e.RoundTripUS)),
			"Run the generator closer to the servers, or keep more requests outstanding.")
	case e.InTransit >= 0.5 && median >= minTransitUS:
		a.add(rankDelay, "network", bandwidth,
			fmt.Sprintf("The network held up data in %s of the waits for a reply. %s", percent(e.InTransit), a.traffic()), next)
	case e.LoadedRoundTripUS >= median/2 && a.mostlyOutside():
		// A server that waits for a CPU before it reads looks the same, so this ranks no higher than a full machine.
		a.add(rankLast, "network", bandwidth, fmt.Sprintf("A round trip took %s, of which the servers needed %s. %s",
			figure.US(e.LoadedRoundTripUS), figure.US(a.insideUS()), a.traffic()), next)
	}
}

// insideUS returns the mean latency inside the slowest server, or infinity if it is unknown.
func (a *analysis) insideUS() (slowest float64) {
	if !a.diagnosed() {
		return math.Inf(1)
	}
	for _, s := range a.servers {
		var sum float64
		for _, d := range s.polls {
			sum += d.latencyUS
		}
		slowest = max(slowest, sum/float64(len(s.polls)))
	}
	return slowest
}

// mostlyOutside reports whether requests spent much time between the generator and the servers.
func (a *analysis) mostlyOutside() bool {
	return a.total.P50US-a.insideUS() >= max(minTransitUS, a.total.P50US/2)
}

// suspectGenerator adds the generator's settings, its threads and its machine. It must follow suspectServers.
func (a *analysis) suspectGenerator() {
	const subject = "the load generator"
	e, o := a.Evidence, a.openLoop()
	serversIdle, machineFull := a.diagnosed() && len(a.suspects) == 0, e.MachineBusy >= machineSaturated
	next := sentence(o.Remedy(load.LimitGenerator))
	if machineFull || a.Scenario == "replay" {
		next = elsewhere
	}
	switch {
	case a.notablePause(e.GeneratorPausedSeconds):
		a.add(rankSilence, load.LimitGenerator, subject,
			fmt.Sprintf("The generator did not serve its connections for %.1f of %.1f s.", e.GeneratorPausedSeconds, a.Seconds), elsewhere)
	case o.LimitedBy == load.LimitWindow:
		a.suspectWindow()
	case o.LimitedBy == load.LimitKeys:
		a.add(rankSetting, o.LimitedBy, "the number of keys", "Each outstanding request needs unused keys.", sentence(o.Remedy(o.LimitedBy)))
	case e.GeneratorBusy >= threadSaturated:
		a.add(rankSaturated, load.LimitGenerator, subject, "Its busiest thread was busy "+percent(e.GeneratorBusy)+" of the time.", next)
		machineFull = machineFull && !serversIdle
	case o.LimitedBy == load.LimitGenerator || (a.missed && o.SendDelay.P99US > a.total.P99US/2):
		a.add(rankSaturated, load.LimitGenerator, subject, "It sent requests up to "+figure.US(o.SendDelay.MaxUS)+" late.", elsewhere)
	case a.missed && a.OpenLoop != nil && !o.AutoWindow && o.LimitedBy == "" && o.SendDelay.Count < a.total.Count/2:
		a.suspectWindow() // The rate was reached, but SendDelay omits most requests because they waited for a slot.
	}
	if machineFull {
		a.suspectMachine()
	}
}

// suspectWindow adds the window of an open loop.
func (a *analysis) suspectWindow() {
	evidence := "Requests that were due waited for a free slot."
	if !a.OpenLoop.Workload {
		evidence += fmt.Sprintf(" -w %d allows only %s.", a.Window, text.Plural(a.Window*a.Sessions, "outstanding request"))
	}
	a.add(rankSetting, load.LimitWindow, "its window", evidence, sentence(a.OpenLoop.Remedy(load.LimitWindow)))
}

// suspectMachine adds a machine without idle CPUs, on which the generator and a server run.
func (a *analysis) suspectMachine() {
	r, users, next := rankMachine, "the generator and the servers share", elsewhere
	if a.Evidence.GeneratorBusy < notableShare {
		r, users, next = rankLast, "the servers run on", "Stop other work on this machine, or give each server its own."
	}
	evidence := fmt.Sprintf("The CPUs were busy %s of the time, and the generator's busiest thread %s.",
		percent(a.Evidence.MachineBusy), percent(a.Evidence.GeneratorBusy))
	if a.Disturbed {
		users, next = "other processes also used", "Repeat the run on a quiet machine."
		evidence += fmt.Sprintf(" Other processes took %.1f cores.", a.ForeignCores)
	}
	a.add(r, "machine", "this machine's CPUs, which "+users, evidence, next)
	if r == rankLast && !a.diagnosed() {
		a.add(r, load.LimitServer, "another part of a server", "A server gave no diagnosis.", a.missing)
	}
}

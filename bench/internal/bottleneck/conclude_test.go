//go:build unix

package bottleneck

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/bench/figure"
	"github.com/troupekeeper/troupe/bench/load"
)

// facts are the observations that a case can add to a healthy closed loop of 10 s.
var facts = map[string]func(*load.Result, *diagnoses){
	"reads":   func(r *load.Result, _ *diagnoses) { r.Latency[0].Op = "get" },
	"slow":    func(r *load.Result, _ *diagnoses) { r.Latency[0].P50US, r.Latency[0].P99US = 50_000, 90_000 },
	"half":    func(r *load.Result, _ *diagnoses) { r.Rate = 2 * r.PerSecond },
	"paced":   func(r *load.Result, _ *diagnoses) { r.Evidence.Paced = true },
	"missed":  func(r *load.Result, _ *diagnoses) { r.Failures = []string{"threshold not met"} },
	"busy":    func(r *load.Result, _ *diagnoses) { r.Evidence.GeneratorBusy = 0.97 },
	"stopped": func(r *load.Result, _ *diagnoses) { r.Evidence.GeneratorPausedSeconds = 3 },
	"full":    func(r *load.Result, _ *diagnoses) { r.Evidence.MachineBusy = 0.99 },
	"transit": func(r *load.Result, _ *diagnoses) { r.Evidence.InTransit = 0.9 },
	"queued":  func(r *load.Result, _ *diagnoses) { r.Evidence.LoadedRoundTripUS = 40_000 },
	"inside":  func(_ *load.Result, d *diagnoses) { d.servers[0].polls[0].latencyUS = 45_000 },
	"gone":    func(_ *load.Result, d *diagnoses) { d.servers[0].failed = true },
	"tail":    func(r *load.Result, _ *diagnoses) { r.Latency[0].P99US = 2e6 },
	"delay":   func(_ *load.Result, d *diagnoses) { d.servers[0].polls[0].DelayUS = 60_000 },
	"remote":  func(_ *load.Result, d *diagnoses) { d.roundTripsUS = map[int]float64{0: 50_000} },
	"echo":    func(r *load.Result, _ *diagnoses) { r.Scenario = "echo" },
	"far":     func(r *load.Result, _ *diagnoses) { r.Evidence.RoundTripUS = 40_000 },
	"silent":  func(r *load.Result, _ *diagnoses) { r.Evidence.SilentSeconds = 3 },
	"hiccup":  func(r *load.Result, _ *diagnoses) { r.Evidence.SilentSeconds = 0.3 },
	"refused": func(r *load.Result, _ *diagnoses) { r.Refused = 5 },
	"lost":    func(r *load.Result, _ *diagnoses) { r.Lost = 5 },
	"window":  func(r *load.Result, _ *diagnoses) { r.OpenLoop = &load.OpenLoop{LimitedBy: load.LimitWindow} },
	"waited": func(r *load.Result, _ *diagnoses) {
		r.OpenLoop = &load.OpenLoop{SendDelay: figure.Latency{Count: 1000}}
	},
	"short":       func(r *load.Result, _ *diagnoses) { r.Seconds = 0.4 },
	"keys":        func(r *load.Result, _ *diagnoses) { r.OpenLoop = &load.OpenLoop{LimitedBy: load.LimitKeys} },
	"behind":      func(r *load.Result, _ *diagnoses) { r.OpenLoop = &load.OpenLoop{LimitedBy: load.LimitServer} },
	"tiny-limit":  func(_ *load.Result, d *diagnoses) { d.servers[0].limits = []limit{{Rate: 10}} },
	"equal-limit": func(_ *load.Result, d *diagnoses) { d.servers[0].limits = []limit{{Rate: 1000}} },
	"block":       func(_ *load.Result, d *diagnoses) { d.servers[0].limits = []limit{{Block: true, Delayed: 1}} },
	"background":  func(_ *load.Result, d *diagnoses) { d.servers[0].polls[0].background = true },
}

func TestConclusions(t *testing.T) {
	for _, c := range []struct{ servers, facts, want string }{ // a server is a list of its diagnoses
		{"none", "", "window"},
		{"none", "paced", "schedule"},
		{"cpu", "paced full", "schedule"},
		{"none", "paced slow hiccup", "paused network"},
		{"none", "paced hiccup", "schedule"},
		{"none none", "gone", "server network window"},
		{"limit", "tiny-limit slow silent", "limit paused network"},
		{"", "echo", "machine"},
		{"disk", "paced", "disk"},
		{"none", "paced missed", "latency"},
		{"none", "paced missed window", "window"},
		{"none", "paced missed waited", "window"},
		{"none", "paced waited", "schedule"},
		{"none", "paced missed waited busy", "generator"},
		{"disk", "paced missed waited", "disk"},
		{"none", "paced missed keys", "keys"},
		{"limit", "paced missed window slow", "limit"},
		{"none", "paced missed behind", "network server"},
		{"none", "short slow", "server network"},
		{"leader none", "short slow", "server network"},
		{"leader disk", "short slow", "disk"},
		{"none", "short", "window"},
		{"", "", "server network window"},
		{"", "paced slow", "server network"},
		{"", "paced tail", "server network"},
		{"stage", "delay", "window"},
		{"stage", "delay slow", "stage"},
		{"limit", "paced equal-limit", "schedule"},
		{"none", "lost hiccup missed", "errors"},
		{"", "slow transit", "network"},
		{"none", "slow queued", "network"},
		{"none", "slow queued full", "network machine"},
		{"none", "slow queued inside", "network server"},
		{"limit", "slow queued", "limit"},
		{"none", "slow far", "network"},
		{"none", "slow transit busy", "generator"},
		{"disk", "slow transit", "disk network"},
		{"none", "busy full", "generator"},
		{"none", "stopped", "generator"},
		{"cpu", "busy", "cpu generator"},
		{"cpu leader followers", "busy full missed", "machine"},
		{"followers", "full", "followers"},
		{"", "full", "machine server"},
		{"none", "stopped window missed", "generator"},
		{"cpu", "hiccup half missed", "cpu"},
		{"leader cpu leader", "", "cpu"},
		{"leader followers", "", "followers"},
		{"leader distance", "", "distance"},
		{"distance", "reads", "window"},
		{"leader none", "slow delay", "leader"},
		{"leader none", "slow delay remote", "distance"},
		{"leader followers disk", "", "disk"},
		{"disk disk disk", "", "disk"},
		{"disk stage", "", "disk stage"},
		{"paused disk", "silent", "paused"},
		{"", "silent", "paused network"},
		{"followers", "silent", "followers"},
		{"none", "hiccup", "window"},
		{"none", "hiccup missed", "paused network"},
		{"disk,none,none,none,none,none", "", "window"},
		{"disk,none,none,none,none,none", "missed", "disk"},
		{"disk,stage,stage,none", "", "stage"},
		{"disk", "reads", "window"},
		{"stage", "background", "window"},
		{"limit", "tiny-limit", "window"},
		{"limit", "equal-limit", "limit"},
		{"none", "block", "window"},
		{"none", "block silent lost missed", "limit paused network"},
		{"none", "lost missed", "errors"},
		{"disk", "refused missed", "errors"},
	} {
		r := &load.Result{
			Servers: []string{"a:2181"}, Seconds: 10, Answers: 10_000, PerSecond: 1000,
			Latency: []figure.Latency{{Op: "set", Count: 10_000, MinUS: 100, P50US: 500, P99US: 900}},
		}
		d := diagnoses{missing: "Check the servers."}
		for polls := range strings.FieldsSeq(c.servers) {
			var s server
			for cause := range strings.SplitSeq(polls, ",") {
				s.polls = append(s.polls, diagnosis{Bottleneck: load.Bottleneck{Cause: cause}})
			}
			d.servers = append(d.servers, s)
		}
		for fact := range strings.FieldsSeq(c.facts) {
			facts[fact](r, &d)
		}
		got := conclude(r, d, false)
		admitsDoubt := strings.Contains(got.Text, "cannot separate")
		if strings.Join(got.Causes, " ") != c.want || admitsDoubt != (len(got.Causes) > 1) || got.Evidence == "" || got.Next == "" {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

// Each slow disk takes 50 ms, and the slowest writes take longer. A star marks the leader of the three members.
func TestADiskIsBlamedOnlyIfWritesWaitForIt(t *testing.T) {
	for _, c := range []struct {
		servers  string
		medianUS float64
		blamed   bool
	}{
		{"*none none disk", 500, false}, {"*cpu none disk", 60_000, false}, {"*none disk", 60_000, false}, {"disk", 500, false},
		{"*disk none none", 60_000, false}, {"*disk none", 500, false},
		{"*followers disk", 60_000, true}, {"*none disk disk", 60_000, true}, {"*disk leader", 60_000, true}, {"disk", 60_000, true},
	} {
		r := &load.Result{
			Servers: []string{"a:2181"}, Seconds: 10, Answers: 10_000, PerSecond: 1000,
			Latency: []figure.Latency{{Op: "set", Count: 10_000, P50US: c.medianUS, P99US: 90_000}},
		}
		var d diagnoses
		for name := range strings.FieldsSeq(c.servers) {
			cause, leads := strings.CutPrefix(name, "*")
			poll := diagnosis{Bottleneck: load.Bottleneck{Cause: cause}, DelayUS: 50_000, leads: leads, members: 3}
			d.servers = append(d.servers, server{polls: []diagnosis{poll}})
		}
		if got := conclude(r, d, false); slices.Contains(got.Causes, "disk") != c.blamed {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

package locktest

import (
	"testing"
	"time"
)

func delivered(item string, token int64, began, alive time.Duration) *Hold {
	h := held(queue, token, began, alive).requestedAt(began - 1)
	h.Item = item
	return h
}

func (h *Hold) acking(sent time.Duration, outcome Outcome) *Hold {
	h.Ack = Write{Sent: sent, Returned: sent + 1, Outcome: outcome}
	return h
}

// validHistory has these events:
//
//   - Item a is lost to a fault, delivered again and acknowledged. Item b is deleted during its delivery, and item c remains.
//   - The value is 1, is deleted, is 3, is hidden and is 5.
//   - The lease of provider p ends at 60, during an outage, so its session cannot expire before 100.
func validHistory() History {
	view := func(at time.Duration, value int, stale bool) View {
		return View{At: at, Value: Reading{value, stale}, Cache: Reading{value, stale}, List: Reading{1, stale}, Providers: []string{"p"}}
	}
	return History{
		Holds: []*Hold{
			delivered("a", 1, 10, 20).lost().writing(35, Refused),
			delivered("a", 2, 30, 40).acking(41, Accepted),
			delivered("b", 3, 30, 40).lost().acking(41, Unknown),
		},
		Applied:   map[string]int64{},
		puts:      map[string]Outcome{"a": Accepted, "b": Accepted, "c": Accepted},
		remaining: []string{"c"},
		views:     []View{view(15, 1, false), view(25, 0, false), view(35, 3, false), view(55, 3, true), view(90, 5, false)},
		leases:    map[int64]Lease{7: {Provider: "p", Session: 7, Timeout: 20, Until: 60}},
		journal: journal{
			deleted:  map[string]Interval{"b": {35, 38}},
			closures: []Interval{{70, 80}},
			changes:  []change{{sent: 10}, {sent: 20, deleted: true}, {sent: 30}, {sent: 40, hidden: true}, {sent: 45}},
			censuses: []census{{owners: map[string]int64{"p": 7}}},
			outages:  []Interval{{50, 80}},
		},
	}
}

func TestCheckFindsViolationsOfOtherRecipes(t *testing.T) {
	applyStaleWrite := func(h *History) { h.Holds[0].Writes[0].Outcome, h.Applied["a-1-0-"] = Accepted, 1 }
	for _, test := range []struct {
		name  string
		plant func(h *History)
		want  string
	}{
		{"no violation", func(*History) {}, ""},
		{"two consumers", func(h *History) { h.Holds[0].Alive = 31 }, "too many holders"},
		{"two consumers after an unlock", func(h *History) { h.Holds[0].Alive, h.unlocks = 31, []Interval{{15, 16}} }, ""},
		{"two consumers and an unrelated unlock", func(h *History) { h.Holds[0].Alive, h.unlocks = 31, []Interval{{2, 3}} }, "too many"},
		{"a repeated token", func(h *History) { h.Holds[1].Token = 1 }, "did not grow"},
		{"a stale write", applyStaleWrite, "stale write"},
		{"a stale write after an unlock", func(h *History) { applyStaleWrite(h); h.unlocks = []Interval{{15, 16}} }, "stale write"},
		{"a delivery after Ack", func(h *History) { h.Holds[0].acking(21, Accepted) }, "delivered again"},
		{"a delivery after a failed Ack", func(h *History) { h.Holds[0].acking(21, Unknown) }, ""},
		{"an Ack without effect", func(h *History) { h.remaining = []string{"a", "c"} }, "stayed in the queue"},
		{"a deletion after Ack", func(h *History) { h.deleted["a"] = Interval{50, 51} }, "stayed in the queue"},
		{"an Ack of a deleted item", func(h *History) { h.Holds[2].Ack.Outcome = Accepted }, "after the operator had deleted"},
		{"an Ack without a reply", func(h *History) { h.Holds[1].Ack.Outcome = Unknown }, ""},
		{"a lost item", func(h *History) { h.remaining = nil }, "c was lost"},
		{"an item that vanishes with its hold", func(h *History) { clear(h.deleted) }, "b was lost"},
		{"a Put without a reply", func(h *History) { h.puts["a"], h.puts["d"] = Unknown, Unknown }, ""},
		{"a failed Put with an effect", func(h *History) { h.puts["a"] = Refused }, "not put"},
		{"an invented item", func(h *History) { delete(h.puts, "a") }, "not put"},
		{"a closed queue", func(h *History) { h.denials = []Interval{{60, 75}} }, ""},
		{"a denial by an open queue", func(h *History) { h.denials = []Interval{{60, 65}} }, "was denied"},

		{"a Value that goes back", func(h *History) { h.views[3].Value.Number = 1 }, "Value went back"},
		{"a Cache that undoes a deletion", func(h *History) { h.views[2].Cache.Number = 1 }, "Cache went back"},
		{"a contender that lags", func(h *History) { h.views[3].Contender, h.views[3].Value.Number = 1, 1 }, ""},
		{"a rollback after a stale read", func(h *History) { h.views[3].Value.Number, h.views[4].Value.Number = 5, 3 }, ""},
		{"an invented value", func(h *History) { h.views[4].Value.Number = 6 }, "not written"},
		{"a value before its write", func(h *History) { h.views[2].At = 29 }, "not written"},
		{"a missing node before its deletion", func(h *History) { h.views[1].At = 19 }, "not deleted"},
		{"a Value that drops a hidden node", func(h *History) { h.views[3].Value.Number = 0 }, "not deleted"},
		{"a Cache that omits a hidden node", func(h *History) { h.views[3].Cache.Number = 0 }, ""},
		{"a stale probe", func(h *History) { h.views[3].Probe, h.views[3].Value.Number = true, 1 }, ""},
		{"a current probe", func(h *History) { h.views[3].Probe, h.views[3].List.Stale = true, false }, "read-only"},

		{"a missing provider", func(h *History) { h.views[2].Providers = nil }, "lacks provider p"},
		{"a stale list", func(h *History) { h.views[3].Providers = nil }, ""},
		{"a list before the census", func(h *History) { h.views[0].Providers, h.views[0].List.Number = nil, 0 }, ""},
		{"a deleted provider", func(h *History) { h.views[2].Providers, h.censuses[0].revoked = nil, 34 }, ""},
		{"a provider that is deleted later", func(h *History) { h.views[2].Providers, h.censuses[0].revoked = nil, 36 }, "lacks provider p"},
		{"a missing provider after an outage", func(h *History) { h.views[4].Providers = nil }, "lacks provider p"},
		{"an expiry after an outage", func(h *History) { h.views[4].Providers, h.views[4].At = nil, 100 }, ""},
		{"an expiry before an outage", func(h *History) { h.views[4].Providers, h.outages[0].From = nil, 61 }, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			history := validHistory()
			test.plant(&history)
			expect(t, history.Check(), test.want)
		})
	}
}

func TestCheckCoverageRequiresEventsOfOtherRecipes(t *testing.T) {
	for want, remove := range map[string]func(h *History){
		"":                            func(*History) {},
		"no item was acknowledged":    func(h *History) { h.Holds[1].Ack.Outcome = Unknown },
		"no item was deleted":         func(h *History) { clear(h.deleted) },
		"no item was lost to a fault": func(h *History) { h.unlocks = []Interval{{15, 16}} },
		"no view was stale":           func(h *History) { h.views = h.views[:3] },
		"no view lacked":              func(h *History) { h.views = h.views[2:] },
		"no view had a changed value": func(h *History) { h.views = h.views[:2] },
		"no list had to include":      func(h *History) { clear(h.leases) },
	} {
		history := validHistory()
		for _, lock := range locks {
			history.Holds = append(history.Holds,
				held(lock, 1, 10, 20).writing(15, Accepted), held(lock, 2, 30, 40).writing(35, Accepted).lost().writing(50, Refused))
		}
		remove(&history)
		expect(t, history.CheckCoverage(), want)
	}
}

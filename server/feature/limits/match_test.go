package limits

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// TestRulesDoNotAffectEachOther compares an index of all combinations of users, addresses and paths with one index for each rule.
func TestRulesDoNotAffectEachOther(t *testing.T) {
	var rules []*rule
	for _, path := range []string{"/a/b", "", "/", "/a", "/a-", "/a/b/c", "/ab", "/z"} {
		for _, address := range []string{"", "10.1.2.3", "10.1.0.0/16", "10.2.0.0/16", "::/0", "::1"} {
			for _, user := range []string{"ann", "", "digest:ann", "CN=a:b", "sasl:ann", "bob"} {
				if s := (selector{Address: address, User: user, Path: path}); s != (selector{}) {
					rules = append(rules, ruleFor(t, s))
				}
			}
		}
	}
	index := newRuleIndex(rules)
	twoLogins := append(slices.Clone(ann), messages.Identity{Scheme: "digest", ID: "ann:other"})
	for _, ids := range [][]messages.Identity{nil, ann, twoLogins, {{Scheme: "ip", ID: "::1"}}} {
		for _, r := range []request{
			{ids, messages.OpGetData, pathBody("/a/b/x")}, {ids, messages.OpGetData, nil}, {ids, messages.OpAuth, nil},
			{ids, messages.OpListRecursive, pathBody("/a")}, {ids, messages.OpGetEphemerals, pathBody("/a")},
			{ids, messages.OpMultiRead, reads("/z", "/a", "/a/b", "/y")},
			{ids, messages.OpSetWatches, (&jute.SetWatches{Data: []string{"/a", "/a/b"}}).Append(nil, messages.OpSetWatches)},
		} {
			var want []need
			for _, one := range rules {
				if cost := r.cost(one); cost > 0 {
					want = append(want, need{&one.requests, float64(cost)})
				}
			}
			if got := index.needs(r.ids, r.op, r.body); !slices.Equal(got, want) {
				t.Errorf("%v of %v: the needs are %v, want %v", r.op, ids, got, want)
			}
		}
	}
}

// BenchmarkUnselectedRequest measures a request beside the maximum number of limits for other clients.
func BenchmarkUnselectedRequest(b *testing.B) {
	for name, other := range map[string]func(i int) selector{
		"path":    func(i int) selector { return selector{Path: fmt.Sprint("/teams/", i)} },
		"address": func(i int) selector { return selector{Address: fmt.Sprint("10.9.9.", i)} },
		"user":    func(i int) selector { return selector{User: fmt.Sprint("user", i), Path: "/app"} },
	} {
		var limits []limit
		for i := range maxLimits {
			limits = append(limits, limit{Setting: Setting{selector: other(i), Rate: 1}})
		}
		var l limiter
		l.set(limits)
		for op, body := range map[messages.OpCode][]byte{
			messages.OpGetData: pathBody("/app/x"), messages.OpMultiRead: reads(slices.Repeat([]string{"/app/x"}, 100)...),
		} {
			b.Run(fmt.Sprint(name, "/", op), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					l.admit(ann, op, body, nil)
				}
			})
		}
	}
}

package limits

import (
	"crypto/sha1" //nolint:gosec // of ZooKeeper's digests
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

var ann = []messages.Identity{{Scheme: "ip", ID: "10.1.2.3"}, {Scheme: "digest", ID: "ann:hash"}, {Scheme: "x509", ID: "CN=a:b"}}

func ruleFor(t *testing.T, s selector) *rule {
	t.Helper()
	if err := s.normalize(); err != nil {
		t.Fatal(err)
	}
	return newRule(limit{Setting: Setting{selector: s, Rate: 1}})
}

type request struct {
	ids  []messages.Identity
	op   messages.OpCode
	body []byte
}

// cost returns how many operations of the request a rule selects if it is the only one.
func (r *request) cost(only *rule) int {
	if needs := newRuleIndex([]*rule{only}).needs(r.ids, r.op, r.body); len(needs) > 0 {
		return int(needs[0].cost)
	}
	return 0
}

func pathBody(path string) []byte { return append(jute.AppendString(nil, path), 0, 0, 0, 0, 0) }

func reads(paths ...string) []byte {
	var ops []jute.MultiOp
	for _, path := range paths {
		ops = append(ops, jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}})
	}
	return jute.AppendMulti(nil, ops)
}

func TestSelectors(t *testing.T) {
	for s, want := range map[selector]int{
		{Address: "10.1.2.3"}: 1, {Address: "10.1.9.9/16"}: 1, {Address: "::ffff:10.1.2.3"}: 1, {Address: "::ffff:10.1.0.0/112"}: 1,
		{Address: "10.1.2.4"}: 0, {Address: "::/0"}: 0, {Address: "fe80::1%eth0"}: 0,
		{User: "ann"}: 1, {User: "digest:ann"}: 1, {User: "x509:CN=a:b"}: 1, {User: "sasl:ann"}: 0, {User: "an"}: 0, {User: "10.1.2.3"}: 0,
		{Path: "/"}: 1, {Path: "/app"}: 1, {Path: "/app/x"}: 1, {Path: "/ap"}: 0, {Path: "/app/x/y"}: 0,
		{User: "ann", Path: "/app"}: 1, {User: "ann", Path: "/other"}: 0, {Address: "10.9.9.9", User: "ann"}: 0,
	} {
		r := request{ids: ann, op: messages.OpGetData, body: pathBody("/app/x")}
		if got := r.cost(ruleFor(t, s)); got != want {
			t.Errorf("%v: the cost is %d, want %d", s, got, want)
		}
	}
}

func TestSelectorsThatSelectNothingAreRefused(t *testing.T) {
	for s, refused := range map[selector]bool{{Path: "/a/*"}: true, {User: "world:anyone"}: true, {Path: "/a", User: "anyone"}: false} {
		if err := s.checkEffect(false); (err != nil) != refused {
			t.Errorf("%v: %v", s, err)
		}
	}
}

func TestReportedNameSelectsAClientWithoutAUserName(t *testing.T) {
	hash := sha1.Sum([]byte("secret")) //nolint:gosec // ZooKeeper's digest scheme uses SHA-1
	id := messages.Identity{Scheme: messages.SchemeDigest, ID: "secret:" + base64.StdEncoding.EncodeToString(hash[:])}
	rule := ruleFor(t, selector{User: "digest:" + auth.ReportedName(id)})
	if (&request{ids: []messages.Identity{id}}).cost(rule) != 1 || (&request{ids: ann}).cost(rule) != 0 || rule.User == "digest:secret" {
		t.Errorf("%q does not select exactly the client without a user name", rule.User)
	}
}

// TestEveryOperationCounts fails for a new operation whose record does not start with its path, until jute.Targets handles it.
func TestEveryOperationCounts(t *testing.T) {
	byAddress, byPath := ruleFor(t, selector{Address: "10.1.2.3"}), ruleFor(t, selector{Path: "/app"})
	elsewhere := ruleFor(t, selector{Path: "/b"})
	pathless := []messages.OpCode{
		messages.OpPing, messages.OpAuth, messages.OpSASL, messages.OpWhoAmI, messages.OpCreateSession, messages.OpCloseSession,
		messages.OpReconfig,
	}
	for _, op := range messages.OpCodes() {
		body, operations, inside := pathBody("/app/x"), 1, 1
		switch {
		case slices.Contains(pathless, op):
			body, inside = nil, 0
		case op == messages.OpMultiRead:
			body, operations, inside = reads("/a", "/app", "/app/x"), 3, 2
		case op == messages.OpMulti:
			body, operations, inside = jute.AppendMulti(nil, []jute.MultiOp{
				{Op: messages.OpDelete, Record: jute.PathVersion{Path: "/a"}},
				{Op: messages.OpCreate, Record: jute.CreateRequest{Path: "/app/x"}},
				{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: "/app"}},
				{Op: messages.OpCheckStat, Record: jute.CheckStatRequest{Path: "/app"}},
				{Op: messages.OpRemoveRecursive, Record: jute.RemoveRecursiveRequest{Path: "/app"}},
			}), 5, 4
		case op.Base() == messages.OpSetWatches:
			body = (&jute.SetWatches{Data: []string{"/a"}, Child: []string{"/app/x"}}).Append(nil, op)
		case op == messages.OpListWithOptions:
			body = (&jute.ListRequest{Version: jute.ListUnordered, Path: []byte("/app/x")}).Append(nil, op)
		}
		r := request{ids: ann, op: op, body: body}
		if got, want := []int{r.cost(byAddress), r.cost(byPath), r.cost(elsewhere)}, []int{operations, inside, 0}; !slices.Equal(got, want) {
			t.Errorf("%v costs %v, want %v", op, got, want)
		}
	}
	for op, want := range map[messages.OpCode]int{
		messages.OpWalk: 1, messages.OpListRecursive: 1, messages.OpGetAllChildrenNumber: 1, messages.OpGetChildren: 0, messages.OpAddWatch: 0,
	} {
		if got := (&request{ids: ann, op: op, body: pathBody("/")}).cost(byPath); got != want {
			t.Errorf("%v of an ancestor costs %d, want %d", op, got, want)
		}
	}
	for prefix, want := range map[string]int{"": 1, "/": 1, "/ap": 1, "/app/": 1, "/ap/": 0, "/apple": 0} {
		if got := (&request{ids: ann, op: messages.OpGetEphemerals, body: pathBody(prefix)}).cost(byPath); got != want {
			t.Errorf("getEphemerals with the prefix %q costs %d, want %d", prefix, got, want)
		}
	}
	watch := (&jute.PathMode{Path: "/", Mode: int32(messages.WatchPersistentRecursive)}).Append(nil)
	if (&request{ids: ann, op: messages.OpAddWatch, body: watch}).cost(byPath) != 1 {
		t.Error("a recursive watch on an ancestor is not counted")
	}
}

// flood sends its next request as soon as the previous one is admitted.
type flood struct {
	op       messages.OpCode
	body     []byte
	admitted int
	waiting  bool
}

func (f *flood) send(l *limiter) {
	for !f.waiting {
		f.waiting = l.admit(ann, f.op, f.body, func(granted bool) {
			if f.waiting = false; granted {
				f.admitted++
			}
		}) != nil
		if !f.waiting {
			f.admitted++
		}
	}
}

func newLimiter(settings ...Setting) (*limiter, *actortest.Clock) {
	clock := actortest.NewClock()
	l := &limiter{clock: clock, exempt: auth.IsSuper}
	var list []limit
	for i, s := range settings {
		list = append(list, limit{Setting: s, ID: fmt.Sprint(i)})
	}
	l.set(list)
	return l, clock
}

func TestConnectionsShareARate(t *testing.T) {
	byAddress, byPath := selector{Address: "10.1.2.3"}, selector{Path: "/app"}
	get := flood{op: messages.OpGetData, body: pathBody("/app")}
	multi := flood{op: messages.OpMultiRead, body: reads("/app", "/app", "/app", "/app")}
	for name, c := range map[string]struct {
		settings []Setting
		flood    flood
		want     int // in ten seconds, including the first burst
	}{
		"rate":            {[]Setting{{selector: byAddress, Rate: 100}}, get, 1100},
		"high rate":       {[]Setting{{selector: byAddress, Rate: 5000}}, get, 55000},
		"fraction":        {[]Setting{{selector: byAddress, Rate: 0.5}}, get, 6},
		"the lower rate":  {[]Setting{{selector: byAddress, Rate: 100}, {selector: byPath, Rate: 10}}, get, 110},
		"block":           {[]Setting{{selector: byAddress, Rate: 100}, {selector: byPath, Block: true}}, get, 0},
		"above the burst": {[]Setting{{selector: byPath, Rate: 2}}, multi, 6},
		"sessions":        {[]Setting{{selector: byAddress, Rate: 10}}, flood{op: messages.OpCreateSession}, 110},
		"blocked address": {[]Setting{{selector: byAddress, Block: true}}, flood{op: messages.OpCreateSession}, 11 * minSessionRate},
		"slow address":    {[]Setting{{selector: byAddress, Rate: 0.05}}, flood{op: messages.OpCreateSession}, 11 * minSessionRate},
	} {
		l, clock := newLimiter(c.settings...)
		floods := slices.Repeat([]flood{c.flood}, 3)
		send := func() {
			for i := range floods {
				floods[i].send(l)
			}
		}
		send()
		clock.Advance(10*time.Second+time.Millisecond, send)
		if got := floods[0].admitted + floods[1].admitted + floods[2].admitted; got > c.want+5*c.want/10000 || got < c.want-c.want/100 {
			t.Errorf("%s: %d requests were admitted, want %d", name, got, c.want)
		}
		if got := floods[2].admitted; got < c.want/12 {
			t.Errorf("%s: the last connection got only %d turns", name, got)
		}
	}
}

func TestChangesAndCancellation(t *testing.T) {
	l, clock := newLimiter(Setting{selector: selector{User: "ann"}, Rate: 1})
	var wakes []bool
	wake := func(granted bool) { wakes = append(wakes, granted) }
	if l.admit(ann, messages.OpWhoAmI, nil, wake) != nil {
		t.Fatal("the first request waits")
	}
	if l.admit(append(slices.Clone(ann), messages.Identity{Scheme: messages.SchemeSuper}), messages.OpWhoAmI, nil, wake) != nil {
		t.Error("an admin waits")
	}
	canceled, kept := l.admit(ann, messages.OpWhoAmI, nil, wake), l.admit(ann, messages.OpWhoAmI, nil, wake)
	if got := l.usage()["0"]; got != (usage{Delayed: 2, Waiting: 2}) || !canceled.Cancel() {
		t.Errorf("the usage is %+v, or the wait cannot be canceled", got)
	}
	l.set([]limit{l.current()[0].limit, {Setting: Setting{selector: selector{User: "bob"}, Block: true}}})
	if kept.Cancel() || l.admit(ann, messages.OpWhoAmI, nil, wake) == nil {
		t.Error("a change of another limit has kept a wait, or refilled the bucket")
	}
	clock.Advance(time.Minute, func() {})
	if !slices.Equal(wakes, []bool{false, true}) {
		t.Errorf("the wakes are %v", wakes)
	}
}

func TestKeepAliveIsAnOptionOfTheMatchingLimits(t *testing.T) {
	l, _ := newLimiter(
		Setting{selector: selector{User: "ann"}, Block: true}, Setting{selector: selector{Path: "/c"}, Rate: 1, KeepAlive: true},
	)
	for path, want := range map[string]bool{"/c": true, "/other": false} {
		if got := l.admit(ann, messages.OpGetData, pathBody(path), func(bool) {}).KeepAlive; got != want {
			t.Errorf("the keep-alive for %s is %v", path, got)
		}
	}
}

// TestStoredKeepAlive pins the stored form: members of earlier releases accept only format 1, and ignore fields that they do not know.
func TestStoredKeepAlive(t *testing.T) {
	const released = `{"format":1,"limits":[{"path":"/a","block":true,"id":"A"}`
	add := Change{Setting: Setting{selector: selector{Path: "/b"}, Rate: 2, KeepAlive: true}, Action: "add"}
	text, err := add.apply([]byte(released+"]}"), 0)
	if err != nil || !strings.HasPrefix(string(text), released+`,{"path":"/b","rate":2,"keep_alive":true,"id":`) {
		t.Fatalf("stored %s: %v", text, err)
	}
	if list, err := parse(text); err != nil || list[0].KeepAlive || !list[1].KeepAlive {
		t.Errorf("loaded %+v: %v", list, err)
	}
}

func TestChanges(t *testing.T) {
	add := func(s selector, rate float64, forMs int64) Change {
		return Change{Setting: Setting{selector: s, Rate: rate}, Action: "add", ForMs: forMs}
	}
	var text []byte
	for now, c := range []struct {
		Change
		want string // the limits afterwards, or the start of the error
	}{
		{add(selector{Address: "10.0.0.1/32"}, 5, 0), `[address "10.0.0.1" 5]`},
		{add(selector{Address: "::ffff:10.0.0.1"}, 7, 0), `[address "10.0.0.1" 7]`},
		{add(selector{Path: "/a"}, 1, 1), `[address "10.0.0.1" 7 path "/a" 1]`},
		{Change{Action: "remove", Setting: Setting{selector: selector{Path: "/a"}}}, "there is no limit"},
		{Change{Action: "remove", Setting: Setting{selector: selector{Address: "10.0.0.1"}}}, "[]"},
		{Change{Action: "remove"}, "no clients are selected"},
		{Change{Action: "drop", All: true}, "invalid action"},
		{add(selector{Path: "/a"}, 0, 0), "invalid rate"},
		{add(selector{Path: "/a"}, 1, -1), "invalid duration"},
		{add(selector{Path: "a/"}, 1, 0), "invalid path"},
		{add(selector{Address: "10.0.0.1:2181"}, 1, 0), "invalid address"},
		{add(selector{User: "digest:ann:secret"}, 1, 0), "invalid user: use"},
	} {
		err, next := c.normalize(), text
		if err == nil {
			next, err = c.apply(text, int64(now))
		}
		got := fmt.Sprint(err)
		if err == nil {
			text = next
			list, err := parse(text)
			if err != nil {
				t.Fatal(err)
			}
			var parts []string
			for _, l := range list {
				parts = append(parts, fmt.Sprint(l.String(), " ", l.Rate))
			}
			got = fmt.Sprint(parts)
		}
		if !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.operation(), got, c.want)
		}
	}
	later, first := []byte(`{"format": 2}`), add(selector{Path: "/a"}, 1, 0)
	if _, err := first.apply(later, 0); err == nil {
		t.Error("a table of a later release was overwritten")
	}
	if _, err := (&Change{Action: "remove", All: true}).apply(later, 0); err != nil {
		t.Errorf("a table of a later release cannot be discarded: %v", err)
	}
}

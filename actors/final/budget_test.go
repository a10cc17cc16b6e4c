package final

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// longACL returns a distinct ACL of 1,000 entries, of which only the last allows reading.
func longACL(n int) (acl []messages.ACL) {
	for i := range 999 {
		acl = append(acl, messages.ACL{Perms: messages.PermRead, ID: messages.Identity{Scheme: "digest", ID: fmt.Sprintf("%d:%d", n, i)}})
	}
	return append(acl, messages.WorldACL(messages.PermRead)...)
}

func TestWalkStepCountsAllWork(t *testing.T) {
	const nodes = 40
	k := newKit(t)
	for _, parent := range []string{"/names", "/acls", "/values"} {
		k.create(parent, "", messages.PermAll)
	}
	for i := range nodes {
		k.create(fmt.Sprintf("/names/%s%d", strings.Repeat("a", 500), i), "", messages.PermAll)
		k.apply(&messages.CreateTxn{Path: fmt.Sprintf("/acls/%d", i), ACL: longACL(i)})
		k.create(fmt.Sprintf("/values/%d", i), strings.Repeat("a", 2000), messages.PermAll)
	}
	for _, q := range []jute.WalkRequest{
		{Path: "/names", Find: messages.Find{Name: "*" + strings.Repeat("a", 100) + "b"}},
		{Path: "/acls", Find: messages.Find{Name: "x"}},
		{Path: "/acls", Usage: true},
		{Path: "/values", Find: messages.Find{Value: []byte(strings.Repeat("a", 1000) + "b")}},
	} {
		steps := 1
		found, last := k.walkAll(q, func(jute.WalkReply) { steps++ })
		if len(found) != 0 || last.Seen != nodes+1 || steps < nodes/5 {
			t.Errorf("%s: %d found and %d seen in %d steps", q.Path, len(found), last.Seen, steps)
		}
	}
	tooCostly := jute.WalkRequest{Path: "/names", Find: messages.Find{Name: "*" + strings.Repeat("a", 200) + "b"}}
	if found, _ := k.walkAll(tooCostly, idle); len(found) != nodes {
		t.Errorf("%d nodes were left for the client to filter, want %d", len(found), nodes)
	}
}

func TestWalkValueSearchAgreesWithContains(t *testing.T) {
	k := newKit(t)
	rapid.Check(t, func(t *rapid.T) {
		text := func(name string, maxRun int) []byte {
			var b []byte
			for _, run := range rapid.SliceOfN(rapid.IntRange(0, maxRun), 1, 4).Draw(t, name) {
				b = append(append(b, bytes.Repeat([]byte("a"), run)...), 'b')
			}
			return b
		}
		data, wanted, path := text("data", 3*minSearch), text("wanted", 2*searchPrefix), fmt.Sprintf("/%d", k.zxid)
		k.create(path, string(data), messages.PermAll)
		found, _ := k.walkAll(jute.WalkRequest{Path: path, Find: messages.Find{Value: wanted}}, idle)
		if (len(found) == 1) != bytes.Contains(data, wanted) {
			t.Fatalf("found %d nodes", len(found))
		}
	})
}

func TestUsageOfDeepTreeIsFinishedInSteps(t *testing.T) {
	const depth = 400
	k, path := newKit(t), ""
	for range depth {
		path += "/" + strings.Repeat("n", 50)
		k.create(path, "x", messages.PermAll)
	}
	finishing := 0
	_, last := k.walkAll(jute.WalkRequest{Path: path[:51], Usage: true, Most: maxUsages}, func(r jute.WalkReply) {
		if r.Seen == depth {
			finishing++
		}
	})
	if last.Usage.Total.Bytes != depth || finishing < 5 {
		t.Fatalf("total %+v after %d finishing steps", last.Usage.Total, finishing)
	}
	size := 0
	for _, u := range last.Usage.Widest {
		size += len(u.Path)
	}
	if size > 1<<20 || last.Usage.Largest[0].Bytes != depth-1 {
		t.Errorf("%d bytes of paths; the largest subtree has %d bytes", size, last.Usage.Largest[0].Bytes)
	}
}

func TestPagesOfCostlyChildrenAreShorter(t *testing.T) {
	const children = 40
	k := newKit(t)
	k.create("/names", "", messages.PermAll)
	k.create("/acls", "", messages.PermAll)
	for i := range children {
		k.create(fmt.Sprintf("/names/%02d%s", i, strings.Repeat("n", 100_000)), "", messages.PermAll)
		k.apply(&messages.CreateTxn{Path: fmt.Sprintf("/acls/%02d", i), ACL: longACL(i)})
	}
	if _, r := k.page(jute.ChildrenPageRequest{Path: "/names"}); r.Matching != -1 {
		t.Error("4 MB of names were sorted within one request")
	}
	for k.f.Sort() {
	}
	for _, path := range []string{"/names", "/acls"} {
		var forward, backward []string
		for after, before := "", "z"; len(forward) < children; {
			next, _ := k.page(jute.ChildrenPageRequest{Path: path, After: after})
			previous, _ := k.page(jute.ChildrenPageRequest{Path: path, Before: before})
			if len(next) == 0 || len(next) > children/2 || len(previous) != len(next) {
				t.Fatalf("%s: pages of %d and %d children", path, len(next), len(previous))
			}
			forward, backward = append(forward, next...), slices.Concat(previous, backward)
			after, before = next[len(next)-1], previous[0]
		}
		if len(forward) != children || !slices.IsSorted(forward) || !slices.Equal(forward, backward) {
			t.Errorf("%s: %d children forward and %d backward", path, len(forward), len(backward))
		}
	}
}

func TestWalkThatReadsNoNodeCreatesNoLabel(t *testing.T) {
	k := newKit(t)
	k.create("/orders", "", messages.PermAll)
	k.step(&jute.WalkRequest{Path: "/missing", End: true})
	k.step(&jute.WalkRequest{Path: "/caf\xe9", Cursor: 7})
	k.step(&jute.WalkRequest{Path: "/orders"})
	var keys []string
	for key := range k.f.metrics.NamespaceReads.Each() {
		keys = append(keys, key)
	}
	if !slices.Equal(keys, []string{"orders"}) {
		t.Errorf("labels: %q", keys)
	}
}

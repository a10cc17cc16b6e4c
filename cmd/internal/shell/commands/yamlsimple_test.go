//go:build full

package commands

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/server/client"
)

func TestSimpleYAMLIsThatOfTheEncoder(t *testing.T) {
	check := func(t rapid.TB, document any) (simple bool) {
		tree, err := treeOf(document)
		if err != nil {
			t.Fatalf("%v", err)
		}
		setStyles(tree)
		if !isSimple(tree) {
			return false
		}
		got := appendSimple(nil, tree, "")
		if want, err := encodeYAML(tree); err != nil || string(got) != string(want) {
			t.Fatalf("got:\n%swant (%v):\n%s", got, err, want)
		}
		return true
	}
	around := func(s string) any {
		return []any{s, map[string]any{s: []any{[]any{s, nil}, map[string]any{"x": -1, "z": 1e30}}, "last": map[string]any{s: true}}}
	}
	if !check(t, []any{newChildJSON(client.Child{Name: "lock-0000000001"})}) || !check(t, around("/a/b")) {
		t.Error("an ordinary row is not simple")
	}
	long := strings.Repeat("k", maxSimpleString)
	for _, s := range []string{"No", "NULL", "NaN", "inf", "e1", "0x1f", "1.5", "2026-12-20", "...", "---", "a-", long, long + "k"} {
		check(t, s)
		check(t, around(s))
	}
	rapid.Check(t, func(t *rapid.T) { check(t, around(rapid.StringMatching(`[aenoxyN01/._: -]{0,4}`).Draw(t, "text"))) })
}

package custom

import (
	"encoding/hex"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// TestTargetsOfEveryOperation pins Item.Path, Item.Accesses and the filters that select each request.
func TestTargetsOfEveryOperation(t *testing.T) {
	samples, err := os.ReadFile("../../messages/jute/testdata/requests.txt")
	if err != nil {
		t.Fatal(err)
	}
	datadriven.RunTest(t, "testdata/targets", func(t *testing.T, _ *datadriven.TestData) string {
		var out strings.Builder
		for line := range strings.Lines(string(samples)) {
			var name, record string
			var r messages.Request
			if _, err := fmt.Sscan(line, &name, &r.Op, &record); err != nil {
				t.Fatal(err)
			}
			r.Body, _ = hex.DecodeString(record[len("0x"):])
			fmt.Fprintf(&out, "%s%s\n", name, describeTargets(r))
		}
		return out.String()
	})
}

func TestTargetsKnowTheSequentialFlags(t *testing.T) {
	for flags := int32(-1); flags < 16; flags++ {
		part := jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Flags: flags}}
		if got := Scope(part.Target().Reach) == ScopeSequential; got != stage.IsSequentialFlag(flags) {
			t.Errorf("a create with the flags %d counts as sequential: %v", flags, got)
		}
	}
}

func describeTargets(r messages.Request) string {
	item := Item{request: &r}
	item.translate()
	text := fmt.Sprintf("\n  path %q\n  accesses", item.Path())
	for _, a := range item.Accesses() {
		text += fmt.Sprintf(" %v(%q%s", a.Op, a.Path, []string{"", " children", " subtree", " sequential", " ephemerals"}[a.Scope])
		if a.Write {
			text += " write"
		}
		if a.Watch {
			text += " watch"
		}
		text += ")"
	}
	text += "\n  selected by any:" + selectingRoots(&r, nil)
	var seen []opSet
	for _, op := range messages.OpCodes() {
		if roots := selectingRoots(&r, []messages.OpCode{op}); roots != "" && !slices.Contains(seen, bit(op)) {
			text += fmt.Sprintf("; %v:%s", op, roots)
		}
		seen = append(seen, bit(op))
	}
	return text
}

func selectingRoots(r *messages.Request, ops []messages.OpCode) (list string) {
	for _, root := range []string{"/", "/a", "/a/b", "/a/b/c", "/a0000000001", "/ab", "/z", messages.SystemPath} {
		if m := newMatcher(Filter{Ops: ops, Paths: []string{root}}); m.item(r, nil) {
			list += " " + root
		}
	}
	return list
}

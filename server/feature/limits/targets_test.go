package limits

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// TestTargetsOfEveryOperation pins the paths of each request, and its cost for the limits of several subtrees.
func TestTargetsOfEveryOperation(t *testing.T) {
	samples, err := os.ReadFile("../../../messages/jute/testdata/requests.txt")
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
			fmt.Fprintf(&out, "%s%s\n", name, describeTargets(t, r))
		}
		return out.String()
	})
}

func describeTargets(t *testing.T, r messages.Request) string {
	var paths []string
	d := jute.NewDecoder(r.Body)
	for target := range jute.Targets(&d, r.Op) {
		paths = append(paths, target.Path)
	}
	text := fmt.Sprintf(" [%s] costs", strings.Join(paths, " "))
	for _, root := range []string{"/", "/a", "/a/b", "/a/b/c", "/a0000000001", "/ab", "/z", messages.SystemPath} {
		if cost := (&request{ids: ann, op: r.Op, body: r.Body}).cost(ruleFor(t, selector{Path: root})); cost > 0 {
			text += fmt.Sprintf(" %s=%d", root, cost)
		}
	}
	return text
}

package final

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// TestTargetsOfEveryOperation pins the traffic that is reported for each request, with a reply of 100 bytes.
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

func describeTargets(r messages.Request) (text string) {
	for _, client := range []string{"zookeeper", "keeper"} {
		r.Keeper = client == "keeper"
		text += " " + client + ":"
		new(encoder).observeReply(func(p engine.PathTraffic) { text += fmt.Sprintf(" %q=%d/%d", p.Path, p.In, p.Out) }, &r, 100)
	}
	return text
}

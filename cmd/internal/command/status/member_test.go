//go:build full

package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/feature/status"
)

func TestLeaveIsAdvisedOnlyIfItIsAllowed(t *testing.T) {
	for _, disabled := range []bool{false, true} {
		r := &status.Report{Writable: true, Members: []status.Member{{ID: 1}, {ID: 2, Facts: &status.Facts{ReconfigDisabled: disabled}}}}
		var out strings.Builder
		new(command).writeUnreachableHelp(&out, r, &r.Members[0])
		if text := out.String(); strings.Contains(text, "troupe leave 1") == disabled || strings.Contains(text, "reconfigEnabled") != disabled {
			t.Errorf("reconfiguration disabled: %v: %s", disabled, text)
		}
	}
}

func TestRoundTripsAreShown(t *testing.T) {
	r := &status.Report{Members: []status.Member{{ID: 1}, {ID: 2, RoundTripMs: 0.34}, {ID: 3, RoundTripMs: 200.2}}}
	const want = "round trip to the leader: 0.3 ms from server 2 · 200 ms from server 3"
	if got := metricLines(r)[0]; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMemberThatDoesNotServeShowsNoZeros(t *testing.T) {
	m := status.Member{ID: 2, State: status.Observer, LagZxids: new(int64), LagSeconds: new(int64), Facts: &status.Facts{Zxid: "0x0"}}
	rows := map[string]string{}
	for _, row := range details(&status.Report{}, &m) {
		rows[row[0]] = row[1]
	}
	if !strings.HasPrefix(rows["data"], "unknown") || !strings.HasPrefix(rows["zxid"], "unknown") || rows["behind"] != "-" {
		t.Error(rows)
	}
}

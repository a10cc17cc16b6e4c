//go:build full

package status

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/status"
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

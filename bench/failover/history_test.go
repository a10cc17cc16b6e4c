//go:build unix

package failover

import (
	"fmt"
	"strings"
	"testing"
)

// Each history starts with write 1 acknowledged at version 10. "send" sends a write, "break" replaces the connection, "error" is an error
// reply, and "3@12" observes write 3 at version 12. Only the last observation of an invalid history is wrong.
func TestHistory(t *testing.T) {
	for name, c := range map[string]struct {
		steps string
		valid bool
	}{
		"in order":                             {"send send 2@11 3@12 3@12", true},
		"repeated":                             {"send 2@12", false},
		"lost":                                 {"send send 2@11 3@11", false},
		"reordered":                            {"send send 2@12", false},
		"stale read":                           {"send 2@11 1@10", false},
		"read of a write that was never sent":  {"2@11", false},
		"repeated after its reply":             {"send 2@11 2@12", false},
		"in doubt and not executed":            {"send send break 1@10 send 4@11", true},
		"in doubt and partly executed":         {"send send break 2@11 send 4@12", true},
		"in doubt and executed after the read": {"send send break 1@10 send 4@13", true},
		"in doubt and repeated":                {"send send break 2@12", false},
		"in doubt with a gap":                  {"send send break 3@11", false},
		"in doubt and executed too late":       {"send break send 3@11 2@12", false},
		"gap between two connections":          {"send break send break 3@11", true},
		"gap after an error":                   {"send send error break 3@11", true},
		"lost after a reconnect":               {"send break send send 3@11 4@11", false},
	} {
		h := history{sent: 1, seen: 1, version: 10}
		var err error
		for _, step := range strings.Fields(c.steps) {
			if err != nil {
				t.Errorf("%s: failed before %s: %v", name, step, err)
			}
			switch step {
			case "send":
				h.sent++
			case "break":
				h.interrupt()
			case "error":
				h.reject()
			default:
				var write uint64
				var version int32
				if _, err := fmt.Sscanf(step, "%d@%d", &write, &version); err != nil {
					t.Fatal(err)
				}
				err = h.observe(write, h.sent, version)
			}
		}
		if (err == nil) != c.valid {
			t.Errorf("%s: got %v, want valid = %v", name, err, c.valid)
		}
	}
}

package peer

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Two servers have grown to three, and the operator has copied that list into a static file.
func TestOutdatedListAfterStaticCopy(t *testing.T) {
	parse := func(lines string) messages.Membership {
		m, err := messages.ParseMembership(strings.ReplaceAll(lines, " ", "\n"))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	const two, third = "server.1=a:1:2 server.2=b:1:2", " server.3=c:1:2"
	stored := persistence.Memberships{
		Configured: parse(two + third), Current: parse(two + third + " version=100000009"), Listed: []string{"1 2", "1 2 3"},
	}
	for list, want := range map[string]bool{
		two:                                   true,
		two + " version=100000001":            true,
		two + " version=100000009":            false,
		"server.1=0.0.0.0:1:2 server.2=b:1:2": true,
		"server.1=x:1:2 server.2=y:1:2":       false,
		"server.1=a:1:2":                      false,
	} {
		if got := isOutdated(parse(list), stored); got != want {
			t.Errorf("%s: outdated is %t", list, got)
		}
	}
}

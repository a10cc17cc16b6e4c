package peer

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

const (
	foundingList = "server.1=a:1:2"
	grownList    = foundingList + " server.2=b:1:2 server.3=c:1:2 version=100000009"
)

func membershipOfLines(t *testing.T, lines string) messages.Membership {
	t.Helper()
	m, err := messages.ParseMembership(strings.ReplaceAll(lines, " ", "\n"))
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// restartFounder returns the membership of a server that has grown from one member to three, and that restarts with a static list.
func restartFounder(t *testing.T, list string) *membership {
	grown := membershipOfLines(t, grownList)
	m := New(Config{Self: 1, Reconfig: true, Membership: membershipOfLines(t, list)})
	m.members.load(Files{MembersFound: true, Members: persistence.Memberships{Configured: grown, Current: grown, Listed: []string{"1"}}})
	return &m.members
}

// A member that missed the growth still reports the earlier quorum, which could elect a second leader.
func TestEditedAddressesYieldOnlyToTheStoredMembership(t *testing.T) {
	ms := restartFounder(t, "server.1=a:1:2 server.2=b:1:2 server.3=moved:1:2")
	if !strings.Contains(ms.Current().String(), "moved") {
		t.Fatalf("the edit is ignored: %v", ms.Current())
	}
	if ms.Commit(membershipOfLines(t, foundingList+" version=100000008")) {
		t.Error("an earlier quorum replaces the edited list")
	}
	if !ms.Commit(membershipOfLines(t, grownList)) {
		t.Error("the membership of the other members does not replace the edited list")
	}
}

// The founder's first list shares no address with the stored one if it has a wildcard. The founder must not become its own quorum.
func TestOldListOfOneMemberIsNotAMove(t *testing.T) {
	if got := restartFounder(t, "server.1=0.0.0.0:1:2").Current(); !got.Equal(membershipOfLines(t, grownList)) {
		t.Errorf("the membership is %v", got)
	}
}

package peer

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

func viewOf(members string) *MembershipView { return viewAt(1, membershipOf(members)) }

func viewAt(self messages.ServerID, members messages.Membership) *MembershipView {
	return &MembershipView{self: self, kept: persistence.Memberships{Configured: members, Current: members}}
}

func TestCommittedMembershipIsNotAProposal(t *testing.T) {
	v, next := viewOf("1,2,3"), membershipOf("1,2@1.1")
	v.Hear(next)
	v.Commit(next)
	if v.Heard().Version != 0 || v.Hear(next) {
		t.Errorf("the current membership is also known as the proposal %v", format(v.Heard()))
	}
}

func TestObserverStaysOneDuringAnotherServersChange(t *testing.T) {
	v := viewOf("1o,2,3")
	v.Propose(membershipOf("1o,2@1.1"))
	if !v.IsObserver() {
		t.Error("the observer has become a follower")
	}
}

// Only a demotion from voter to observer ends the search for a vote.
func TestVoteIsStillSoughtAfterBeingAddedAsAnObserver(t *testing.T) {
	v := viewOf("1,2")
	v.SeekVote()
	v.Commit(membershipOf("2@1.1"))
	v.Commit(membershipOf("1o,2@1.2"))
	if v.IsObserver() {
		t.Error("the server no longer seeks a vote")
	}
}

// The result is sorted by id, has each address once, and keeps the servers that are no longer members.
func TestFormerAddresses(t *testing.T) {
	got := formerAddresses(membershipOf("2/b,3/c"), membershipOf("1,2/b,4"), membershipOf("1"))
	if want := "2/b,3/c,4"; format(got) != want {
		t.Errorf("got %s, want %s", format(got), want)
	}
}

func TestIsQuorum(t *testing.T) {
	for _, c := range []struct {
		members       string
		servers       []messages.ServerID
		want, invalid bool
	}{
		{members: "1,2,3", servers: []messages.ServerID{1, 3}, want: true},
		{members: "1,2,3o", servers: []messages.ServerID{1, 3}},
		{members: "1,2!", servers: []messages.ServerID{1, 2}, invalid: true},
	} {
		if got, err := isQuorum(membershipOf(c.members), c.servers); got != c.want || (err != nil) != c.invalid {
			t.Errorf("servers %v of %s: %v, %v", c.servers, c.members, got, err)
		}
	}
}

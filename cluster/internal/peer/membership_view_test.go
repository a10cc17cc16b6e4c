package peer

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func membersOf(t testing.TB, version messages.Zxid, lines string) messages.Membership {
	t.Helper()
	m, err := messages.ParseMembership(lines)
	if err != nil {
		t.Fatal(err)
	}
	m.Version = version
	return m
}

const (
	oneToThree = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2"
	twoToFour  = "server.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2"
)

// A proposed membership counts beside the current one, until one of them is the current one or it turns out that the proposed
// one is not in the log.
func TestRosterCountsByBoth(t *testing.T) {
	first, next := membersOf(t, 5, oneToThree), membersOf(t, 9, twoToFour)
	r := viewAt(4, first)
	rules := func() (voters [][]messages.ServerID) {
		list, err := r.Rules()
		if err != nil {
			t.Fatal(err)
		}
		for _, rule := range list {
			voters = append(voters, rule.Voters())
		}
		return voters
	}
	if got := rules(); len(got) != 1 || r.IsMember() || r.IsObserver() {
		t.Errorf("%v, belongs %v, observes %v", got, r.IsMember(), r.IsObserver())
	}
	r.Propose(next)
	if got := rules(); len(got) != 2 ||
		!slices.Equal(got[0], []messages.ServerID{1, 2, 3}) || !slices.Equal(got[1], []messages.ServerID{2, 3, 4}) {
		t.Errorf("%v", got)
	}
	if others := r.Others(); !slices.Equal(others, []messages.ServerID{1, 2, 3}) {
		t.Errorf("others %v", others)
	}
	if r.Recovered(next.String()) || !r.Recovered(first.String()) || len(rules()) != 1 {
		t.Error("a proposal that isn't in the log")
	}
	r.Propose(next)
	if !r.Commit(next) || r.Commit(next) || r.Commit(first) || len(rules()) != 1 || !r.IsMember() || r.Current().Version != 9 {
		t.Errorf("current %v, %v", r.Current().Version, rules())
	}
	r.Propose(membersOf(t, 12, oneToThree))
	if !r.Commit(membersOf(t, 20, twoToFour)) || r.Proposed().Version != 0 {
		t.Error("a newer membership from elsewhere leaves the old proposal behind")
	}
}

// Who is no member follows without a vote; an observer that is to vote is no observer any more, for its vote is needed.
func TestRosterParts(t *testing.T) {
	observed := oneToThree + "\nserver.4=d:1:2:observer"
	r := viewAt(4, membersOf(t, 5, observed))
	if !r.IsObserver() {
		t.Error("an observer")
	}
	r.Propose(membersOf(t, 9, twoToFour))
	if r.IsObserver() {
		t.Error("an observer that is to vote")
	}
	r.Propose(membersOf(t, 10, oneToThree))
	if !r.IsObserver() {
		t.Error("an observer that is to go")
	}
	r.Commit(membersOf(t, 10, oneToThree))
	if r.IsObserver() || r.IsMember() {
		t.Error("one that has gone")
	}
}

// A server that has a change in its log and doesn't know of it counts it once another server reports that it was acknowledged.
// Another history's change never counts.
func TestRosterHearsOfItsOwnHistory(t *testing.T) {
	first, next := membersOf(t, 5, oneToThree), membersOf(t, 9, twoToFour)
	r := viewAt(1, first)
	r.Recovered(next.String())
	if r.Proposed().Version != 0 {
		t.Fatal("a copied tree's members count")
	}
	if !r.Hear(next) || r.Hear(next) || r.Proposed().Version != 9 || r.Heard().Version != 0 {
		t.Errorf("%v proposed, %v heard", r.Proposed().Version, r.Heard().Version)
	}
	if rules, err := r.Rules(); err != nil || len(rules) != 2 {
		t.Errorf("%d rules, %v", len(rules), err)
	}
	r = viewAt(1, first)
	r.Recovered(first.String())
	if !r.Hear(next) || r.Proposed().Version != 0 || r.Heard().Version != 9 {
		t.Errorf("what is not in its log: %v proposed, %v heard", r.Proposed().Version, r.Heard().Version)
	}
}

// What was only heard of shows where to look and makes no quorum. With a leader it is forgotten.
func TestRosterHears(t *testing.T) {
	r := viewAt(4, membersOf(t, 5, oneToThree+"\nserver.4=d:1:2:observer"))
	heard := membersOf(t, 9, twoToFour+"\nserver.5=e:1:2")
	if !r.Hear(heard) || r.Hear(heard) || r.Hear(membersOf(t, 8, oneToThree)) {
		t.Error("news")
	}
	rules, err := r.Rules()
	if err != nil || len(rules) != 1 || r.IsObserver() || !slices.Equal(r.Others(), []messages.ServerID{1, 2, 3, 5}) ||
		len(r.Entries(5)) != 1 {
		t.Errorf("%d rules, observes %v, others %v", len(rules), r.IsObserver(), r.Others())
	}
	if !r.LeaderFound() || r.LeaderFound() || !r.IsObserver() || len(r.Entries(5)) != 0 {
		t.Error("it isn't forgotten")
	}
	r.Hear(heard)
	r.Commit(membersOf(t, 10, oneToThree))
	if r.Heard().Version != 0 {
		t.Error("a newer membership leaves it behind")
	}
}

// A member that is away while it is moved, again and again, or is removed and comes back elsewhere, is looked for where it has been.
func TestRosterRemembersFormerPlaces(t *testing.T) {
	r := viewAt(1, membersOf(t, 1, "server.1=a:1:2\nserver.2=b:1:2"))
	want := func(places ...string) {
		t.Helper()
		var got []string
		for _, at := range r.Former(2) {
			got = append(got, fmt.Sprintf("%s:%d:%d", at.Host, at.QuorumPort, at.ElectionPort))
		}
		if !slices.Equal(got, places) {
			t.Errorf("former places %v, want %v", got, places)
		}
	}
	want()
	r.Commit(membersOf(t, 2, "server.1=a:1:2\nserver.2=b:3:4"))
	want("b:1:2")
	r.Commit(membersOf(t, 3, "server.1=a:1:2"))
	want("b:3:4", "b:1:2")
	r.Commit(membersOf(t, 4, "server.1=a:1:2\nserver.2=b:1:2"))
	want("b:3:4")
	r = &MembershipView{self: 1, kept: r.Kept()}
	want("b:3:4")
	for i := range 2 * maxFormerAddresses {
		r.Commit(membersOf(t, messages.Zxid(5+i), fmt.Sprintf("server.1=a:1:2\nserver.2=b:%d:4", 10+i)))
	}
	if places := r.Former(2); len(places) != maxFormerAddresses || places[0].QuorumPort != 8+2*maxFormerAddresses || len(r.Former(1)) != 0 {
		t.Errorf("after many moves %v", places)
	}
}

// An observer that seeks a vote follows as if it were none, until a change of members makes it one on purpose.
func TestObserverThatSeeksVote(t *testing.T) {
	lines := func(role string) string { return oneToThree + "\nserver.4=d:1:2:" + role }
	r := viewAt(4, membersOf(t, 5, lines("observer")))
	if !r.IsObserver() {
		t.Error("an observer is none")
	}
	r.SeekVote()
	for i, step := range []struct {
		role     string
		observer bool
	}{{"observer", false}, {"participant", false}, {"observer", true}} {
		r.Commit(membersOf(t, messages.Zxid(6+i), lines(step.role)))
		if r.IsObserver() != step.observer {
			t.Errorf("after change %d to %s: observer %v", i, step.role, r.IsObserver())
		}
	}
}

// A server may hear of a change, receive it with a leader's history, and lose that leader before it has stored the membership.
func TestChangeThatWasHeardCountsOnceItIsLogged(t *testing.T) {
	current, next := membersOf(t, 5, oneToThree), membersOf(t, 9, twoToFour)
	for logged, want := range map[string]int{current.String(): 1, next.String(): 2} {
		r := viewAt(3, current)
		r.Hear(next)
		r.Recovered(logged)
		r.countHeard()
		if rules, err := r.Rules(); err != nil || len(rules) != want {
			t.Errorf("with the log at %q, %d quorums count, want %d (%v)", logged, len(rules), want, err)
		}
	}
}

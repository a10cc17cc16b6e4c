package quorum

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

type serverIDs = []messages.ServerID

func isQuorum(rule Rule, ids serverIDs) bool {
	return rule.Quorum(func(id messages.ServerID) bool { return slices.Contains(ids, id) })
}

func TestHierarchicalWeights(t *testing.T) {
	rule, err := NewHierarchical([][]messages.ServerID{{5, 4}, {3, 1, 2}}, map[messages.ServerID]int{2: 0, 4: MaxWeight})
	if err != nil {
		t.Fatal(err)
	}
	if got := rule.Voters(); !slices.Equal(got, serverIDs{1, 2, 3, 4, 5}) {
		t.Errorf("voters %v, want 1 to 5 in ascending order", got)
	}
	for id, want := range map[messages.ServerID]struct{ votes, mayLead bool }{
		1: {true, true}, 2: {true, false}, 4: {true, true}, 6: {false, false},
	} {
		if rule.Votes(id) != want.votes || rule.MayLead(id) != want.mayLead {
			t.Errorf("server %d: votes %v, may lead %v, want %+v", id, rule.Votes(id), rule.MayLead(id), want)
		}
	}
	if !isQuorum(rule, serverIDs{1, 3, 4}) || isQuorum(rule, serverIDs{1, 2, 4, 5}) || isQuorum(rule, serverIDs{1, 2, 3, 5}) {
		t.Error("a quorum must consist of the servers 1, 3 and 4")
	}
}

func TestRuleOf(t *testing.T) {
	const servers = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2\nserver.5=e:1:2\nserver.6=f:1:2:observer\n"
	for name, c := range map[string]struct {
		settings          string
		quorum, notQuorum serverIDs
	}{
		"majority": {"", serverIDs{1, 2, 3}, serverIDs{4, 5, 6}},
		"groups":   {"group.1=1:2:3\ngroup.2=4\ngroup.3=5\n", serverIDs{4, 5}, serverIDs{1, 2, 3}},
		"weights":  {"group.1=1:2:3:4:5\nweight.1=5\n", serverIDs{1}, serverIDs{2, 3, 4, 5}},
	} {
		members, err := messages.ParseMembership(servers + c.settings + "version=0")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		rule, err := RuleOf(members)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if !isQuorum(rule, c.quorum) || isQuorum(rule, c.notQuorum) {
			t.Errorf("%s: %v must be a quorum, and %v must not", name, c.quorum, c.notQuorum)
		}
	}
}

// A Rule from another package takes the general path, on which no quorum may exist at all.
func TestCommittedUpToWithoutAnyQuorum(t *testing.T) {
	if got := CommittedUpTo(struct{ Rule }{NewMajority(nil)}, nil); got != 0 {
		t.Errorf("committed up to %v, want 0", got)
	}
}

func TestAllocationsOfCommittedUpTo(t *testing.T) {
	rule := NewMajority(serverIDs{1, 2, 3, 4, 5})
	acked := func(id messages.ServerID) messages.Zxid { return messages.Zxid(id) }
	if n := testing.AllocsPerRun(100, func() { CommittedUpTo(rule, acked) }); n != 0 {
		t.Errorf("%v allocations with a majority rule, want 0", n)
	}
}

package recovery

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// A member whose address is missing from the book would count as lost.
func TestAddressOfAMember(t *testing.T) {
	for line, want := range map[string]string{
		"h:1:2": "h:9", "h:1:2;3": "h:3", "h:1:2;c:3": "c:3", "h:1:2;10.0.0.1:3": "10.0.0.1:3", "h:1:2;0.0.0.0:3": "h:3",
		"h:1:2;localhost:3": "h:3", "h:1:2;127.0.0.1:3": "h:3", "localhost:1:2;127.0.0.2:3": "127.0.0.2:3",
	} {
		b := AddressBook{ClientPort: 9}
		b.addLines([]string{"invalid", "server.1=" + line}, false)
		if len(b.Addresses) != 1 || b.Addresses[0].Client != want {
			t.Errorf("%s has the addresses %+v, want %s", line, b.Addresses, want)
		}
	}
}

func TestAddressBookKeepsEveryDistinctAddress(t *testing.T) {
	var b AddressBook
	b.AddReport(&Report{
		Addresses: []Address{
			{ID: 1, Election: "a:2", Client: "a:3", Guessed: true},
			{ID: 2, Election: "b:2"},
			{ID: 3, Election: "c:2", Client: "c:3"},
			{ID: 3, Election: "c:2", Client: "c:4", Guessed: true},
			{ID: 4, Election: "d:2", Client: "d:9", Guessed: true},
			{ID: 4, Election: "d:2"},
			{ID: 5, Election: "d:4"},
			{ID: 6, Election: "a:4", Former: true},
			{Client: "b:7"},
		},
	})
	b.AddClients([]string{"a:3", "b:3", "c:5", "d:3", "c:3"})
	want := []Address{
		{ID: 1, Election: "a:2", Client: "a:3"},
		{ID: 2, Election: "b:2", Client: "b:3"},
		{ID: 3, Election: "c:2", Client: "c:3"},
		{ID: 4, Election: "d:2", Client: "d:9", Guessed: true},
		{ID: 5, Election: "d:4"},
		{ID: 6, Election: "a:4", Former: true},
		{Client: "b:7"}, {Client: "c:5"}, {Client: "d:3"},
	}
	if !slices.Equal(b.Addresses, want) {
		t.Errorf("the addresses are\n%+v, want\n%+v", b.Addresses, want)
	}
}

func TestAddressesInTheRosterAreQueried(t *testing.T) {
	var stopped persistence.Stopped
	stopped.Identity.Roster.Entries = []messages.RosterEntry{{Address: "invalid"}, {Address: "0.0.0.0:2"}, {Server: 3, Address: "c:2"}}
	var b AddressBook
	b.AddStopped(&stopped)
	if !slices.Equal(b.Addresses, []Address{{ID: 3, Election: "c:2", Former: true}}) {
		t.Errorf("the addresses are %+v", b.Addresses)
	}
}

func TestWildcardIsReplacedWithAnAddressFromTheSameEnsemble(t *testing.T) {
	states := of(9, 9, 7, 7, 7)
	for i, line := range []string{"server.1=0.0.0.0:", "server.1=foreign:", "server.10=h10:"} {
		states[i].Members = strings.Replace(states[i].Members, "server.1=h1:", line, 1)
	}
	states[1].Excluded = cluster.ExcludedOlderEnsemble
	if _, order := Decide(states, 3); order == nil || !strings.HasPrefix(order.Members.Lines(), "server.1=h1:") {
		t.Errorf("ordered %+v", order)
	}
}

package join

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// movedMember returns member id of three, which has moved from oldN to newN.
func movedMember(t *testing.T, id messages.ServerID) *Move {
	t.Helper()
	stored, err := messages.ParseMembership("server.1=old1:1:2\nserver.2=old2:1:2\nserver.3=old3:1:2\nversion=100000000")
	line, lineErr := messages.ParseMember(id, fmt.Sprintf("new%d:1:2", id))
	if err != nil || lineErr != nil {
		t.Fatal(err, lineErr)
	}
	return &Move{Process: uint64(id), Line: line, Members: stored, Ensemble: 7, Directory: 10 + messages.DirectoryID(id)}
}

func TestMoveStep(t *testing.T) {
	for name, c := range map[string]struct {
		change func(second *Sighting)
		want   string // "start", "enter", or a part of the reason to wait
	}{
		"a quorum":         {func(*Sighting) {}, "start"},
		"a leader":         {func(s *Sighting) { s.Presence.Leader = 3 }, "enter"},
		"no response":      {func(s *Sighting) { s.Presence = Presence{} }, "servers [2 3] respond neither"},
		"another ensemble": {func(s *Sighting) { s.Presence.Ensemble, s.Presence.Leader = 8, 2 }, "servers [2 3] respond neither"},
		"a lost disk":      {func(s *Sighting) { s.Presence.Excluded = true }, "servers [3] respond neither"},
		"another token":    {func(s *Sighting) { *s = Sighting{wrongToken: true, Problem: "different join token"} }, "different join token"},
		"the original":     {func(s *Sighting) { s.Presence.ID = 1 }, "is a copy"},
		"another copy":     {func(s *Sighting) { s.Presence.Place.Copy = true }, "is a copy"},
		"a link":           {func(s *Sighting) { s.Presence.Place.Linked = []int{1} }, "still connected"},
		"a replacement": {func(s *Sighting) {
			s.Presence.Leader, s.Presence.Place.Entries = 2, []messages.RosterEntry{{Server: 1, Directory: 99, Version: 1}}
		}, "was replaced"},
	} {
		m, second := movedMember(t, 1), Sighting{Address: "new2:2", Presence: movedMember(t, 2).presence()}
		c.change(&second)
		if d := m.step([]Sighting{second}, 0); d.start {
			t.Errorf("%s: it does not wait for the third member", name)
		}
		d := m.step([]Sighting{second}, 2*moveListenMs)
		if d.start != (c.want == "start") || (d.enter != "") != (c.want == "enter") || d.waits != "" && !strings.Contains(d.waits, c.want) {
			t.Errorf("%s: decided %+v, want %q", name, d, c.want)
		}
	}
}

// If every voter responds, no absent server can know of a replacement. An absent observer does not matter.
func TestMoveWithAllVotersPresent(t *testing.T) {
	m := movedMember(t, 1)
	m.Members = m.Members.With(messages.Member{ID: 4, Role: messages.Observer, Addresses: []messages.MemberAddress{{Host: "old4"}}})
	var round []Sighting
	for _, id := range []messages.ServerID{2, 3} {
		other := movedMember(t, id)
		other.Empty = true
		round = append(round, Sighting{Presence: other.presence()})
	}
	m.step(round, 0)
	if d := m.step(round, 2*moveListenMs); !d.start {
		t.Errorf("decided %+v", d)
	}
}

// An interrupted move has changed the id of the directory from 5 to 11.
func TestInterruptedMoveNoticesAReplacement(t *testing.T) {
	for listed, want := range map[messages.DirectoryID]bool{5: true, 11: true, 99: false} {
		m, second := movedMember(t, 1), movedMember(t, 2)
		m.Renewed, m.Entries = true, []messages.RosterEntry{{Server: 1, Directory: 5, Version: 1}}
		second.Entries = []messages.RosterEntry{{Server: 1, Directory: listed, Version: 2}}
		round := []Sighting{{Presence: second.presence()}}
		m.step(round, 0)
		if d := m.step(round, 2*moveListenMs); d.start != want {
			t.Errorf("with directory %v in the roster, decided %+v", listed, d)
		}
	}
}

// A copy must not take over when the original is restarted.
func TestCopyNeverStarts(t *testing.T) {
	m, original, leader := movedMember(t, 1), movedMember(t, 1).presence(), movedMember(t, 2).presence()
	original.Process, leader.Leader = 99, 2
	m.step([]Sighting{{Address: "old1:2", Presence: original}}, 0)
	if d := m.step([]Sighting{{Address: "old2:2", Presence: leader}}, 2*moveListenMs); d.waits == "" || !m.presence().Place.Copy {
		t.Errorf("decided %+v", d)
	}
}

// Only the operator knows which of two directories has the latest data, so every waiting server names the restart.
func TestCopyAdviceNamesTheRestart(t *testing.T) {
	m, surplus := movedMember(t, 1), movedMember(t, 1).presence()
	surplus.Process = 99
	m.step([]Sighting{{Address: "new2:2", Presence: surplus}}, 0)
	second := movedMember(t, 2)
	round := []Sighting{{Address: "new2:2", Presence: second.presence()}}
	if d := m.step(round, 2*moveListenMs); !strings.Contains(d.waits, "restart this") {
		t.Errorf("server 1 decided %+v", d)
	}
	d := second.step([]Sighting{{Address: "new1:2", Presence: m.presence()}}, 0)
	if !strings.Contains(d.waits, "If the server at new1:2 has the member's latest data, restart it") {
		t.Errorf("server 2 decided %+v", d)
	}
}

func TestMembersExchangeAddresses(t *testing.T) {
	stored, err := messages.ParseMembership("server.1=a:1:2;3\nserver.2=b:1:2;3\nserver.3=c:1:2;3\nversion=100000000")
	if err != nil {
		t.Fatal(err)
	}
	first, second := stored.Members[0], stored.Members[1]
	first.Addresses, second.Addresses = second.Addresses, first.Addresses
	want := stored.With(first).With(second)
	got, err := stored.Change(readdress([]messages.Member{first, second}, stored.Version), messages.ChangeRules{}, stored.Version+1)
	if err != nil || got.Lines() != want.Lines() {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestMoveToAStoredAddressWaitsWhileThereIsALeader(t *testing.T) {
	m, leader := movedMember(t, 1), movedMember(t, 3).presence()
	m.Line.Addresses, leader.Leader = m.Members.Members[1].Addresses, 3
	round := []Sighting{{Address: "new3:2", Presence: leader}}
	if d := m.step(round, 0); d.enter != "" || !strings.Contains(d.waits, "address of server 2") {
		t.Errorf("decided %+v", d)
	}
}

func TestAnsweredByOther(t *testing.T) {
	for name, c := range map[string]struct {
		member   messages.ServerID
		response Presence
		want     bool
	}{
		"another member":          {1, Presence{Process: 2, ID: 2}, true},
		"the original":            {1, Presence{Process: 99, ID: 1}, false},
		"a server without an id":  {1, Presence{Process: 99}, false},
		"the requester":           {1, Presence{Process: 1, ID: 1}, false},
		"the requester's address": {2, Presence{Process: 3, ID: 3}, false},
	} {
		if got := answeredByOther(c.member, Request{Process: 1, ID: 1}, c.response); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestLeaderMovesOnlyAdmittedDirectories(t *testing.T) {
	second := movedMember(t, 2)
	s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, State: messages.Leading, Members: second.Members}, Phase: zab.PhaseBroadcast}
	roster := messages.Roster{Entries: []messages.RosterEntry{{Server: 2, Directory: 12}}}
	for directory, want := range map[messages.DirectoryID]int{12: 1, 99: 0} {
		p := second.presence()
		p.Place.Started, p.Place.Directory = true, directory
		if dial, commit := relocations(s, roster, []Sighting{{Presence: p}}); len(dial) != want || len(commit) != want {
			t.Errorf("directory %v: dials %v and commits %v", directory, dial, commit)
		}
	}
}

func TestRunningMemberKeepsItsAddress(t *testing.T) {
	second := movedMember(t, 2)
	s := cluster.Status{PeerStatus: cluster.PeerStatus{ID: 1, Leader: 1, Members: second.Members}}
	for name, c := range map[string]struct {
		atOldAddress Presence
		want         bool
	}{
		"the original":         {Presence{Process: 99, ID: 2, Leader: 1}, true},
		"the same process":     {Presence{Process: 2, ID: 2, Leader: 1}, false},
		"another member":       {Presence{Process: 3, ID: 3, Leader: 1}, false},
		"a replaced directory": {Presence{Process: 99, ID: 2, Excluded: true}, false},
	} {
		look := func(address string) (Presence, error) {
			if address != "old2:2" {
				t.Errorf("%s: queried %s", name, address)
			}
			return c.atOldAddress, nil
		}
		if got := stillRuns(s, second.presence(), look); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

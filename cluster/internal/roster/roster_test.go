package roster

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// ensemble returns a confirmed roster in which server N runs on host N of the given domain and has the Nth of the given directories.
func ensemble(id messages.EnsembleID, createdMs int64, domain string, directories ...messages.DirectoryID) messages.Roster {
	r := messages.Roster{Ensemble: id, CreatedMs: createdMs, Epoch: 1, Confirmed: true}
	for i, d := range directories {
		address := fmt.Sprintf("zk%d.%s:2888:3888", i+1, domain)
		r = Write(r, messages.RosterEntry{Server: messages.ServerID(i + 1), Address: address, Directory: d, Admitted: d != 0}, 1)
	}
	return r
}

func member(server messages.ServerID, r messages.Roster) *messages.Credentials {
	e, _ := Entry(r, server)
	return &messages.Credentials{Server: server, Directory: e.Directory, Roster: r, Admitted: true, Member: true}
}

func TestStanding(t *testing.T) {
	r := Write(ensemble(7, 1, "a", 11, 12, 0), messages.RosterEntry{Server: 5, Directory: 15}, 2)
	for name, c := range map[string]struct {
		credentials messages.Credentials
		want        Standing
	}{
		"admitted":                      {messages.Credentials{Server: 1, Directory: 11}, Voting},
		"emptied":                       {messages.Credentials{Server: 1, Directory: 99, Empty: true}, New},
		"emptied, with initialize":      {messages.Credentials{Server: 1, Directory: 99, Empty: true, Trusted: true}, Voting},
		"another member's directory":    {messages.Credentials{Server: 1, Directory: 12}, New},
		"no identity, id taken":         {messages.Credentials{Server: 1, Directory: 99, Member: true}, New},
		"replaced":                      {messages.Credentials{Server: 1, Directory: 99, Admitted: true, Member: true}, Replaced},
		"replaced, with initialize":     {messages.Credentials{Server: 1, Directory: 99, Admitted: true, Trusted: true}, Replaced},
		"being upgraded":                {messages.Credentials{Server: 3, Directory: 13, Member: true}, Voting},
		"listed, never seen, empty":     {messages.Credentials{Server: 3, Directory: 13, Empty: true}, New},
		"never listed, empty":           {messages.Credentials{Server: 4, Directory: 14, Empty: true}, Voting},
		"never listed, imported data":   {messages.Credentials{Server: 4, Directory: 14}, New},
		"admission in progress":         {messages.Credentials{Server: 5, Directory: 15}, New},
		"replacement still in progress": {messages.Credentials{Server: 5, Directory: 99, Admitted: true, Member: true}, Replaced},
	} {
		if got := StandingOf(&c.credentials, r); got != c.want {
			t.Errorf("%s: standing %d, want %d", name, got, c.want)
		}
	}
}

func TestMergeKeepsTheNewestEntries(t *testing.T) {
	base := ensemble(7, 1, "a", 11, 12, 13)
	a := Write(base, messages.RosterEntry{Server: 2, Directory: 22, Admitted: true}, 2)
	b := Write(base, messages.RosterEntry{Server: 3, Directory: 23, Admitted: true}, 3)
	merged := Merge(a, b)
	if !Equal(merged, Merge(b, a)) || merged.Entries[1].Directory != 22 || merged.Entries[2].Directory != 23 {
		t.Errorf("merged: %+v", merged)
	}
	if a.Entries[2].Directory != 13 {
		t.Error("Merge modified its argument")
	}
	if !Equal(Merge(a, ensemble(8, 1, "a", 31)), a) || !Equal(Merge(a, messages.Roster{Ensemble: 8, Epoch: 9}), a) {
		t.Error("Merge took entries of a foreign or unconfirmed roster")
	}
}

func TestCheckIsTheSameOnBothSides(t *testing.T) {
	old := ensemble(7, 1, "a", 11, 12, 13)
	now := Write(old, messages.RosterEntry{Server: 3, Directory: 23, Admitted: true}, 2)
	for name, c := range map[string]struct {
		a, b  *messages.Credentials
		text  string
		retry bool
	}{
		"a member that missed the replacement": {member(2, old), member(3, now), "", false},
		"another ensemble":                     {member(2, now), member(3, ensemble(8, 1, "b", 31, 32, 33)), "ensemble id mismatch", false},
		"the replaced directory":               {member(2, now), member(3, old), "was replaced", false},
		"a new directory that would vote":      {member(2, now), &messages.Credentials{Server: 1, Directory: 99}, "withdraw", true},
		"a new directory that abstains":        {member(2, now), &messages.Credentials{Server: 1, Directory: 99, Roster: now}, "", false},
	} {
		err := Check(c.a, c.b)
		if (err == nil) != (c.text == "") || !strings.Contains(fmt.Sprint(err), c.text) || errors.Is(err, ErrRetry) != c.retry {
			t.Errorf("%s: %v", name, err)
		}
		if other := Check(c.b, c.a); fmt.Sprint(other) != fmt.Sprint(err) {
			t.Errorf("%s: one side has %v, the other %v", name, err, other)
		}
	}
}

func TestClaims(t *testing.T) {
	older := member(2, ensemble(7, 100, "a", 11, 12, 13))
	for name, c := range map[string]struct {
		own  messages.Roster
		want bool
	}{
		"bootstrapped alone at a member's address":  {ensemble(8, 200, "a", 21), true},
		"bootstrapped by an emptied majority":       {ensemble(8, 200, "a", 21, 0, 23), true},
		"an old volume in a rebuilt ensemble":       {ensemble(8, 200, "a", 21, 22, 23), false},
		"a volume of an ensemble on other machines": {ensemble(8, 200, "b", 21), false},
		"the other ensemble is newer":               {ensemble(8, 50, "a", 21), false},
	} {
		if got := Claims(older, member(1, c.own)); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// Server 1 returns with the directory 11, which was admitted once. It is barred only if another directory has replaced it.
func TestStandingAfterARollCall(t *testing.T) {
	entry := func(server messages.ServerID, d messages.DirectoryID, admitted bool) messages.RosterEntry {
		return messages.RosterEntry{Server: server, Directory: d, Admitted: admitted}
	}
	before := ensemble(7, 1, "a", 11, 12, 13)
	for name, c := range map[string]struct {
		roster messages.Roster
		want   Standing
	}{
		"the directories were swapped":        {Write(Write(before, entry(1, 12, true), 2), entry(2, 11, true), 2), New},
		"it was replaced, and later moved":    {Write(Write(before, entry(1, 99, true), 2), entry(2, 11, true), 3), Replaced},
		"it and its copy await the admission": {Write(Write(before, entry(1, 11, false), 2), entry(2, 11, false), 2), New},
	} {
		if got := StandingOf(&messages.Credentials{Server: 1, Directory: 11, Admitted: true, Member: true}, c.roster); got != c.want {
			t.Errorf("%s: standing %d, want %d", name, got, c.want)
		}
	}
}

package roster

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// An entry that is written in a later epoch must win against every entry of an earlier one, even if its writer never saw that entry.
func TestWriteAssignsTheHighestVersion(t *testing.T) {
	var r messages.Roster
	var f Features
	for _, step := range []struct {
		server messages.ServerID
		epoch  uint32
		want   messages.Zxid
	}{
		{2, 1, messages.MakeZxid(1, 1)},
		{1, 1, messages.MakeZxid(1, 2)},
		{2, 1, messages.MakeZxid(1, 3)},
		{3, 4, messages.MakeZxid(4, 1)},
		{1, 2, messages.MakeZxid(4, 2)},
	} {
		r = Write(r, messages.RosterEntry{Server: step.server}, step.epoch)
		if e, _ := Entry(r, step.server); e.Version != step.want {
			t.Errorf("%+v: the roster entry has version %v", step, e.Version)
		}
		f = f.Write(step.server, messages.FeatureSeen, step.epoch)
		if e := f.entry(step.server); e.Version != step.want {
			t.Errorf("%+v: the feature entry has version %v", step, e.Version)
		}
	}
}

func TestEqualDetectsDifferences(t *testing.T) {
	for name, change := range map[string]func(*messages.Roster){
		"ensemble id": func(r *messages.Roster) { r.Ensemble++ },
		"epoch":       func(r *messages.Roster) { r.Epoch++ },
		"confirmed":   func(r *messages.Roster) { r.Confirmed = false },
		"entry":       func(r *messages.Roster) { r.Entries[1].Admitted = false },
	} {
		changed := ensemble(7, 1, "a", 11, 12)
		change(&changed)
		if Equal(ensemble(7, 1, "a", 11, 12), changed) {
			t.Errorf("%s: the rosters are equal", name)
		}
	}
}

func TestUnconfirmedRostersDoNotConflict(t *testing.T) {
	confirmed, unconfirmed := ensemble(7, 1, "a", 11), messages.Roster{Ensemble: 8}
	if Conflict(confirmed, unconfirmed) || Conflict(unconfirmed, confirmed) {
		t.Error("an unconfirmed roster conflicts with a confirmed one")
	}
}

func TestMergeKeepsOwnEntries(t *testing.T) {
	own, replacement := ensemble(7, 1, "a", 11, 12), messages.RosterEntry{Server: 2, Directory: 22}
	unconfirmed := Write(own, replacement, 2)
	unconfirmed.Confirmed = false
	for name, other := range map[string]messages.Roster{
		"a newer entry in an unconfirmed roster": unconfirmed,
		"a newer entry of another ensemble":      Write(ensemble(8, 1, "a", 11, 12), replacement, 2),
		"an entry with the same version":         ensemble(7, 1, "a", 11, 22),
	} {
		if merged := Merge(own, other); !Equal(merged, own) {
			t.Errorf("%s: merged to %+v", name, merged)
		}
	}
}

// A directory that was admitted earlier counts as replaced only if the roster names a different directory.
func TestAdmittedDirectoryWithoutASuccessorIsNotReplaced(t *testing.T) {
	r := Write(ensemble(7, 1, "a", 11, 0), messages.RosterEntry{Server: 3, Directory: 13}, 2)
	for name, c := range map[string]struct {
		credentials messages.Credentials
		want        Standing
	}{
		"the entry names no directory":    {messages.Credentials{Server: 2, Directory: 12, Admitted: true, Member: true}, Voting},
		"the directory is admitted again": {messages.Credentials{Server: 3, Directory: 13, Admitted: true, Member: true}, New},
	} {
		if got := StandingOf(&c.credentials, r); got != c.want {
			t.Errorf("%s: standing %d, want %d", name, got, c.want)
		}
	}
}

func TestClaimsComparesAgeAndAddresses(t *testing.T) {
	older := ensemble(7, 100, "a", 11, 12)
	moved := messages.RosterEntry{Server: 2, Address: "elsewhere:2888:3888", Directory: 22, Admitted: true}
	unaddressed := messages.RosterEntry{Server: 1, Directory: 21, Admitted: true}
	for name, c := range map[string]struct {
		other, own messages.Roster
		want       bool
	}{
		"the same ensemble":                 {older, ensemble(7, 200, "a", 11), false},
		"created in the same millisecond":   {older, ensemble(8, 100, "a", 21), false},
		"created one millisecond later":     {older, ensemble(8, 101, "a", 21), true},
		"the other id is in use elsewhere":  {older, Write(ensemble(8, 200, "a", 21), moved, 2), true},
		"neither has this server's address": {Write(older, unaddressed, 2), Write(ensemble(8, 200, "a"), unaddressed, 2), false},
	} {
		if got := Claims(member(2, c.other), member(1, c.own)); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestAllocationsOfMergingKnownFeatures(t *testing.T) {
	f := Features{}.Write(1, messages.FeatureSeen, 1).Write(2, messages.FeatureSeen, 1)
	if n := testing.AllocsPerRun(100, func() { f = f.Merge(f) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

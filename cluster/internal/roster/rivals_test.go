package roster

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestRebuiltEnsembleStopsOnlyForAQuorum(t *testing.T) {
	older := member(3, ensemble(7, 100, "a", 11, 12, 13))
	replace := func(r messages.Roster, id messages.ServerID) messages.Roster {
		return Write(r, messages.RosterEntry{Server: id, Address: "new:2888:3888", Directory: 30, Admitted: true}, 1)
	}
	unplaced := messages.RosterEntry{Server: 2, Directory: 22}
	empty, seeded := NewID(8, Empty), NewID(8, Seeded)
	for name, c := range map[string]struct {
		own             messages.Roster
		claimants       int
		stops, displace bool
	}{
		"the first host alone":             {ensemble(empty, 200, "a", 21), 1, true, false},
		"the first host, from a backup":    {ensemble(seeded, 200, "a", 21), 1, true, false},
		"an emptied majority":              {ensemble(empty, 200, "a", 21, 22, 0), 1, true, true},
		"a majority from a backup":         {ensemble(seeded, 200, "a", 21, 22, 0), 1, false, true},
		"the first host lists the others":  {ensemble(seeded, 200, "a", 21, 0, 0), 1, true, false},
		"a directory without an address":   {Write(ensemble(seeded, 200, "a", 21), unplaced, 1), 1, true, false},
		"the old server is not replaced":   {ensemble(empty, 200, "a", 21, 22, 0, 24), 1, true, true},
		"two directories are too few":      {replace(ensemble(empty, 200, "a", 21), 3), 1, true, false},
		"rebuilt with a new machine":       {replace(ensemble(empty, 200, "a", 21, 22), 3), 1, false, true},
		"two new machines, one old server": {replace(replace(ensemble(empty, 200, "a", 21), 2), 3), 1, false, false},
		"two new machines, an old quorum":  {replace(replace(ensemble(empty, 200, "a", 21), 2), 3), 2, true, false},
	} {
		own := member(1, c.own)
		stops, displace := Claims(older, own) && Supersedes(older, own, c.claimants), Displaced(older.Roster, c.own)
		if stops != c.stops || displace != c.displace {
			t.Errorf("%s: stops %v, resumes by itself %v", name, stops, displace)
		}
	}
}

func TestOnlyAnUpgradedEnsembleSucceeds(t *testing.T) {
	own := member(1, ensemble(7, 100, "a", 11, 12, 13))
	for origin, want := range map[Origin]bool{Upgraded: true, Seeded: false, Empty: false} {
		newer := ensemble(NewID(8, origin), 200, "a", 0, 22, 23)
		newer.Epoch = 5
		if other := member(2, newer); Succeeds(other, own) != want || Claims(own, other) == want {
			t.Errorf("origin %d: want succession %v, and a claim otherwise", origin, want)
		}
	}
}

// A directory adopts another ensemble id only if that ensemble is newer and waits for a directory at this server's address.
func TestNoSuccessionWithoutAVacancy(t *testing.T) {
	for name, change := range map[string]func(newer, former *messages.Roster){
		"the id is not confirmed":  func(newer, _ *messages.Roster) { newer.Confirmed = false },
		"the ensemble is older":    func(newer, _ *messages.Roster) { newer.CreatedMs = 50 },
		"it lists another address": func(newer, _ *messages.Roster) { newer.Entries[0].Address = "other:2888:3888" },
		"it has another directory": func(newer, _ *messages.Roster) { newer.Entries[0].Directory = 21 },
		"no address is known":      func(newer, former *messages.Roster) { newer.Entries[0].Address, former.Entries[0].Address = "", "" },
	} {
		newer, former := ensemble(NewID(8, Upgraded), 200, "a", 0, 22, 23), ensemble(7, 100, "a", 11, 12, 13)
		newer.Epoch = 5
		change(&newer, &former)
		if Succeeds(member(2, newer), member(1, former)) {
			t.Errorf("%s, but the directory adopts the id", name)
		}
	}
}

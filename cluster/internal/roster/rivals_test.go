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

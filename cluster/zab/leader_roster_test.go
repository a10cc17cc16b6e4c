package zab

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// Server 3 is connected but slow to promise the epoch, so servers 1 and 2 confirm the ensemble id without it.
func TestBootstrapAdmitsEveryExpectedServer(t *testing.T) {
	for name, c := range map[string]struct {
		expect   int
		member   bool // server 2 has served before, so this is not a bootstrap
		admitted bool
	}{
		"bootstrapExpect":      {expect: 3, admitted: true},
		"no bootstrapExpect":   {},
		"an existing ensemble": {expect: 3, member: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newTermOf(t, LeaderMembers{
				Rules:    []quorum.Rule{quorum.NewMajority([]messages.ServerID{1, 2, 3})},
				Identity: &LeaderIdentity{Credentials: messages.Credentials{Server: 1, Directory: 11}, NewID: 7, Expect: c.expect},
			}, 0, 0, 0)
			slow := &messages.Credentials{Server: 3, Directory: 33}
			r.l.introduce(2, &messages.Credentials{Server: 2, Directory: 22, Member: c.member})
			r.l.introduce(3, slow)
			r.info(2, 0)
			r.info(3, 0)
			r.saved(persistence.AcceptedEpochFile)
			r.promise(2, 0, 0)
			r.saved(persistence.CurrentEpochFile)
			stored := &messages.RosterAck{Serial: r.l.roster.published.Serial}
			r.l.rosterSaved(1, stored, r.now)
			r.l.rosterSaved(2, stored, r.now)
			if !r.l.roster.current.Confirmed {
				t.Fatalf("the ensemble id is not confirmed: %+v", r.l.roster.current)
			}
			if admitted := roster.StandingOf(slow, r.l.roster.current) == roster.Voting; admitted != c.admitted {
				t.Errorf("server 3 admitted: %v, want %v", admitted, c.admitted)
			}
		})
	}
}

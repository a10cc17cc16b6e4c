package sim

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
)

// The five invariants that operator actions must preserve, by their names in Result.Property. Equal digests, one leader per epoch and
// the durability of acknowledged writes are checked in every run (checks.go).
const (
	oneIdentity       = "identity"
	bootstrapOnce     = "bootstrap once"
	silenceIsNotDeath = "silence is not death"
	countersAdvance   = "counters advance"
	successIsVerified = "success is verified"
)

// mountedVolume is a volume used under a server id.
type mountedVolume struct {
	id     messages.ServerID
	volume *volume
}

// invariants is the state of the invariant checks.
type invariants struct {
	ensemble     messages.EnsembleID
	bootstrapped bool                          // a leader has served
	counted      map[messages.ServerID]*volume // the volume with which each member last served
	retired      map[mountedVolume]string      // volumes that must never serve again, with the reason
	named        map[messages.ServerID]bool    // members that the current procedure removes or replaces
	reported     []removal                     // reported removals that have not been checked yet
	recoveries   map[uint32]recoveryOrder      // ordered recoveries, by epoch
	recovered    uint32                        // epoch of the last recovery that took effect
	counters
}

func newInvariants() invariants {
	return invariants{
		counted: map[messages.ServerID]*volume{}, retired: map[mountedVolume]string{}, named: map[messages.ServerID]bool{},
		recoveries: map[uint32]recoveryOrder{}, counters: counters{seen: map[string][]counterState{}},
	}
}

// startsServing checks a server that starts a role, before its history is compared.
func (o *operator) startsServing(s *server, view *actors.View) {
	if s.standalone {
		return
	}
	last := view.Tree.LastZxid()
	if view.Role == stage.RoleLeader {
		o.checkBootstrap(s, last)
	}
	o.checkIdentity(s)
	o.startTimeline(s, last)
	s.applied = min(s.applied, o.history.last()) // later transactions were lost in a recovery
}

// checkIdentity checks that a serving server uses a directory that belongs to this ensemble and has not been replaced. A server counts
// toward quorums as soon as it serves, so from then on its directory replaces the one that was previously used with its server id.
func (o *operator) checkIdentity(s *server) {
	if !s.serving() {
		return
	}
	id := s.life.store.EnsembleID()
	if id == 0 && o.plan.growth.enabled && !s.life.store.Identity().Member {
		return // its disk was too full to copy the standalone server's data, so it follows in memory and does not vote
	}
	if o.ensemble = cmp.Or(o.ensemble, id); id == 0 || id != o.ensemble {
		o.fail(oneIdentity, "%s serves in ensemble %v, but the first leader served in %v", s.name, id, o.ensemble)
	}
	if s.volume.foreign {
		o.fail(oneIdentity, "%s serves with the disk of another ensemble", s.name)
	}
	if why, retired := o.retired[mountedVolume{s.id, s.volume}]; retired {
		o.fail(oneIdentity, "%s serves as server %d with a directory that %s", s.name, s.id, why)
	}
	if previous := o.counted[s.id]; previous != s.volume {
		if o.counted[s.id] = s.volume; previous != nil {
			o.retired[mountedVolume{s.id, previous}] = "was replaced"
			o.did(s, "new directory admitted")
		}
	}
}

// checkBootstrap checks a new leader. The first leader may start only after all expected servers have started, and no later leader may
// start without data.
func (o *operator) checkBootstrap(s *server, last messages.Zxid) {
	if o.bootstrapped {
		if last == 0 && o.history.last() != 0 {
			o.fail(bootstrapOnce, "%s leads a new, empty ensemble", s.name)
		}
		return
	}
	o.bootstrapped = true
	o.did(s, "ensemble bootstrapped")
	if o.plan.growth.enabled {
		o.checkFirstLeader(s, last)
	}
	if started := o.names(func(s *server) bool { return s.lives > 0 }); len(started) < o.plan.bootstrapExpect {
		o.fail(bootstrapOnce, "%s leads although only %v of %d expected servers have been started", s.name, started, o.plan.bootstrapExpect)
	}
}

// checkFounder checks a server with --join that has decided to bootstrap an ensemble.
func (o *operator) checkFounder(s *server) {
	if o.bootstrapped && o.counted[s.id] != nil {
		o.fail(bootstrapOnce, "%s bootstraps an ensemble as server %d, although that member has served before", s.name, s.id)
	}
}

// checkRemovals checks the reconfiguration with zxid z, which follows prev. A voter that the operator has not asked to remove may lose
// its vote only through members.removeAfter, and only if at least max(3, bootstrapExpect) voters remain.
func (o *operator) checkRemovals(prev, z messages.Zxid) {
	if _, recovers := o.recoveries[z.Epoch()]; recovers {
		return
	}
	voters := func(z messages.Zxid) []messages.ServerID {
		m, _ := messages.ParseMembership(o.history.at(messages.ConfigPath, z).data) // empty before the first reconfiguration
		return m.Voters()
	}
	left := voters(z)
	for _, id := range voters(prev) {
		switch {
		case slices.Contains(left, id) || o.named[id]:
		case o.plan.removeAfter == 0 || len(left) < max(3, o.plan.bootstrapExpect):
			o.fail(silenceIsNotDeath, "%v removes the voter %d without a request and leaves %v", z, id, left)
		default:
			o.stats.add("operator: silent member removed above the minimum")
		}
	}
}

// removal is a member that the leave command has reported as removed, with the version of the resulting membership.
type removal struct {
	id      messages.ServerID
	version messages.Zxid
}

// checkReportedRemovals checks that the history contains the reported removals. A removal that is newer than the history has only just
// been committed, and is checked later.
func (o *operator) checkReportedRemovals() {
	o.reported = slices.DeleteFunc(o.reported, func(r removal) bool {
		if r.version > o.history.last() {
			return false
		}
		m, err := messages.ParseMembership(o.history.at(messages.ConfigPath, r.version).data)
		if _, member := m.Member(r.id); err != nil || member || m.Version != r.version {
			o.fail(successIsVerified, "leave reported that server %d is removed as of %v, but the members then were %q", r.id, r.version, m)
		}
		return true
	})
}

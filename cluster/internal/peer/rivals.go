package peer

import (
	"fmt"
	"maps"
	"path"
	"time"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// rivals handles the servers of another ensemble that lists this server as a member. roster/rivals.go has the rules.
type rivals struct {
	m *Machine

	seenMs    map[claimant]int64 // when each running server of an older ensemble last tried to connect
	stoppedMs int64              // when this server last had a reason to stop, or was started
	checking  bool               // a claimCheckDue is scheduled
}

type claimant struct {
	ensemble messages.EnsembleID
	server   messages.ServerID
}

// claimCheckDue is the timer event of a server that an older ensemble has stopped.
type claimCheckDue struct{}

const (
	// claimTimeout is how long a server of an older ensemble counts as running after its last attempt to connect.
	claimTimeout = 10 * time.Second
	// claimCheckInterval is the time between two checks whether those servers are gone.
	claimCheckInterval = time.Second
)

func (r *rivals) start() {
	r.seenMs, r.stoppedMs = map[claimant]int64{}, r.m.nowMs()
	r.watch()
}

// count records a claimant and returns the number of running claimants of its ensemble.
func (r *rivals) count(other *messages.Credentials) (n int) {
	now := r.m.nowMs()
	maps.DeleteFunc(r.seenMs, func(_ claimant, at int64) bool { return now-at > claimTimeout.Milliseconds() })
	r.seenMs[claimant{other.Roster.Ensemble, other.Server}] = now
	for c := range r.seenMs { // iteration order does not matter
		if c.ensemble == other.Roster.Ensemble {
			n++
		}
	}
	return n
}

// judge updates the identity in memory after a handshake, and reports whether it has changed.
func (r *rivals) judge(other *messages.Credentials) bool {
	id := &r.m.identity
	own := id.credentials()
	if !id.Roster.Confirmed || !roster.Claims(other, own) {
		return false
	}
	by, displaced := id.SupersededBy, id.OlderDisplaced
	if roster.Supersedes(other, own, r.count(other)) {
		r.stoppedMs = r.m.nowMs()
		if by == 0 || displaced { // an ensemble that could serve takes precedence over one that cannot
			id.SupersededBy = other.Roster.Ensemble
		}
	}
	if id.SupersededBy == other.Roster.Ensemble {
		id.OlderDisplaced = roster.Displaced(other.Roster, id.known)
	}
	return by != id.SupersededBy || displaced != id.OlderDisplaced
}

// mayResume reports whether this server is stopped by an ensemble whose remaining servers are too few to elect a leader. Only then is their
// silence enough to resume, because otherwise they could be serving behind a partition.
func (r *rivals) mayResume() bool {
	return r.m.identity.SupersededBy != 0 && r.m.identity.OlderDisplaced
}

// watch schedules the next check if this server may resume by itself.
func (r *rivals) watch() {
	if r.mayResume() && !r.checking {
		r.checking = true
		r.m.after(claimCheckInterval, claimCheckDue{})
	}
}

// check resumes serving once the older ensemble's servers are gone. It may wait.
func (r *rivals) check() {
	m, id := r.m, &r.m.identity
	r.checking = false
	if r.mayResume() && m.nowMs()-r.stoppedMs > claimTimeout.Milliseconds() {
		next, older := id.Identity, id.SupersededBy
		next.SupersededBy, next.OlderDisplaced = 0, false
		id.store(next, func(err error) {
			if err != nil {
				id.logFailure(err)
				return
			}
			m.log(Warn, "the servers of the older ensemble are gone and cannot elect a leader; resuming", "ensemble", older)
			id.standingChanged()
		})
	}
	m.then(r.watch)
}

// exclusion returns the exclusion of a server that an older ensemble has stopped.
func (r *rivals) exclusion() *Exclusion {
	config, id := &r.m.config, &r.m.identity
	keep := "stop the older ensemble's servers, stop this server and remove " + path.Join(config.DataDir, persistence.IdentityFile)
	if id.OlderDisplaced {
		keep = fmt.Sprintf("stop the older ensemble's servers; this server resumes %v later", claimTimeout)
	}
	return &Exclusion{Kind: ExcludedOlderEnsemble, Reason: fmt.Sprintf("server %d belongs to ensemble %v, but the older ensemble %v lists "+
		"it as a member. To join the older ensemble, stop this server and %s. To keep this server's data instead, %s",
		config.Self, id.Roster.Ensemble, id.SupersededBy, roster.ResetRemedy, keep)}
}

// isSuccessor reports whether another server shows that this server's ensemble has continued under a newer id.
func (r *rivals) isSuccessor(other *messages.Credentials) bool {
	id := &r.m.identity
	// A server that has only heard of the former id may have helped to choose the newer one.
	chose := !id.Roster.Confirmed && id.Roster.Ensemble == other.Roster.Ensemble && roster.Conflict(id.known, other.Roster)
	return r.m.status.State == messages.Looking && (chose || roster.Succeeds(other, id.credentials()))
}

// adoptSuccessor gives up this directory's ensemble id. The directory is new to the successor, so it cannot outvote its members. It may
// wait.
func (r *rivals) adoptSuccessor(other *messages.Credentials) {
	id := &r.m.identity
	former, next := id.known.Ensemble, id.Identity
	if next.Roster.Confirmed {
		next.Roster, next.AdmittedAs, next.Member, next.Trusted, next.Indispensable = other.Roster, 0, false, false, false
	} else {
		id.known = other.Roster
	}
	id.store(next, func(err error) {
		if err != nil {
			id.logFailure(err)
			id.merge(other)
			return
		}
		r.m.log(Warn, "the ensemble received a new id while most members had none stored; joining it with a new data directory",
			"former", former, "ensemble", other.Roster.Ensemble)
		id.standingChanged()
	})
}

// yield resets this server if an older ensemble lists it as a member and its own tree is empty, so that it joins the older ensemble as a
// new member. It may wait.
func (r *rivals) yield() {
	m, id := r.m, &r.m.identity
	if id.SupersededBy == 0 || !m.data.Disposable() {
		return
	}
	m.log(Warn, "this server's own ensemble holds no nodes; discarding it to join the older ensemble", "ensemble", id.SupersededBy)
	check := func(err error) {
		if err != nil {
			m.halt(fmt.Errorf("discard the empty ensemble to join the older one: %w", err))
		}
	}
	m.then(
		func() { m.members.forget(check) },
		func() { m.onDisk(Clear{}, func(outcome Done) { check(outcome.Err) }) },
		func() { m.writeEpoch(persistence.CurrentEpochFile, 0, check) },
		func() { m.writeEpoch(persistence.AcceptedEpochFile, 0, check) },
		func() {
			id.known = messages.Roster{}
			id.store(persistence.Identity{Directory: id.Directory, Renewal: id.Renewal}, check)
		},
	)
}

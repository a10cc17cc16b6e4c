package cluster

import (
	"fmt"
	"maps"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// This file handles servers of another ensemble that lists this server as a member. roster/rivals.go has the rules.

const (
	// claimTimeout is how long a server of an older ensemble counts as running after its last attempt to connect.
	claimTimeout = 10 * time.Second
	// claimCheckInterval is the time between two checks whether those servers are gone.
	claimCheckInterval = time.Second
)

// claims records the running servers of older ensembles. Times are monotonic milliseconds.
type claims struct {
	seen      map[claimant]int64
	stoppedAt int64 // when this server last had a reason to stop, or was started
	checking  bool  // a claimCheck is scheduled
}

type claimant struct {
	ensemble messages.EnsembleID
	server   messages.ServerID
}

// claimCheck is the timer message of a server that an older ensemble has stopped.
type claimCheck struct{}

// add records a claimant and returns the number of running claimants of its ensemble.
func (c *claims) add(peer *messages.Credentials, now int64) (n int) {
	maps.DeleteFunc(c.seen, func(_ claimant, at int64) bool { return now-at > claimTimeout.Milliseconds() })
	c.seen[claimant{peer.Roster.Ensemble, peer.Server}] = now
	for other := range c.seen { // iteration order does not matter
		if other.ensemble == peer.Roster.Ensemble {
			n++
		}
	}
	return n
}

// judgeClaim updates the identity in memory after a handshake, and reports whether it has changed.
func (a *peerActor) judgeClaim(peer *messages.Credentials) bool {
	id, own := &a.identity, a.credentials()
	if !id.Roster.Confirmed || !roster.Claims(peer, own) {
		return false
	}
	by, displaced := id.SupersededBy, id.OlderDisplaced
	if roster.Supersedes(peer, own, id.claims.add(peer, a.m.now())) {
		if id.claims.stoppedAt = a.m.now(); by == 0 || displaced { // an ensemble that could serve takes precedence over one that cannot
			id.SupersededBy = peer.Roster.Ensemble
		}
	}
	if id.SupersededBy == peer.Roster.Ensemble {
		id.OlderDisplaced = roster.Displaced(peer.Roster, id.known)
	}
	return by != id.SupersededBy || displaced != id.OlderDisplaced
}

// watchClaims schedules the next claimCheck if this server may resume by itself.
func (a *peerActor) watchClaims(ctx actor.Context) {
	if id := &a.identity; id.SupersededBy != 0 && id.OlderDisplaced && !id.claims.checking {
		id.claims.checking = true
		self, root := ctx.Self(), a.m.rt.System.Root
		a.m.rt.Clock.After(claimCheckInterval, func() { root.Send(self, claimCheck{}) })
	}
}

// checkClaims resumes serving once the older ensemble's servers are gone. Their silence is enough only because they are too few to elect a
// leader.
func (a *peerActor) checkClaims(ctx actor.Context) {
	id := &a.identity
	id.claims.checking = false
	if id.SupersededBy != 0 && id.OlderDisplaced && a.m.now()-id.claims.stoppedAt > claimTimeout.Milliseconds() {
		next, older := id.Identity, id.SupersededBy
		next.SupersededBy, next.OlderDisplaced = 0, false
		if err := a.storeIdentity(next); err != nil {
			a.identityNotStored(err)
		} else {
			a.log.Warn().Stringer("ensemble", older).Msg("the servers of the older ensemble are gone and cannot elect a leader; resuming")
			a.standingChanged(ctx)
		}
	}
	a.watchClaims(ctx)
}

// olderEnsemble returns the exclusion of a server that an older ensemble has stopped.
func (a *peerActor) olderEnsemble() *Exclusion {
	id := &a.identity
	keep := "stop the older ensemble's servers, stop this server and remove " + a.identityFile()
	if id.OlderDisplaced {
		keep = fmt.Sprintf("stop the older ensemble's servers; this server resumes %v later", claimTimeout)
	}
	return &Exclusion{Kind: ExcludedOlderEnsemble, Reason: fmt.Sprintf("server %d belongs to ensemble %v, but the older ensemble %v lists "+
		"it as a member. To join the older ensemble, stop this server and %s. To keep this server's data instead, %s",
		a.m.Self.ID, id.Roster.Ensemble, id.SupersededBy, roster.ResetRemedy, keep)}
}

// adoptSuccessor gives up this directory's ensemble id if the ensemble has continued under a newer one, and reports whether it did. The
// directory is new to that ensemble, so it cannot outvote its members.
func (a *peerActor) adoptSuccessor(ctx actor.Context, peer *messages.Credentials) bool {
	id := &a.identity
	// A server that has only heard of the former id may have helped to choose the newer one.
	chose := !id.Roster.Confirmed && id.Roster.Ensemble == peer.Roster.Ensemble && roster.Conflict(id.known, peer.Roster)
	if a.status.State != messages.Looking || !chose && !roster.Succeeds(peer, a.credentials()) {
		return false
	}
	former, next := id.known.Ensemble, id.Identity
	if !next.Roster.Confirmed {
		id.known = peer.Roster
	} else {
		next.Roster, next.AdmittedAs, next.Member, next.Trusted, next.Indispensable = peer.Roster, 0, false, false, false
	}
	if err := a.storeIdentity(next); err != nil {
		a.identityNotStored(err)
		return false
	}
	a.log.Warn().Stringer("former", former).Stringer("ensemble", peer.Roster.Ensemble).
		Msg("the ensemble received a new id after it had run a release without identities; joining it with a new data directory")
	a.standingChanged(ctx)
	return true
}

// yieldToOlderEnsemble resets this server if an older ensemble lists it as a member and its own tree is empty, so that it joins the
// older ensemble as a new member. It returns the on-disk state to continue with.
func (a *peerActor) yieldToOlderEnsemble(disk *persistence.Recovered) (*persistence.Recovered, error) {
	id := &a.identity
	if id.SupersededBy == 0 || !disk.Disposable() {
		return disk, nil
	}
	a.log.Warn().Stringer("ensemble", id.SupersededBy).
		Msg("this server's own ensemble holds no nodes; discarding it to join the older ensemble")
	disk, err := a.m.Store.Clear(disk)
	if err != nil {
		return nil, err
	}
	for _, file := range []string{persistence.CurrentEpochFile, persistence.AcceptedEpochFile} {
		if err := a.epochs.save(a.m.Store, file, 0); err != nil {
			return disk, err
		}
	}
	id.known = messages.Roster{}
	return disk, a.storeIdentity(persistence.Identity{Directory: id.Directory, Renewal: id.Renewal})
}

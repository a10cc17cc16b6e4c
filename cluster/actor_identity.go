package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// The peer owns this server's identity. It presents the identity to other servers, learns from theirs, and stores the leader's roster.
// Package roster defines the rules, and actor_exclusion.go applies them.

// identity is the peer's knowledge of its ensemble and its data directory.
type identity struct {
	persistence.Identity
	// known is the stored roster merged with the rosters that other servers have presented. A server without a confirmed ensemble id keeps
	// the merged roster in memory only, because one of those servers may be running on the wrong volume.
	known messages.Roster
	empty bool // the directory held no transaction when the last search started
	gate  *gate

	attendance attendance
	claims     claims

	// saving is a roster update from the leader that could not be written yet.
	saving *zab.SaveRoster

	differs  string // why the tree differs from that of other members; empty if it does not
	outvoted bool   // a quorum agreed on a different tree

	standalone *persistence.StandaloneRun // nil unless the history ends with standalone transactions that no quorum has
	forked     string                     // why the ensemble's history conflicts with those transactions; empty if that is not known
}

// gate implements link.Gate with values that the peer publishes.
type gate struct {
	token  string
	own    atomic.Pointer[messages.Credentials]
	barred atomic.Pointer[Exclusion] // nil unless this server must refuse all links
	report func(serverMet)
}

type (
	// serverMet reports a handshake and its result to the peer.
	serverMet struct {
		credentials *messages.Credentials
		err         error
	}
	// retryRoster is the timer message to retry writing identity.saving.
	retryRoster struct{}
)

// rosterRetryInterval is the time between attempts to write the roster, for example on a full disk.
const rosterRetryInterval = time.Second

// Credentials implements link.Gate.
func (g *gate) Credentials() *messages.Credentials { return g.own.Load() }

// JoinToken returns the token with which links prove and check that a learner belongs to the ensemble.
func (g *gate) JoinToken() string { return g.token }

// Check implements link.Gate.
func (g *gate) Check(peer *messages.Credentials) (err error) {
	if peer != nil {
		err = roster.Check(g.own.Load(), peer)
		g.report(serverMet{peer, err})
	}
	if barred := g.barred.Load(); err == nil && barred != nil {
		err = errors.New(barred.Reason)
	}
	return err
}

// loadIdentity publishes the stored identity. It runs before the first link is accepted.
func (a *peerActor) loadIdentity(ctx actor.Context) {
	self, root := ctx.Self(), a.m.rt.System.Root
	stored := a.distinguishCopy(a.m.Store.Identity())
	a.identity = identity{Identity: stored, known: stored.Roster, gate: &gate{report: func(m serverMet) { root.Send(self, m) }}}
	a.identity.gate.token = a.m.JoinToken
	a.identity.attendance = attendance{credentials: map[messages.ServerID]*messages.Credentials{}, members: map[messages.ServerID]string{}}
	a.identity.claims = claims{seen: map[claimant]int64{}, stoppedAt: a.m.now()}
	a.watchClaims(ctx)
	a.m.Self.Gate, a.env.Self.Gate = a.identity.gate, a.identity.gate
	a.publishIdentity()
}

func (a *peerActor) credentials() *messages.Credentials {
	id, self := &a.identity, a.m.Self.ID
	soleVoter := id.Roster.Confirmed && slices.Equal(a.members.Current().Voters(), []messages.ServerID{self})
	trusted := id.Trusted && id.standalone == nil // standalone data must not outvote an existing ensemble
	if e, _ := roster.Entry(id.known, self); id.Indispensable && id.AdmittedAs == self && e.Directory == id.Directory && e.Admitted {
		trusted = true // this does not change the standing of an admitted directory, but shows a roll call that its history is complete
	}
	// An admission is void if the ensemble id that it came with is never confirmed.
	admitted := id.AdmittedAs == self && id.known.Confirmed && id.known.Ensemble == id.Roster.Ensemble
	return &messages.Credentials{
		Server: self, Directory: id.Directory, Roster: id.known, Empty: id.empty, Trusted: trusted || soleVoter || a.follows(),
		Admitted: admitted, Member: id.Member && (id.AdmittedAs == 0 || id.AdmittedAs == self),
	}
}

// publishIdentity updates the gate and the status.
func (a *peerActor) publishIdentity() {
	id, s := &a.identity, &a.status
	c := a.credentials()
	was := s.Excluded
	s.Directory, s.Ensemble, s.Excluded = id.Directory, 0, a.exclusion(c)
	if id.Roster.Confirmed {
		s.Ensemble = id.Roster.Ensemble
	}
	id.gate.own.Store(c)
	if a.barred() {
		id.gate.barred.Store(s.Excluded)
	} else {
		id.gate.barred.Store(nil)
	}
	if s.Excluded != nil && (was == nil || was.Kind != s.Excluded.Kind || was.Command != s.Excluded.Command) {
		a.logExclusion(s.Excluded)
	}
}

// storeIdentity makes a changed identity durable and then applies it.
func (a *peerActor) storeIdentity(next persistence.Identity) error {
	if next.Roster.Ensemble != a.identity.Roster.Ensemble {
		next.AdmittedAs = 0
	}
	if e, _ := roster.Entry(next.Roster, a.m.Self.ID); e.Directory == next.Directory && e.Admitted {
		next.AdmittedAs, next.Member, next.Trusted = a.m.Self.ID, true, false
	}
	if err := a.m.Store.SetIdentity(next); err != nil {
		return err
	}
	if next.Roster.Confirmed && !a.identity.Roster.Confirmed {
		a.log.Info().Stringer("ensemble", next.Roster.Ensemble).Stringer("directory", next.Directory).Msg("stored the ensemble id")
	}
	a.identity.Identity, a.identity.known = next, roster.Merge(next.Roster, a.identity.known)
	a.publishIdentity()
	a.show()
	return nil
}

// serverMet updates the identity from another server's credentials.
func (a *peerActor) serverMet(ctx actor.Context, m serverMet) {
	id, peer := &a.identity, m.credentials
	if m.err != nil && !errors.Is(m.err, roster.ErrRetry) {
		a.m.Board.PutRefusal(Refusal{Server: peer.Server, Ensemble: peer.Roster.Ensemble, Reason: m.err.Error(), AtMs: a.m.rt.Clock.WallMs()})
	}
	if a.follows() {
		return // this server has no vote and belongs to no ensemble until the takeover
	}
	if m.err == nil {
		id.attendance.credentials[peer.Server] = peer
	}
	if a.adoptSuccessor(ctx, peer) {
		return
	}
	voted, barred := a.mayVote(), a.barred()
	merged := roster.Merge(id.known, peer.Roster)
	if !a.judgeClaim(peer) && roster.Equal(merged, id.known) {
		return
	}
	id.known = merged
	a.watchClaims(ctx)
	a.publishIdentity()
	a.show()
	if voted != a.mayVote() || barred != a.barred() {
		a.standingChanged(ctx)
	}
	a.attendanceChanged(ctx)
	if next := id.Identity; next.Roster.Confirmed {
		next.Roster = id.known
		if err := a.storeIdentity(next); err != nil {
			a.identityNotStored(err)
		}
	}
}

func (a *peerActor) identityNotStored(err error) {
	engine.Limited(a.m.rt).On(&a.log, zerolog.ErrorLevel, "identity").Err(err).Msg("failed to store the ensemble's roster")
}

// saveRoster stores the leader's roster and acknowledges it.
func (r *role) saveRoster(ctx actor.Context, m *zab.SaveRoster, leave leaveFunc) {
	id, update := &r.identity, m.Update.Roster
	if id.known.Confirmed && id.known.Ensemble != update.Ensemble {
		leave(ctx, fmt.Sprintf("the leader proposed ensemble id %v, but %v is already confirmed", update.Ensemble, id.known.Ensemble), false)
		return
	}
	if r.status.State == messages.Leading && !id.Member && !id.known.Confirmed && id.standalone != nil {
		r.replicated() // the first leader publishes the roster only after a quorum has its history
	}
	next := id.Identity
	next.Roster, next.Indispensable = roster.Merge(update, id.known), next.Indispensable && r.indispensable()
	if err := r.storeIdentity(next); err != nil {
		r.identityNotStored(err)
		if id.saving == nil {
			self, root := ctx.Self(), r.m.rt.System.Root
			r.m.rt.Clock.After(rosterRetryInterval, func() { root.Send(self, retryRoster{}) })
		}
		id.saving = m
		return
	}
	id.saving = nil
	ctx.Send(r.pid, &messages.RosterAck{Serial: m.Update.Serial})
}

func (a *peerActor) retryRoster(ctx actor.Context) {
	if m := a.identity.saving; m != nil {
		a.identity.saving = nil
		if m.Generation == a.generation {
			a.state.receive(ctx, m)
		}
	}
}

// synchronized records that this server has an established leader's history. A leader from a release that predates identities never
// admits directories, but counts every follower toward its quorum. From then on the directory is therefore trusted, which lets it vote
// without admission, unless the history is in memory only.
func (a *peerActor) synchronized(onDisk bool) {
	id := &a.identity
	id.differs, id.forked, id.outvoted = "", "", false
	if onDisk {
		a.replicated()
	}
	if onDisk && !a.follows() {
		a.m.rt.System.Root.Send(a.epochPreparer, epochEstablished(a.epochs.current))
	}
	next := id.Identity
	next.Indispensable = onDisk && !a.follows() && a.indispensable()
	if onDisk && !a.follows() && next.AdmittedAs != a.m.Self.ID {
		next.Member, next.Trusted = true, next.Trusted || roster.StandingOf(a.credentials(), id.known) == roster.New
	}
	if err := a.storeIdentity(next); err != nil {
		a.identityNotStored(err)
		a.publishIdentity()
	}
}

// identifySearch updates the identity before an election. last is this server's last zxid.
func (a *peerActor) identifySearch(last messages.Zxid) {
	id := &a.identity
	id.empty = last == 0
	// A server that has carried out a recovery holds the ensemble's data, so its directory is admitted even if it was new or replaced
	// before.
	if mark := a.recovery; mark != nil && mark.Epoch == a.epochs.current && mark.Server == int(a.m.Self.ID) {
		next := id.Identity
		next.Member, next.SupersededBy, next.OlderDisplaced = true, 0, false
		if e, _ := roster.Entry(next.Roster, a.m.Self.ID); next.Roster.Confirmed && e.Version.Epoch() < mark.Epoch {
			e.Directory, e.Admitted = next.Directory, true
			next.Roster = a.forgetReturning(roster.Write(next.Roster, e, mark.Epoch), mark)
		}
		if err := a.storeIdentity(next); err != nil {
			a.identityNotStored(err)
		}
	}
	a.publishIdentity()
	if expect := a.bootstrapExpect(); expect > 1 && !id.Member && !id.known.Confirmed {
		engine.Limited(a.m.rt).On(&a.log, zerolog.InfoLevel, "bootstrap").Int("expect", expect).
			Msg("waiting for a member of an existing ensemble, or for all servers of a new one (bootstrapExpect)")
	}
}

func (a *peerActor) bootstrapExpect() int {
	return min(a.m.BootstrapExpect, len(a.members.Current().Members))
}

// leaderIdentity returns the identity that a leader starts with. digest is the digest of this server's tree.
func (a *peerActor) leaderIdentity(digest uint64) (*zab.LeaderIdentity, error) {
	rollCall := a.callsRoll()
	if !a.mayVote() && !rollCall {
		return nil, errors.New(a.status.Excluded.Reason)
	}
	if a.identity.attendance.answering && !a.mayLeadRollCall() {
		return nil, errors.New("this server lacks the ensemble's data, so another server must lead")
	}
	// Survivors learn the recovered membership from a vote, before they have the recovered history. If a survivor became leader before
	// receiving that history, the data chosen for the recovery would be discarded.
	if epoch := a.members.Current().Version.Epoch(); a.identity.Member && epoch >= a.epochs.current+messages.RecoveryGap {
		return nil, fmt.Errorf("the ensemble was recovered in epoch %d from another server's data, and that server must lead first: start it; "+
			"if it is lost too, stop all but one of the remaining survivors and run troupe recover again", epoch)
	}
	var b [8]byte
	if _, err := io.ReadFull(a.m.rt.Random, b[:]); err != nil {
		return nil, fmt.Errorf("generate an ensemble id: %w", err)
	}
	origin := roster.Seeded
	if a.identity.Member {
		origin = roster.Upgraded
	} else if a.identity.empty || a.m.Store.FromZooKeeper() { // an import needs no command, so it may be repeated by accident
		origin = roster.Empty
	}
	return &zab.LeaderIdentity{
		Credentials: *a.credentials(), NewID: roster.NewID(binary.BigEndian.Uint64(b[:]), origin), NowMs: a.m.rt.Clock.WallMs(),
		Expect: a.bootstrapExpect(), Digest: digest, Features: a.features(), Standalone: a.identity.standalone, RollCall: rollCall,
	}, nil
}

func (a *peerActor) identityFile() string {
	return path.Join(a.m.Store.Dir().EpochDir, persistence.IdentityFile)
}

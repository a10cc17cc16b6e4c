package peer

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
)

// identity is this server's knowledge of its ensemble and its data directory. It presents that knowledge to other servers, learns from
// theirs, and stores the leader's roster. Package roster defines the rules, and exclusion.go applies them.
type identity struct {
	persistence.Identity
	m *Machine

	// known is the stored roster merged with the rosters that other servers have presented. A server without a confirmed ensemble id keeps
	// the merged roster in memory only, because one of those servers may be running on the wrong volume.
	known messages.Roster
	// unsaved is a roster update from the leader that could not be written yet.
	unsaved *zab.SaveRoster

	empty         bool                       // the directory held no transaction when the last search started
	fromZooKeeper bool                       // see History
	standalone    *persistence.StandaloneRun // see History

	damage   *persistence.Doubt // why the files cannot be loaded; nil except in the state damaged
	differs  string             // why the tree differs from that of other members; empty if it does not
	outvoted bool               // a quorum agreed on a different tree
	forked   string             // why the ensemble's history conflicts with the standalone transactions; empty if that is not known
}

// rosterRetryDue is the timer event to retry writing identity.unsaved.
type rosterRetryDue struct{}

// rosterRetryInterval is the time between attempts to write the roster, for example on a full disk.
const rosterRetryInterval = time.Second

// load publishes the stored identity. It runs before the first link is accepted, and after a repair. It may wait.
func (id *identity) load(stored persistence.Identity) {
	id.Identity, id.known = stored, roster.Merge(stored.Roster, id.known)
	id.distinguishCopy()
	id.m.then(id.m.rivals.start, id.publish)
}

// distinguishCopy gives a directory a new id if it comes from another member, but has the id that is admitted for this server. That happens
// after a roll call has admitted several copies of one directory. The directory lacks what this server has acknowledged, so it must be new.
// It may wait.
func (id *identity) distinguishCopy() {
	m := id.m
	if id.AdmittedAs == 0 || id.AdmittedAs == m.config.Self || !id.admittedIn(id.Roster, id.Directory) {
		return
	}
	change := m.config.Random()&^1 | 2 // the id stays odd, so it is never 0
	id.Renewal, id.Directory = id.Renewal^change, id.Directory^messages.DirectoryID(change)
	id.AdmittedAs, id.Trusted, id.Indispensable = 0, false, false
	m.onDisk(WriteIdentity{id.Identity}, func(outcome Done) { id.logFailure(outcome.Err) })
}

// admittedIn reports whether a roster has admitted a directory for this server.
func (id *identity) admittedIn(r messages.Roster, directory messages.DirectoryID) bool {
	e, _ := roster.Entry(r, id.m.config.Self)
	return e.Directory == directory && e.Admitted
}

// knowsNoEnsemble reports whether this server has never been a member and has not heard of an existing ensemble.
func (id *identity) knowsNoEnsemble() bool { return !id.Member && !id.known.Confirmed }

func (id *identity) credentials() *messages.Credentials {
	m, self := id.m, id.m.config.Self
	soleVoter := id.Roster.Confirmed && slices.Equal(m.members.Current().Voters(), []messages.ServerID{self})
	trusted := id.Trusted && id.standalone == nil // standalone data must not outvote an existing ensemble
	if id.Indispensable && id.AdmittedAs == self && id.admittedIn(id.known, id.Directory) {
		trusted = true // this does not change the standing of an admitted directory, but shows a roll call that its history is complete
	}
	// An admission is void if the ensemble id that it came with is never confirmed.
	admitted := id.AdmittedAs == self && id.known.Confirmed && id.known.Ensemble == id.Roster.Ensemble
	return &messages.Credentials{
		Server: self, Directory: id.Directory, Roster: id.known, Empty: id.empty, Trusted: trusted || soleVoter || m.following.active(),
		Admitted: admitted, Member: id.Member && (id.AdmittedAs == 0 || id.AdmittedAs == self),
	}
}

// publish updates the credentials that links present, and the status.
func (id *identity) publish() {
	s, e := &id.m.status, ShowCredentials{Credentials: id.credentials()}
	was := s.Excluded
	s.Directory, s.Ensemble, s.Excluded = id.Directory, 0, id.exclusion(e.Credentials)
	if id.Roster.Confirmed {
		s.Ensemble = id.Roster.Ensemble
	}
	if id.barred() {
		e.Barred = s.Excluded.Reason
	}
	id.m.emit(e)
	if s.Excluded != nil && (was == nil || was.Kind != s.Excluded.Kind || was.Command != s.Excluded.Command) {
		id.logExclusion(s.Excluded)
	}
}

// store makes a changed identity durable, applies it if that succeeds, and then calls done. A directory that becomes a member stores
// its membership first. It may wait.
func (id *identity) store(next persistence.Identity, done func(error)) {
	m := id.m
	if next.Roster.Ensemble != id.Roster.Ensemble {
		next.AdmittedAs = 0
	}
	if id.admittedIn(next.Roster, next.Directory) {
		next.AdmittedAs, next.Member, next.Trusted = m.config.Self, true, false
	}
	if id.Member || !next.Member {
		id.write(next, done)
		return
	}
	m.members.bind(func(err error) {
		if err != nil {
			done(err)
			return
		}
		id.write(next, done)
	})
}

// write is the last step of store. It may wait.
func (id *identity) write(next persistence.Identity, done func(error)) {
	m := id.m
	m.onDisk(WriteIdentity{next}, func(outcome Done) {
		if outcome.Err != nil {
			done(outcome.Err)
			return
		}
		if next.Roster.Confirmed && !id.Roster.Confirmed {
			m.log(Info, "stored the ensemble id", "ensemble", next.Roster.Ensemble, "directory", next.Directory)
		}
		id.Identity, id.known = next, roster.Merge(next.Roster, id.known)
		id.publish()
		m.status.show()
		done(nil)
	})
}

// tryStore is like store, but only logs a failure. It may wait.
func (id *identity) tryStore(next persistence.Identity) { id.store(next, id.logFailure) }

// logFailure logs an error of a write, unless it is nil.
func (id *identity) logFailure(err error) {
	if err != nil {
		id.m.emit(Log{Level: Error, Message: "failed to store the ensemble's roster", Fields: []any{"error", err}, Limit: "identity"})
	}
}

// met updates the identity from another server's credentials. It may wait.
func (id *identity) met(e ServerMet) {
	m, other := id.m, e.Credentials
	if e.Err != nil && !errors.Is(e.Err, roster.ErrRetry) {
		m.emit(ShowRefusal(e))
	}
	if m.following.active() {
		return // this server has no vote and belongs to no ensemble until the takeover
	}
	if e.Err == nil {
		m.attendance.met(other)
	}
	if m.rivals.isSuccessor(other) {
		m.rivals.adoptSuccessor(other)
		return
	}
	id.merge(other)
}

// merge learns from another server's roster. It may wait.
func (id *identity) merge(other *messages.Credentials) {
	m := id.m
	voted, barred := id.mayVote(), id.barred()
	merged := roster.Merge(id.known, other.Roster)
	if !m.rivals.judge(other) && roster.Equal(merged, id.known) {
		return
	}
	id.known = merged
	m.rivals.watch()
	id.publish()
	m.status.show()
	if voted != id.mayVote() || barred != id.barred() {
		id.standingChanged()
	}
	m.then(m.attendance.changed, func() {
		if next := id.Identity; next.Roster.Confirmed {
			next.Roster = id.known
			id.tryStore(next)
		}
	})
}

// saveRoster stores the leader's roster and acknowledges it. It may wait.
func (id *identity) saveRoster(e *zab.SaveRoster) {
	m, update := id.m, e.Update.Roster
	if id.known.Confirmed && id.known.Ensemble != update.Ensemble {
		m.leave(because(fmt.Sprintf("the leader proposed ensemble id %v, but %v is already confirmed", update.Ensemble, id.known.Ensemble)))
		return
	}
	if m.status.leads() && id.knowsNoEnsemble() && id.standalone != nil {
		id.replicated() // the first leader publishes the roster only after a quorum has its history
	}
	m.then(func() {
		next := id.Identity
		next.Roster, next.Indispensable = roster.Merge(update, id.known), next.Indispensable && id.indispensable()
		id.store(next, func(err error) { id.rosterSaved(e, err) })
	})
}

func (id *identity) rosterSaved(e *zab.SaveRoster, err error) {
	if err == nil {
		id.unsaved = nil
		id.m.send(RoleActor, &messages.RosterAck{Serial: e.Update.Serial})
		return
	}
	id.logFailure(err)
	if id.unsaved == nil {
		id.m.after(rosterRetryInterval, rosterRetryDue{})
	}
	id.unsaved = e
}

// retryRoster may wait.
func (id *identity) retryRoster() {
	if e := id.unsaved; e != nil {
		id.unsaved = nil
		id.m.dispatch(e)
	}
}

// synchronized records that this server has an established leader's history. The directory is then a member's, unless the history is in
// memory only. It may wait.
func (id *identity) synchronized(onDisk bool) {
	m := id.m
	id.differs, id.forked, id.outvoted = "", "", false
	if onDisk {
		id.replicated()
	}
	m.then(func() {
		counts := onDisk && !m.following.active()
		if counts {
			m.emit(PrepareEpochs{After: m.epochs.Current})
		}
		next := id.Identity
		next.Indispensable = counts && id.indispensable()
		if counts && next.AdmittedAs != m.config.Self {
			next.Member = true
		}
		id.store(next, func(err error) {
			if err != nil {
				id.logFailure(err)
				id.publish()
			}
		})
	})
}

// beforeElection updates the identity before an election. last is this server's last zxid. It may wait.
func (id *identity) beforeElection(last messages.Zxid) {
	id.empty = last == 0
	id.admitAfterRecovery()
	id.m.then(id.publish, id.logMissingFounders)
}

// founders returns how many servers this one waits for to found an ensemble, or 0 if it knows of an ensemble or needs only a quorum.
func (id *identity) founders() int {
	if !id.knowsNoEnsemble() || id.m.following.active() {
		return 0
	}
	return id.bootstrapExpect()
}

func (id *identity) logMissingFounders() {
	m := id.m
	expect := id.founders()
	roll, differing := m.attendance.roll()
	if expect <= len(roll.Present) || len(roll.Absent()) == 0 || m.status.State != messages.Looking {
		return
	}
	text := "waiting for a member of an existing ensemble, or to bootstrap a new one: " +
		quorum.FoundingAdvice(roster.Servers(roll.Absent()), len(roll.Voters()), expect)
	if len(differing) > 0 {
		text += fmt.Sprintf("; the server.N lines of %s name other voters", roster.Servers(differing))
	}
	m.emit(Log{Level: Info, Message: text, Fields: []any{"expect", expect}, Limit: fmt.Sprint("bootstrap", roll.Absent(), differing)})
}

// bootstrapExpect returns how many servers must be present to found an ensemble. 0 means a quorum.
func (id *identity) bootstrapExpect() int {
	m := id.m
	current := id.m.members.Current()
	tookOver := m.following.mark.State == persistence.FollowingOver && !id.empty
	switch {
	case id.Renewal != 0 && id.Member: // it has had a roster
	case m.config.BootstrapExpect > len(current.Voters())/2: // a lower value is left over from a smaller ensemble
		return min(m.config.BootstrapExpect, len(current.Members))
	case id.Trusted, tookOver: // the file "initialize" exists, or ZooKeeper has stopped and clients are waiting
		return 0
	}
	return len(current.Voters())
}

// forLeader returns the identity that a leader starts with, without its digest. It returns an error if this server must not lead.
func (id *identity) forLeader() (*zab.LeaderIdentity, error) {
	m := id.m
	rollCall := m.attendance.callsRoll()
	if !id.mayVote() && !rollCall {
		return nil, errors.New(m.status.Excluded.Reason)
	}
	if m.attendance.answering && !m.attendance.mayLead() {
		return nil, errors.New("this server lacks the ensemble's data, so another server must lead")
	}
	// Survivors learn the recovered membership from a vote, before they have the recovered history. If a survivor became leader before
	// receiving that history, the data chosen for the recovery would be discarded.
	if epoch := m.members.Current().Version.Epoch(); id.Member && epoch >= m.epochs.Current+messages.RecoveryGap {
		return nil, fmt.Errorf("the ensemble was recovered in epoch %d from another server's data, and that server must lead first: start it; "+
			"if it is lost too, stop all but one of the remaining survivors and run troupe recover again", epoch)
	}
	origin := roster.Seeded
	switch {
	case id.Renewal != 0 && m.status.Recovery != nil: // all survivors have lost the id, so a lost minority must not outrank them
	case id.Member:
		origin = roster.Upgraded
	case id.empty, id.fromZooKeeper, m.following.mark.State != "": // an import needs no command, so it may be repeated by accident
		origin = roster.Empty
	}
	return &zab.LeaderIdentity{
		Credentials: *id.credentials(), NewID: roster.NewID(m.config.Random(), origin), NowMs: m.in.WallMs,
		Expect: id.bootstrapExpect(), Features: id.features(), Standalone: id.standalone, RollCall: rollCall,
	}, nil
}

// A server that has run standalone may hold the only copy of acknowledged writes. Until a quorum has those transactions, its learner
// follows only a leader that continues them (zab/actor_learner_standalone.go), and its leader makes sure that they replace no committed
// transaction (zab/leader_bootstrap.go). If either fails, the server is excluded and its data stays unchanged.

// noteOrigin records where the history on disk comes from.
func (id *identity) noteOrigin(history History) {
	id.standalone, id.fromZooKeeper = history.Standalone, history.FromZooKeeper
	if id.standalone == nil {
		id.forked = "" // a recovery has made those transactions the ensemble's history
	}
}

// replicated records that a quorum has this server's history. It may wait.
func (id *identity) replicated() {
	id.standalone = nil
	id.m.onDisk(MarkReplicated{}, func(outcome Done) { id.logFailure(outcome.Err) })
}

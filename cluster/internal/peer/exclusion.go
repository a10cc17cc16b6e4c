package peer

import (
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/cluster/internal/roster"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// An excluded server keeps running and looks for a leader, so that status can reach it and troupe recover can use its data.
//
//	kind             votes                follows a leader              ends
//	new_directory    only in a roll call  yes                           when a quorum or a roll call has admitted the directory
//	digest_mismatch  unless outvoted      retries every digestBackoff   when its tree matches a leader's
//	standalone_data  no                   retries every digestBackoff   by an operator, or when a leader continues its history
//	damaged          no                   after its repair              see damaged.go
//	replaced         no                   no                            by an operator
//	older_ensemble   no                   no                            see rivals.go

// ExclusionKind classifies the reason why a server does not vote or serve.
type ExclusionKind string

// The kinds of exclusion. The values appear in JSON and in metrics.
const (
	// ExcludedNewDirectory lasts until the server has synchronized with a leader and a quorum has recorded its data directory.
	ExcludedNewDirectory ExclusionKind = "new_directory"
	// ExcludedReplaced means that another data directory has taken over this server id.
	ExcludedReplaced ExclusionKind = "replaced"
	// ExcludedOlderEnsemble means that an older ensemble lists this server as a member.
	ExcludedOlderEnsemble ExclusionKind = "older_ensemble"
	// ExcludedDigest means that this server's tree differs from that of other members at the same zxid.
	ExcludedDigest ExclusionKind = "digest_mismatch"
	// ExcludedStandaloneData means that this server has transactions that it committed standalone, and that the ensemble may lack them.
	ExcludedStandaloneData ExclusionKind = "standalone_data"
	// ExcludedDamaged means that this server cannot load its files, and waits for a leader from which it can repair them.
	ExcludedDamaged ExclusionKind = "damaged"
)

// Exclusion explains why a server does not vote or serve.
type Exclusion struct {
	Kind   ExclusionKind
	Reason string // includes the remedy
	// Command resolves the exclusion. It is "" if the exclusion may end by itself, or if the remedy is not a command.
	Command string
}

// digestBackoff is the time before a server whose tree differs tries again, with a tree that is reloaded from disk.
const digestBackoff = 5 * time.Second

// exclusion returns why this server does not vote or serve, or nil.
func (id *identity) exclusion(own *messages.Credentials) *Exclusion {
	switch why := id.m.abstention(); {
	case why.has(supersededEnsemble):
		return id.m.rivals.exclusion()
	case why.has(replacedDirectory):
		return &Exclusion{Kind: ExcludedReplaced, Reason: roster.ReplacedError(own, id.known).Error()}
	case why.has(doubtedFiles):
		return &Exclusion{Kind: ExcludedDamaged, Reason: id.damageReason()}
	case why.has(forkedHistory):
		return &Exclusion{Kind: ExcludedStandaloneData, Reason: id.standaloneReason()}
	case id.differs != "":
		return &Exclusion{Kind: ExcludedDigest, Reason: id.differs}
	case why.has(newDirectory):
		return id.m.attendance.exclusion()
	}
	return nil
}

// standaloneReason returns the reason and the remedy for a server whose standalone transactions conflict with the ensemble's history.
func (id *identity) standaloneReason() string {
	return fmt.Sprintf("server %d has transactions that it committed as a standalone server, and the ensemble may not have them: %s. "+
		"Its data is unchanged. To continue with the ensemble's data, stop this server, %s, and start it again. To continue with this "+
		"server's data instead, stop all members; on each other member, %s and create an empty file named initialize in dataDir; then "+
		"start this server first, as a voter", id.m.config.Self, id.forked, roster.ResetRemedy, roster.ResetRemedy)
}

func (id *identity) logExclusion(e *Exclusion) {
	if e.Kind == ExcludedNewDirectory {
		id.m.log(Warn, e.Reason)
		return
	}
	id.m.log(Error, "this server has stopped serving: "+e.Reason, "kind", string(e.Kind))
}

// barred reports whether this server may not even follow a leader.
func (id *identity) barred() bool {
	e := id.m.status.Excluded
	return e != nil && (e.Kind == ExcludedReplaced || e.Kind == ExcludedOlderEnsemble)
}

// conflicts reports whether this server does not vote because its own data has conflicted with the ensemble's.
func (id *identity) conflicts() bool { return id.forked != "" || (id.outvoted && !id.Member) }

// standingChanged updates the current state after this server gains or loses its vote. States that are not handled here need no update,
// because they start a new election soon anyway. It may wait.
func (id *identity) standingChanged() {
	m := id.m
	switch s := m.state.(type) {
	case *looking:
		m.look()
	case *readOnly:
		m.abandon("this server is not allowed to vote")
	case *endingReads:
		if s.next == nil {
			m.search.start()
		}
	case *changeLooking:
		s.abort(because("this server has gained or lost its vote"))
	case abortable:
		if id.barred() || (m.status.leads() && !id.mayVote()) {
			s.abort(because(m.status.Excluded.Reason))
		}
	}
}

// digestMismatch ends the role of a server whose tree differs from that of other members.
func (id *identity) digestMismatch(e *zab.TreeDiffers) {
	m := id.m
	m.emit(Measure{OtherHistory, 1})
	if e.Standalone || (id.standalone != nil && !e.Outvoted) {
		id.forked = e.Reason
	} else {
		id.differs, id.outvoted = e.Reason, id.outvoted || e.Outvoted
	}
	id.publish()
	m.leave(failure(errors.New(e.Reason)))
	if !e.Outvoted { // no backoff if outvoted: the others must learn immediately that this leader is not a candidate
		m.search.backoff = digestBackoff
	}
}

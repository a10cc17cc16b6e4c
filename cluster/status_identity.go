package cluster

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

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

// Refusal records that a link with another server was refused because of that server's ensemble id or data directory.
type Refusal struct {
	Server   messages.ServerID
	Ensemble messages.EnsembleID // the other server's ensemble
	Reason   string
	AtMs     int64 // time of the latest attempt in Unix milliseconds; a running server retries several times per second
}

// Refusals returns the latest refusal for each server, sorted by id. The caller must not modify the result.
func (b *StatusBoard) Refusals() []Refusal {
	if list := b.refusals.Load(); list != nil {
		return *list
	}
	return nil
}

// PutRefusal records the latest refusal for a server. The peer actor calls it.
func (b *StatusBoard) PutRefusal(r Refusal) {
	list := slices.DeleteFunc(slices.Clone(b.Refusals()), func(old Refusal) bool { return old.Server == r.Server })
	list = append(list, r)
	slices.SortFunc(list, func(x, y Refusal) int { return cmp.Compare(x.Server, y.Server) })
	b.refusals.Store(&list)
}

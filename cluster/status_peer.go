package cluster

import (
	"github.com/troupekeeper/troupe/cluster/internal/peer"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
)

// RoleEnd records why a server's last role ended, so that status can explain why the server does not serve.
type RoleEnd struct {
	Reason string
	Cause  zab.EndCause
	Leader messages.ServerID // the leader of that role, which may be this server
	CutOff bool              // the others had stopped responding, so they may have considered this server absent while it still served
	// Failures counts the consecutive roles that ended before they served clients. It is 0 if the last role served.
	Failures int
	FirstUs  int64 // when the first role ended since the server last served, in monotonic microseconds
	LastUs   int64 // when the last role ended
}

// KeeperBlocker is a member that keeps the ensemble from using ClickHouse Keeper's extensions.
type KeeperBlocker struct {
	Server   messages.ServerID
	Features messages.Features // the last known ones
}

// peerStatus converts the machine's status to the public type. Aliases would hide the fields from the package's documentation.
func peerStatus(id messages.ServerID, alone bool, s peer.Status) PeerStatus {
	public := PeerStatus{
		ID: id, Alone: alone, State: s.State, Leader: s.Leader, Epoch: s.Epoch, Members: s.Members, Moved: s.Moved, Round: s.Round,
		Elections: s.Elections, Looking: s.Looking, Transfers: s.Transfers, SinceUs: s.SinceUs, ReadOnly: s.ReadOnly, Lagging: s.Lagging,
		Candidacy: (*Candidacy)(s.Candidacy), LastEnd: (*RoleEnd)(s.LastEnd), UnsteadyUntilUs: s.UnsteadyUntilUs,
		Recovery: s.Recovery, Ensemble: s.Ensemble, Directory: s.Directory, Features: s.Features, List: s.List,
		Founders: s.Founders, TransferFault: s.TransferFault,
	}
	if e := s.Excluded; e != nil {
		public.Excluded = &Exclusion{Kind: ExclusionKind(e.Kind), Reason: e.Reason, Command: e.Command}
	}
	for _, blocker := range s.KeeperBlockers {
		public.KeeperBlockers = append(public.KeeperBlockers, KeeperBlocker(blocker))
	}
	return public
}

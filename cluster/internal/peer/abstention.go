package peer

import "github.com/troupekeeper/troupe/cluster/internal/roster"

// abstention is a set of reasons for which a member does not vote.
type abstention uint

const (
	supersededEnsemble abstention = 1 << iota // an older ensemble lists this server (rivals.go)
	replacedDirectory                         // another directory has taken over the server id
	newDirectory                              // the directory's id is not admitted yet
	doubtedFiles                              // the files do not pass their checks now (damaged.go)
	forkedHistory                             // standalone transactions conflict with the ensemble's history
	outvotedTree                              // a quorum has agreed on a different tree
	unsyncedData                              // the directory has not finished copying a leader's history
	fullDisk                                  // there is no space to synchronize (disk_full.go)
)

func (a abstention) has(reasons abstention) bool { return a&reasons != 0 }

// abstention returns why this member does not vote, or 0 if it does.
func (m *Machine) abstention() (why abstention) {
	add := func(reason abstention, holds bool) {
		if holds {
			why |= reason
		}
	}
	id := &m.identity
	standing := roster.StandingOf(id.credentials(), id.known)
	add(supersededEnsemble, id.SupersededBy != 0)
	add(replacedDirectory, standing == roster.Replaced)
	add(newDirectory, standing == roster.New)
	add(doubtedFiles, id.damage != nil)
	add(forkedHistory, id.forked != "")
	add(outvotedTree, id.outvoted)
	add(unsyncedData, !m.in.MayVote)
	add(fullDisk, m.data != nil && m.data.Full != nil)
	return why
}

// mayVote reports whether this server's identity allows it to vote and to lead.
func (id *identity) mayVote() bool { return !id.m.abstention().has(^(unsyncedData | fullDisk)) }

// dataInDoubt reports whether this server's own data must not count in any election.
func (id *identity) dataInDoubt() bool {
	return id.m.abstention().has(doubtedFiles | forkedHistory | outvotedTree)
}

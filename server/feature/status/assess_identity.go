package status

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// splitHelp points to the procedure for a split ensemble.
const splitHelp = "troupe help findings"

// identify sets the report's ensemble id to the id that most members report. In a tie, the ensemble id of the queried server wins.
func (a *assessment) identify() {
	count := map[string]int{}
	for _, id := range a.ids() {
		if f := a.answers[id].Facts; f != nil && f.EnsembleID != "" {
			count[f.EnsembleID] += 2
			if id == a.Asked {
				count[f.EnsembleID]++
			}
			if count[f.EnsembleID] > count[a.EnsembleID] {
				a.EnsembleID = f.EnsembleID
			}
		}
	}
}

// foreign reports whether a server belongs to another ensemble. A server without an id may belong to this one.
func (a *assessment) foreign(f *Facts) bool {
	return f.EnsembleID != "" && f.EnsembleID != a.EnsembleID
}

// outsider reports whether a server responds but cannot vote because of its identity or its data.
func (a *assessment) outsider(id messages.ServerID) bool {
	f := a.answers[id].Facts
	return f != nil && (f.Excluded != nil || a.foreign(f))
}

// exclusion adds a finding that explains why a responding server cannot vote.
func (a *assessment) exclusion(m *Member) {
	switch f := m.Facts; {
	case f.Excluded == nil:
		a.find(EnsembleIDs, Degraded, m.ID, "%s belongs to ensemble %s, not to %s: unless it has the data that you need, stop it, and "+
			"start it with its own data directory or an empty one", m.name(), f.EnsembleID, a.EnsembleID)
	case f.Excluded.Kind == string(cluster.ExcludedDigest):
		a.find(DigestMismatch, Degraded, m.ID, "%s has a different tree digest and serves no clients: %s", m.name(), f.Excluded.Reason)
	default:
		a.find(MemberExcluded, Degraded, m.ID, "%s does not vote: %s", m.name(), f.Excluded.Reason)
	}
}

// rollCallSeconds is how long the voters may look for a leader before a roll call is no longer expected.
const rollCallSeconds = 10

// asksForRecovery reports whether a voter has found that only a recovery can end its exclusion.
func (a *assessment) asksForRecovery() bool {
	return a.Leader == 0 &&
		slices.ContainsFunc(a.respondingVoters(), func(f *Facts) bool { return f.Excluded != nil && f.Excluded.Command == recoverCommand })
}

// awaitsRollCall reports whether voters that all respond may be about to admit their new data directories without an operator.
func (a *assessment) awaitsRollCall() bool {
	var needed, active bool
	for _, f := range a.respondingVoters() {
		if f.awaitsRepair() || (!a.available(f.ID) && !a.lacksData(f.ID)) || f.failing() != nil {
			return false
		}
		needed = needed || f.Excluded != nil
		active = active || f.State == Leader || f.StateSeconds < rollCallSeconds
	}
	return needed && active && a.Leader == 0 && !a.asksForRecovery()
}

// otherServers adds findings for servers that a member has refused to connect to or has detected as a second leader. Most of these
// servers are not members, so they would not otherwise appear in the report.
func (a *assessment) otherServers() {
	for _, id := range a.ids() {
		f := a.answers[id].Facts
		if f == nil || a.foreign(f) { // a server of another ensemble refuses all members and gets its own finding
			continue
		}
		for _, l := range f.SecondLeaders {
			if !a.has(SecondLeader, l.Server) {
				a.find(SecondLeader, Degraded, l.Server, "the ensemble is split: server %d was removed by a recovery but serves clients "+
					"at %s under another leader; save a backup from that server if you need its writes, then stop it", l.Server, l.Address)
			}
		}
		for _, r := range f.Refusals {
			if !a.has(PeerRefused, r.Server) && !a.outsider(r.Server) && !a.outsider(id) { // the exclusion is the cause
				a.find(PeerRefused, Degraded, r.Server, "server %d refuses connections from a server that claims to be server %d: "+
					"%s", id, r.Server,
					r.Reason)
			}
		}
	}
}

// shrunken adds a finding if the ensemble has fewer voters than expected.
func (a *assessment) shrunken() {
	for _, answer := range a.answers {
		if f := answer.Facts; f != nil && !a.foreign(f) {
			a.ExpectedVoters = max(a.ExpectedVoters, f.ExpectedVoters)
		}
	}
	if a.Voters < a.ExpectedVoters {
		a.find(FewVoters, Degraded, 0, "only %d of %d expected voters are members: add servers with --join, or set "+
			"bootstrapExpect=%d on all members if the smaller size is intended (if it has that value, add a voter and remove it "+
			"again)", a.Voters, a.ExpectedVoters, a.Voters)
	}
}

// awaitsBootstrap returns how many servers have found each other, and whether all of them are empty and waiting for more.
func (a *assessment) awaitsBootstrap() (met, expected int, waits bool) {
	for _, id := range a.rule.Voters() {
		answer := a.answers[id]
		if answer.Facts != nil && !answer.Facts.AwaitsBootstrap {
			return 0, 0, false
		}
		if answer.Facts != nil {
			met = met + 1
			expected = max(expected, answer.Facts.ExpectedVoters, answer.Facts.Founders)
		}
	}
	return met, expected, met < expected && a.Leader == 0
}

// missingFounders names the voters that do not respond.
func (a *assessment) missingFounders() string {
	if missing := slices.DeleteFunc(slices.Clone(a.rule.Voters()), a.responds); len(missing) > 0 {
		return text.Servers(missing)
	}
	return "the others"
}

func (r *Report) has(code string, member messages.ServerID) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Code == code && f.Member == member })
}

// showsSplit reports whether a finding means that clients may see different data. Such findings are sorted before others of the same
// severity.
func (f *Finding) showsSplit() bool {
	return slices.Contains([]string{TwoLeaders, SecondLeader, EnsembleIDs, PeerRefused, DigestMismatch, ServersDisagree}, f.Code)
}

// compareFindings orders findings by urgency.
func compareFindings(x, y Finding) int {
	rank := func(f Finding) int {
		n := 2 * slices.Index([]Severity{Down, Degraded, Note}, f.Severity)
		if !f.showsSplit() {
			n++
		}
		return n
	}
	return cmp.Compare(rank(x), rank(y))
}

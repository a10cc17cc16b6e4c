package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// Question describes a status query: the server that received it, its time, and the members whose status that server requested.
type Question struct {
	Asked   messages.ServerID
	Now     time.Time
	Members messages.Membership // as known to the queried server; empty if it is standalone
}

// Answer is one member's response.
type Answer struct {
	ID      messages.ServerID
	Facts   *Facts // nil if it did not respond
	Problem string // why it did not respond
	// Unjoined is true if the server at the member's address waits to join an ensemble, so the member has lost its data.
	Unjoined bool
	// Stopped is true if its machine refused the connection and its election link was closed or never up, so it is presumably not running.
	Stopped bool
	// RecentContact is true if the queried server was connected to this member within the last minute.
	RecentContact bool
}

// assessment holds the state for building a Report.
type assessment struct {
	*Report
	q       Question
	members messages.Membership // the leader's membership, or else the queried server's
	rule    quorum.Rule
	answers map[messages.ServerID]Answer
	leader  *Facts // nil if no server responds as leader
	summary string // replaces the default summary of a healthy ensemble
}

// Assess builds a report from the members' responses.
func Assess(q Question, answers []Answer) *Report {
	a := &assessment{
		Report: &Report{Time: q.Now, Asked: q.Asked, Revision: revision, Findings: []Finding{}, Members: []Member{}},
		q:      q, members: q.Members, answers: map[messages.ServerID]Answer{},
	}
	for _, answer := range answers {
		a.answers[answer.ID] = answer
	}
	a.sum()
	a.identify()
	if a.follows() {
		a.following()
	} else if len(q.Members.Members) == 0 {
		a.standalone()
	} else {
		a.ensemble()
	}
	for i := range a.Members {
		if m := &a.Members[i]; m.Facts != nil {
			a.resources(m)
			a.features(m)
		}
	}
	a.memory()
	a.stages()
	a.otherServers()
	a.backups()
	a.backupKeys()
	a.clocks()
	a.security()
	a.conclude()
	return a.Report
}

// find adds a finding that suggests the catalog's command.
func (a *assessment) find(code string, s Severity, member messages.ServerID, text string, args ...any) {
	a.advise(code, s, member, "", text, args...)
}

// advise is like find, but suggests the command next unless that is empty.
func (a *assessment) advise(code string, s Severity, member messages.ServerID, next, text string, args ...any) {
	next = cmp.Or(next, strings.Replace(feature.KindOf(code).Next, "ID", fmt.Sprint(member), 1))
	a.Findings = append(a.Findings, Finding{Code: code, Severity: s, Member: member, Text: fmt.Sprintf(text, args...), Next: next})
}

// ids returns the ids of all members and all queried servers, in ascending order.
func (a *assessment) ids() []messages.ServerID {
	ids := slices.Collect(maps.Keys(a.answers))
	for _, m := range a.members.Members {
		ids = append(ids, m.ID)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// standalone assesses a standalone server.
func (a *assessment) standalone() {
	m := Member{ID: a.q.Asked, State: Unknown}
	if answer := a.answers[a.q.Asked]; answer.Facts != nil {
		f := answer.Facts
		m.Answered, m.State, m.ClientAddress, m.Facts = true, f.State, f.ClientAddress, f
		a.Voters, a.OneMoreLoss = 1, true
		if f.Serving && f.Responsive {
			a.Writable, m.InSync = !f.LogFull && !f.DiskStalled, !f.DiskStalled
		}
		if m.InSync {
			a.VotersInStep = 1
		}
	} else {
		m.Problem = answer.Problem
	}
	if a.VotersInStep == 0 && (m.Facts == nil || !m.Facts.DiskStalled) { // a stalled disk has its own finding
		problem := m.Problem
		if m.Facts != nil && !m.Facts.Responsive {
			problem = "its request pipeline does not respond"
		}
		a.find(NotServing, Down, m.ID, "the server is not serving clients%s", because(problem))
	}
	a.Members = append(a.Members, m)
}

func because(problem string) string {
	if problem == "" {
		return ""
	}
	return ": " + problem
}

// ensemble assesses the members and their quorum.
func (a *assessment) ensemble() {
	a.findLeader()
	if a.leader != nil {
		if m, err := messages.ParseMembership(a.leader.Membership); err == nil && len(m.Members) > 0 {
			a.members = m
		}
	}
	a.rule, _ = quorum.RuleOf(a.members) // an active membership always has a valid rule
	if a.rule == nil {
		a.rule = quorum.NewMajority(a.members.Voters())
	}
	for _, id := range a.ids() {
		a.Members = append(a.Members, a.member(id))
	}
	a.quorum()
	a.shrunken()
	for i := range a.Members {
		a.checkMember(&a.Members[i])
	}
	a.memberLists()
	a.unlistedLearners()
	a.preferences()
	a.names()
	a.releases()
	a.keeperFlags()
}

// established reports whether a server is in Zab's broadcast phase.
func (f *Facts) established() bool { return f.Phase == zab.PhaseBroadcast.String() }

// findLeader determines the leader. If two servers claim to be the leader, the one with the higher epoch wins, because it was elected
// later. A leader that is unreachable is known from the responses of its learners.
func (a *assessment) findLeader() {
	for _, id := range a.ids() {
		f := a.answers[id].Facts
		if f == nil || f.State != Leader || !f.established() || a.foreign(f) {
			continue
		}
		if a.leader != nil {
			first, second := a.leader, f
			if second.Epoch > first.Epoch {
				first, second = second, first
			}
			consequence := "the older leader cannot commit writes and should step down within seconds"
			if membershipDifference(first, second) != "" {
				consequence = "their memberships differ, so both may accept writes; stop the side that clients should not use"
			}
			a.find(TwoLeaders, Degraded, second.ID, "server %d and server %d are both leaders, in epochs %d and %d: %s",
				first.ID, second.ID, first.Epoch, second.Epoch, consequence)
			f = first
		}
		a.leader = f
	}
	if a.leader != nil {
		a.Leader, a.Epoch = a.leader.ID, a.leader.Epoch
	}
	for _, id := range a.ids() {
		f := a.answers[id].Facts
		if f == nil || f.Leader == 0 || !f.established() || a.foreign(f) || a.answers[f.Leader].Facts != nil || a.answers[f.Leader].Unjoined {
			continue
		}
		if f.Epoch > a.Epoch || a.Leader == 0 {
			a.leader, a.Leader, a.Epoch = nil, f.Leader, f.Epoch
		}
	}
}

// learner returns the leader's view of a member.
func (a *assessment) learner(id messages.ServerID) (Learner, bool) {
	if a.leader == nil {
		return Learner{}, false
	}
	i := slices.IndexFunc(a.leader.Learners, func(l Learner) bool { return l.ID == id })
	if i < 0 {
		return Learner{}, false
	}
	return a.leader.Learners[i], true
}

// conclude sorts the findings and sets the verdict and the summary.
func (a *assessment) conclude() {
	slices.SortStableFunc(a.Findings, compareFindings)
	a.Verdict = OK
	var worst []string
	for _, f := range a.Findings {
		if f.Severity != Note && (a.Verdict == OK || f.Severity == a.Verdict) {
			a.Verdict = f.Severity
			worst = append(worst, f.Text)
		}
	}
	switch {
	case len(worst) > 2:
		a.Summary = fmt.Sprintf("%s; and %d more", worst[0], len(worst)-1)
	case len(worst) > 0:
		a.Summary = strings.Join(worst, "; ")
	case a.summary != "":
		a.Summary = a.summary
	case a.Leader == 0:
		a.Summary = "standalone server, serving clients"
	default:
		a.Summary = fmt.Sprintf("server %d is the leader, %d of %d voters are in sync", a.Leader, a.VotersInStep, a.Voters)
	}
}

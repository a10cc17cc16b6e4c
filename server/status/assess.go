package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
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
	Earlier bool   // it runs a release that does not support the call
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
		Report: &Report{Time: q.Now, Asked: q.Asked, Findings: []Finding{}, Members: []Member{}},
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
	a.conclude()
	return a.Report
}

func (a *assessment) find(code string, s Severity, member messages.ServerID, next, text string, args ...any) {
	a.Findings = append(a.Findings, Finding{Code: code, Severity: s, Member: member, Text: fmt.Sprintf(text, args...), Next: next})
}

// ids returns the ids of all members and all queried servers, in ascending order.
func (a *assessment) ids() (ids []messages.ServerID) {
	for id := range a.answers {
		ids = append(ids, id)
	}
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
			a.VotersInStep, a.Writable, m.InSync = 1, !f.LogFull, true
		}
	} else {
		m.Problem = answer.Problem
	}
	if a.VotersInStep == 0 {
		a.find(NotServing, Down, m.ID, bundleCommand, "the server is not serving clients%s", because(m.Problem))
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
	a.fullFollowers()
	a.shrunken()
	for i := range a.Members {
		a.checkMember(&a.Members[i])
	}
	a.releases()
	a.keeperFlags()
}

// established reports whether a server is in Zab's broadcast phase.
func (f *Facts) established() bool { return f.Phase == zab.PhaseBroadcast.String() }

// findLeader determines the leader. If two servers claim to be the leader, the one with the higher epoch wins, because it was elected
// later. If no server does, the leader may run an earlier release that cannot report its status, so its id is taken from the followers'
// responses.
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
			if first.Membership != second.Membership {
				consequence = "their memberships differ, so both may accept writes; stop the side that clients should not use"
			}
			a.find(TwoLeaders, Degraded, second.ID, bundleCommand, "server %d and server %d are both leaders, in epochs %d and %d: %s",
				first.ID, second.ID, first.Epoch, second.Epoch, consequence)
			f = first
		}
		a.leader = f
	}
	if a.leader != nil {
		a.Leader, a.Epoch = a.leader.ID, a.leader.Epoch
		return
	}
	for _, id := range a.ids() {
		if f := a.answers[id].Facts; f != nil && f.Leader != 0 && f.established() && f.Epoch >= a.Epoch && !a.foreign(f) {
			a.Leader, a.Epoch = f.Leader, f.Epoch
		}
	}
}

// inSync reports whether a voter is in sync with the current leader. A member that does not respond is not in sync, even if the leader
// has not noticed its absence yet. For a member that runs an earlier release, the leader's report is used. If the leader also runs an
// earlier release, the member counts as in sync.
func (a *assessment) inSync(id messages.ServerID) bool {
	answer := a.answers[id]
	switch {
	case a.Leader == 0 || a.outsider(id):
		return false
	case answer.Facts != nil:
		return answer.Facts.Leader == a.Leader && answer.Facts.established() && answer.Facts.Responsive
	case answer.Earlier && id != a.Leader && a.leader != nil:
		l, known := a.learner(id)
		return known && l.Synced
	}
	return answer.Earlier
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

// quorum determines whether clients can write and whether the ensemble can survive another failure.
func (a *assessment) quorum() {
	voters := a.rule.Voters()
	a.Voters = len(voters)
	for _, id := range voters {
		if a.inSync(id) {
			a.VotersInStep++
		}
	}
	a.OneMoreLoss = !a.spares(a.inSync)
	leads := a.answers[a.Leader]
	met, expected, waits := a.awaitsBootstrap()
	switch {
	case waits:
		a.find(AwaitsBootstrap, Down, 0, watchCommand, "waiting for bootstrap: found %d of %d servers (bootstrapExpect); start the others",
			met, expected)
	case a.Leader != 0 && leads.Facts == nil && !leads.Earlier:
		a.find(LeaderSilent, Down, a.Leader, watchCommand, "the leader, server %d, does not respond (%s); writes are unavailable until it does "+
			"or the others elect a new leader", a.Leader, leads.Problem)
	case a.Leader != 0 && a.rule.Quorum(a.inSync):
		a.Writable = a.leader == nil || !a.leader.LogFull
		if a.OneMoreLoss && a.spares(a.rule.Votes) {
			a.find(OneMoreLoss, Degraded, 0, a.inspectMissing(), "one more failure would stop writes: %d of %d voters are in "+
				"sync", a.VotersInStep, a.Voters)
		} else if a.Voters == 1 {
			a.find(NoSpare, Note, 0, "troupe help deployment", "server %d is the only voter, so its failure would stop writes: use three or five "+
				"voters to survive a failure",
				a.Leader)
		} else if a.OneMoreLoss {
			a.find(NoSpare, Note, 0, "troupe help deployment", "even with all %d voters up, a single failure would stop writes: use three or five "+
				"voters to survive a failure", a.Voters)
		}
	case a.rule.Quorum(a.available):
		a.find(NoLeader, Down, 0, watchCommand, "no leader%s: writes are unavailable until the members elect one",
			a.lookingFor())
	default:
		a.noQuorum()
	}
}

// available reports whether a member responds and may vote.
func (a *assessment) available(id messages.ServerID) bool {
	return (a.answers[id].Facts != nil || a.answers[id].Earlier) && !a.outsider(id)
}

// fullFollowers corrects the quorum counts for followers whose disk is full. They serve reads but acknowledge no writes.
func (a *assessment) fullFollowers() {
	acknowledges := func(id messages.ServerID) bool {
		f := a.answers[id].Facts
		return a.inSync(id) && (id == a.Leader || f == nil || !f.LogFull)
	}
	for i := range a.Members {
		a.Members[i].InSync = acknowledges(a.Members[i].ID)
	}
	for _, id := range a.rule.Voters() {
		if a.inSync(id) && !acknowledges(id) {
			a.VotersInStep--
			a.OneMoreLoss = !a.spares(acknowledges)
			a.Writable = a.Writable && a.rule.Quorum(acknowledges)
		}
	}
}

// spares reports whether a set of voters is still a quorum after losing any one of them.
func (a *assessment) spares(has func(messages.ServerID) bool) bool {
	return a.rule.Quorum(has) && !slices.ContainsFunc(a.rule.Voters(), func(lost messages.ServerID) bool {
		return has(lost) && !a.rule.Quorum(func(id messages.ServerID) bool { return id != lost && has(id) })
	})
}

// missing describes the voters that are unavailable.
func (a *assessment) missing() string {
	var ids []string
	problem := "do not respond"
	for _, id := range a.rule.Voters() {
		if !a.available(id) {
			ids = append(ids, fmt.Sprint(id))
		}
		if a.outsider(id) {
			problem = "do not respond or cannot vote"
		}
	}
	return fmt.Sprintf("%d of %d voters %s (%s)", len(ids), len(a.rule.Voters()), problem, strings.Join(ids, ", "))
}

// inspectMissing returns the command that shows the first voter that is not in sync.
func (a *assessment) inspectMissing() string {
	for _, id := range a.rule.Voters() {
		if !a.inSync(id) && a.answers[id].Facts == nil {
			return inspectCommand(id)
		}
	}
	for _, id := range a.rule.Voters() {
		if !a.inSync(id) {
			return inspectCommand(id)
		}
	}
	return watchCommand
}

func inspectCommand(id messages.ServerID) string { return fmt.Sprintf("troupe status %d", id) }

// lookingFor describes how long the election has lasted.
func (a *assessment) lookingFor() string {
	longest := int64(-1)
	for _, answer := range a.answers {
		if f := answer.Facts; f != nil && (f.State == Looking || f.State == ReadOnly) {
			longest = max(longest, f.StateSeconds)
		}
	}
	if longest < 2 {
		return ""
	}
	return " for " + spanOfSeconds(longest)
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

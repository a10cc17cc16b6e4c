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

// Question is who was asked when, and whom it has asked in turn.
type Question struct {
	Asked   messages.ServerID
	Now     time.Time
	Members messages.Membership // as the asked server knows it; none: it runs alone
}

// Answer is what a member has said.
type Answer struct {
	ID      messages.ServerID
	Facts   *Facts // nil: nothing
	Problem string // why not
	Earlier bool   // because it runs a release that doesn't know the question
	// RecentContact is true if the queried server was connected to this member within the last minute.
	RecentContact bool
}

// assessment is a Report in the making.
type assessment struct {
	*Report
	q       Question
	members messages.Membership // the leader's, else that of who was asked
	rule    quorum.Rule
	answers map[messages.ServerID]Answer
	leader  *Facts // nil: nobody answers as leader
	summary string // of an ensemble that is well; "": the usual one
}

// Assess makes a report of all answers.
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
		a.alone()
	} else {
		a.ensemble()
	}
	for i := range a.Members {
		if m := &a.Members[i]; m.Facts != nil {
			a.resources(m)
		}
	}
	a.strangers()
	a.backups()
	a.conclude()
	return a.Report
}

func (a *assessment) find(code string, s Severity, member messages.ServerID, next, text string, args ...any) {
	a.Findings = append(a.Findings, Finding{Code: code, Severity: s, Member: member, Text: fmt.Sprintf(text, args...), Next: next})
}

// ids are those of everybody who is a member or was asked, rising.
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

// alone is about a server without others.
func (a *assessment) alone() {
	m := Member{ID: a.q.Asked, State: Unknown}
	if answer := a.answers[a.q.Asked]; answer.Facts != nil {
		f := answer.Facts
		m.Answered, m.State, m.ClientAddress, m.Facts = true, f.State, f.ClientAddress, f
		a.Voters, a.OneMoreLoss = 1, true
		if f.Serving && f.Responsive {
			a.VotersInStep, a.Writable = 1, !f.LogFull
		}
	} else {
		m.Problem = answer.Problem
	}
	if a.VotersInStep == 0 {
		a.find(NotServing, Down, m.ID, bundleCommand, "the server doesn't serve its clients%s", because(m.Problem))
	}
	a.Members = append(a.Members, m)
}

func because(problem string) string {
	if problem == "" {
		return ""
	}
	return ": " + problem
}

// ensemble is about members, and whether they make a quorum.
func (a *assessment) ensemble() {
	a.findLeader()
	if a.leader != nil {
		if m, err := messages.ParseMembership(a.leader.Membership); err == nil && len(m.Members) > 0 {
			a.members = m
		}
	}
	a.rule, _ = quorum.RuleOf(a.members) // a membership in effect has one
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
		a.aboutMember(&a.Members[i])
	}
	a.releases()
}

// established tells whether a server takes part in the broadcast.
func (f *Facts) established() bool { return f.Phase == zab.PhaseBroadcast.String() }

// findLeader takes the word of who leads. Of two, that of the later epoch has been elected later. Without any, the followers know whom
// they follow: it may run an earlier release.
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
			consequence := "the older one can't write and should notice within seconds"
			if first.Membership != second.Membership {
				consequence = "their memberships differ, so both may accept writes; stop the side that clients should not use"
			}
			a.find(TwoLeaders, Degraded, second.ID, bundleCommand, "server %d and server %d both lead, of epochs %d and %d: %s",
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

// inStep tells whether a voter takes part in the decisions of the present leader. Who doesn't answer won't for long, even if the leader
// hasn't noticed yet. Of a member of an earlier release the leader tells; if that is one too, the member counts as in step.
func (a *assessment) inStep(id messages.ServerID) bool {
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

// learner is what the leader says of a member.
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

// quorum finds out whether clients can write, and what may still be lost.
func (a *assessment) quorum() {
	voters := a.rule.Voters()
	a.Voters = len(voters)
	for _, id := range voters {
		if a.inStep(id) {
			a.VotersInStep++
		}
	}
	a.OneMoreLoss = !a.spares(a.inStep)
	leads := a.answers[a.Leader]
	met, expected, waits := a.awaitsBootstrap()
	switch {
	case waits:
		a.find(AwaitsBootstrap, Down, 0, watchCommand, "waiting for bootstrap: %d of %d servers have met (bootstrapExpect); start the others",
			met, expected)
	case a.Leader != 0 && leads.Facts == nil && !leads.Earlier:
		a.find(LeaderSilent, Down, a.Leader, watchCommand, "server %d leads and doesn't answer (%s), so nothing can be written "+
			"until it does or the others have elected another", a.Leader, leads.Problem)
	case a.Leader != 0 && a.rule.Quorum(a.inStep):
		a.Writable = a.leader == nil || !a.leader.LogFull
		if a.OneMoreLoss && a.spares(a.rule.Votes) {
			a.find(OneMoreLoss, Degraded, 0, a.lookAtMissing(), "one more loss stops writes: %d of %d voters are in step", a.VotersInStep, a.Voters)
		} else if a.Voters == 1 {
			a.find(NoSpare, Note, 0, "troupe help operating", "only server %d votes, so its loss stops writes: three or five voters survive one",
				a.Leader)
		} else if a.OneMoreLoss {
			a.find(NoSpare, Note, 0, "troupe help operating", "the loss of one of %d voters stops writes, also when all are there: "+
				"three or five of them survive a loss", a.Voters)
		}
	case a.rule.Quorum(a.available):
		a.find(NoLeader, Down, 0, watchCommand, "nobody leads%s: nothing can be written until the members have elected a leader",
			a.lookingFor())
	default:
		a.noQuorum()
	}
}

// available reports whether a member answers and may vote.
func (a *assessment) available(id messages.ServerID) bool {
	return (a.answers[id].Facts != nil || a.answers[id].Earlier) && !a.outsider(id)
}

// fullFollowers corrects the figures of the quorum for followers whose disk is full. They serve reads, but acknowledge no writes.
func (a *assessment) fullFollowers() {
	acknowledges := func(id messages.ServerID) bool {
		f := a.answers[id].Facts
		return a.inStep(id) && (id == a.Leader || f == nil || !f.LogFull)
	}
	for _, id := range a.rule.Voters() {
		if a.inStep(id) && !acknowledges(id) {
			a.VotersInStep--
			a.OneMoreLoss = !a.spares(acknowledges)
			a.Writable = a.Writable && a.rule.Quorum(acknowledges)
		}
	}
}

// spares tells whether a set of voters stays a quorum without any one of them.
func (a *assessment) spares(has func(messages.ServerID) bool) bool {
	return a.rule.Quorum(has) && !slices.ContainsFunc(a.rule.Voters(), func(lost messages.ServerID) bool {
		return has(lost) && !a.rule.Quorum(func(id messages.ServerID) bool { return id != lost && has(id) })
	})
}

// missing says which voters don't answer.
func (a *assessment) missing() string {
	var ids []string
	problem := "don't answer"
	for _, id := range a.rule.Voters() {
		if !a.available(id) {
			ids = append(ids, fmt.Sprint(id))
		}
		if a.outsider(id) {
			problem = "don't answer or cannot vote"
		}
	}
	return fmt.Sprintf("%d of %d voters %s (%s)", len(ids), len(a.rule.Voters()), problem, strings.Join(ids, ", "))
}

// lookAtMissing shows the first voter that isn't in step.
func (a *assessment) lookAtMissing() string {
	for _, id := range a.rule.Voters() {
		if !a.inStep(id) && a.answers[id].Facts == nil {
			return lookAt(id)
		}
	}
	for _, id := range a.rule.Voters() {
		if !a.inStep(id) {
			return lookAt(id)
		}
	}
	return watchCommand
}

func lookAt(id messages.ServerID) string { return fmt.Sprintf("troupe status %d", id) }

// lookingFor says how long all have been looking for a leader.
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

// conclude sorts the findings and sums them up.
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
		a.Summary = "one server, which serves its clients"
	default:
		a.Summary = fmt.Sprintf("server %d leads, %d of %d voters are in step", a.Leader, a.VotersInStep, a.Voters)
	}
}

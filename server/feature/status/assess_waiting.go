package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cluster"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/feature/probes"
)

// This file names the reason why an ensemble accepts no writes. Callers without a role see these texts, so they contain no paths and no
// error messages. The findings of the individual members have the details.

// waits adds the finding for an ensemble in which no leader has a quorum.
func (a *assessment) waits(v probes.Voters) {
	if !a.rule.Quorum(a.available) {
		a.noQuorum()
		return
	}
	a.Uncertain = a.rule.Quorum(a.unseen)
	cause, next := a.electionFailure(v)
	if cause == "" {
		a.find(NoLeader, Down, 0, "no leader%s: writes are unavailable until the members elect one%s", a.lookingFor(), aside(a.hindrances()))
		return
	}
	a.advise(NoLeader, Down, 0, next, "no leader%s: %s", a.lookingFor(), cause)
}

// available reports whether a member responds and may vote.
func (a *assessment) available(id messages.ServerID) bool {
	return a.responds(id) && a.hindrance(id) == ""
}

// unseen reports whether a member may be serving in a quorum that the queried server cannot see. A member that serves under
// another ensemble id counts too, because the queried server may be the one with the wrong data.
func (a *assessment) unseen(id messages.ServerID) bool {
	if f := a.answers[id].Facts; f != nil {
		return a.foreign(f) && f.established()
	}
	return !a.responds(id) && !a.answers[id].Stopped
}

// exclusionTexts describes the kinds of exclusion.
var exclusionTexts = map[cluster.ExclusionKind]string{
	cluster.ExcludedNewDirectory:   "a new data directory that is not admitted yet",
	cluster.ExcludedReplaced:       "a data directory that was replaced by another one",
	cluster.ExcludedOlderEnsemble:  "data of a newer ensemble, while an older ensemble lists the same address",
	cluster.ExcludedDamaged:        "damaged files, which only a leader's data can repair",
	cluster.ExcludedDigest:         "data that differs from that of other members (tree digest)",
	cluster.ExcludedStandaloneData: "standalone data that is kept because the ensemble may lack it",
}

// hindrance returns what a responding member has that keeps it from voting, or "".
func (a *assessment) hindrance(id messages.ServerID) string {
	switch f := a.answers[id].Facts; {
	case a.answers[id].Unjoined:
		return "lost data and a new data directory that is not admitted yet"
	case f == nil:
		return ""
	case !probes.Working(f.Condition):
		return "a stalled disk"
	case f.blocked():
		return "inaccessible files (check mounts, owners and permissions)"
	case f.Excluded != nil:
		return cmp.Or(exclusionTexts[cluster.ExclusionKind(f.Excluded.Kind)], "an excluded data directory ("+f.Excluded.Kind+")")
	case a.foreign(f):
		return "the data of a different ensemble (the ensemble ids differ)"
	case f.LogFull:
		return "a full disk"
	case f.Abstains:
		return "missing or incomplete data (db.autocreate), and therefore no vote"
	}
	return ""
}

// hindrances describes the voters that respond but cannot vote, or returns "".
func (a *assessment) hindrances() string {
	var order, parts []string
	by := map[string][]messages.ServerID{}
	for _, id := range a.rule.Voters() {
		if text := a.hindrance(id); text != "" {
			if by[text] = append(by[text], id); len(by[text]) == 1 {
				order = append(order, text)
			}
		}
	}
	for _, s := range order {
		verb := " has "
		if len(by[s]) > 1 {
			verb = " each have "
		}
		parts = append(parts, text.Servers(by[s])+verb+s)
	}
	return strings.Join(parts, "; ")
}

// noQuorum adds a finding that too few voters are available.
func (a *assessment) noQuorum() {
	silent := slices.DeleteFunc(slices.Clone(a.rule.Voters()), a.responds)
	hindered := a.hindrances()
	if len(silent) == 0 && a.awaitsRollCall() {
		a.find(NoLeader, Down, 0, "no leader%s: too few data directories are admitted, but all voters respond and are "+
			"looking for the member with the newest data", a.lookingFor())
		return
	}
	if len(silent) == 0 {
		next, warning := a.protectLogs(a.remedy())
		a.advise(NoQuorum, Down, 0, next, "all voters respond, but too few can vote: %s%s", hindered, aside(warning))
		return
	}
	state := fmt.Sprintf("%d of %d voters do not respond (%s)", len(silent), a.Voters, text.IDs(silent))
	if hindered != "" {
		state = hindered + ", and " + state
	}
	state += aside(a.unresolved())
	next, advice := watchCommand, "start them"
	a.Uncertain = a.rule.Quorum(a.unseen)
	switch {
	case slices.ContainsFunc(a.respondingVoters(), (*Facts).blocked): // its history may be the newest
	case a.loopback() != "": // the others are probably running, so a recovery would split the ensemble
		advice = "check the other members for the same mistake"
	case a.majorityGone() || (a.guardWaits() && !a.worthWaiting(silent)):
		next, advice = recoverCommand, "start them, or recover without them if they are permanently lost"
	case a.unresolved() != "":
		advice = "restore DNS, and start them if they are not running"
	case slices.ContainsFunc(silent, a.unseen):
		advice = "start them, or check the network between the members"
	}
	next, warning := a.protectLogs(next)
	if warning != "" {
		advice = "start them; " + warning
	}
	text := fmt.Sprintf("%s: writes are unavailable until enough of them return; %s", state, advice)
	if a.Uncertain {
		text = fmt.Sprintf("server %d has no quorum and cannot tell whether the others have one: %s; %s", a.Asked, state, advice)
	}
	a.Findings = append(a.Findings, Finding{Code: NoQuorum, Severity: Down, Text: text, Next: next, Cause: a.unresolved()})
}

// guardWaits reports whether enough voters respond for a quorum, but some of them may vote only after an absent voter has returned. The
// absent voters are no quorum then, so a recovery cannot create a second leader.
func (a *assessment) guardWaits() bool {
	return a.Leader == 0 && a.rule.Quorum(func(id messages.ServerID) bool { return a.available(id) || a.lacksData(id) })
}

// worthWaiting reports whether a damaged voter could repair itself once the silent voters have returned, and those have been missed for
// less than recoverAfter. No operator has caused that situation, so a recovery must not be the first advice. The same holds while a
// new voter waits only for other new ones.
func (a *assessment) worthWaiting(silent []messages.ServerID) bool {
	if slices.ContainsFunc(a.respondingVoters(), func(f *Facts) bool { return f.Excluded != nil && f.Excluded.Command == watchCommand }) {
		return true
	}
	if !slices.ContainsFunc(a.respondingVoters(), (*Facts).awaitsRepair) {
		return false
	}
	waited := slices.ContainsFunc(a.respondingVoters(), func(f *Facts) bool { return f.StateSeconds >= int64(recoverAfter/time.Second) })
	return a.rule.Quorum(func(id messages.ServerID) bool { return !a.lacksData(id) }) &&
		(!waited || slices.ContainsFunc(silent, func(id messages.ServerID) bool { return a.answers[id].RecentContact }))
}

// awaitsRepair reports whether a member cannot load its files, which only a leader's data can repair.
func (f *Facts) awaitsRepair() bool {
	return f.Excluded != nil && f.Excluded.Kind == string(cluster.ExcludedDamaged)
}

// blocked reports whether a member cannot load its files because of permissions or an unmounted volume.
func (f *Facts) blocked() bool { return f.awaitsRepair() && f.FilesUnusable }

// lacksData reports whether a voter has no vote only because it has lost its data.
func (a *assessment) lacksData(id messages.ServerID) bool {
	f := a.answers[id].Facts
	if f == nil {
		return a.answers[id].Unjoined
	}
	if f.LogFull || a.foreign(f) || !probes.Working(f.Condition) {
		return false
	}
	if f.Excluded != nil {
		return f.Excluded.Kind == string(cluster.ExcludedNewDirectory) || f.awaitsRepair()
	}
	return f.Abstains
}

// remedy returns the command for an ensemble whose voters all respond, but too few can vote.
func (a *assessment) remedy() string {
	hasData := slices.ContainsFunc(a.ids(), a.available) // an observer's data is sufficient
	for _, f := range a.respondingVoters() {
		if f.blocked() {
			return inspectCommand(f.ID)
		}
		hasData = hasData || f.Recoverable
	}
	if a.asksForRecovery() || (a.guardWaits() && hasData) {
		return recoverCommand
	}
	return inspectCommand(a.rule.Voters()[slices.IndexFunc(a.rule.Voters(), func(id messages.ServerID) bool { return !a.available(id) })])
}

// majorityGone reports whether, for at least recoverAfter, no server has had contact with a leader or with any of the missing members.
func (a *assessment) majorityGone() bool {
	for _, answer := range a.answers {
		f := answer.Facts
		if f == nil {
			if answer.RecentContact {
				return false
			}
			continue
		}
		looks := f.State == Looking || f.State == ReadOnly
		if !looks || f.StateSeconds < int64(recoverAfter/time.Second) || a.foreign(f) || len(f.Refusals)+len(f.SecondLeaders) > 0 ||
			f.LogFull || !probes.Working(f.Condition) {
			return false
		}
	}
	return true
}

// electionFailure explains why enough available voters have no leader, and returns the command to run next. The cause is "" if nothing
// unusual is known, as in an ordinary election.
func (a *assessment) electionFailure(v probes.Voters) (cause, next string) {
	responding := a.respondingVoters()
	for _, f := range responding {
		if o := f.failing(); o != nil && o.Cause == causeOtherHistory {
			return fmt.Sprintf("server %d and another member have different data under the same zxids", f.ID), inspectCommand(f.ID)
		}
	}
	for _, f := range responding {
		if i := slices.IndexFunc(f.Refusals, func(r Refusal) bool { return a.available(r.Server) }); i >= 0 && a.available(f.ID) {
			return fmt.Sprintf("server %d refuses server %d because of the identity of its data directory, which may be a copy or belong to "+
				"another member", f.ID, f.Refusals[i].Server), inspectCommand(f.Refusals[i].Server)
		}
	}
	if text := a.differentVoters(responding); text != "" {
		return text, "troupe help membership"
	}
	if !v.CanElect(a.available) {
		return linksDown(v.Unlinked(a.available)) + aside(a.unresolved()), troubleshootingHelp
	}
	return a.synchronization(responding)
}

// respondingVoters returns the Facts of the voters that have reported them, in ascending order of id.
func (a *assessment) respondingVoters() (all []*Facts) {
	for _, id := range a.rule.Voters() {
		if f := a.answers[id].Facts; f != nil {
			all = append(all, f)
		}
	}
	return all
}

// differentVoters describes the first two members that disagree on the voters, or returns "".
func (a *assessment) differentVoters(responding []*Facts) string {
	for _, f := range responding {
		m, err := messages.ParseMembership(f.Membership)
		if err == nil && len(m.Members) > 0 && a.available(f.ID) && !slices.Equal(m.Voters(), a.rule.Voters()) {
			return fmt.Sprintf("the membership lists differ: server %d has the voters %s, but server %d has %s", a.Asked,
				text.IDs(a.rule.Voters()), f.ID, text.IDs(m.Voters()))
		}
	}
	return ""
}

// synchronization explains why an elected leader is not established, or returns "" if no leader was elected.
func (a *assessment) synchronization(responding []*Facts) (cause, next string) {
	if text := a.keptOut(); text != "" {
		return text, troubleshootingHelp
	}
	var failed *Facts
	for _, f := range responding {
		o := f.failing()
		if o != nil && o.Cause == causeQuorumPort {
			return fmt.Sprintf("server %d is elected, but server %d cannot connect to its quorum port%s", o.Leader, f.ID,
				aside(a.unresolved())), inspectCommand(f.ID)
		}
		if o != nil && o.Leader != 0 && (failed == nil || failed.Outage.Leader == failed.ID) { // a learner's reason is more specific
			failed = f
		}
	}
	if failed != nil {
		return fmt.Sprintf("server %d is elected, but synchronization with its followers keeps failing%s", failed.Outage.Leader,
			aside(a.hindrances())), inspectCommand(failed.ID)
	}
	if a.leader != nil {
		return fmt.Sprintf("server %d still acts as the leader, but too few voters follow it", a.Leader), watchCommand
	}
	for _, f := range responding {
		if f.State == Leader && !f.established() {
			return fmt.Sprintf("server %d is elected and has been synchronizing its followers for %s; writes resume when a quorum has its data",
				f.ID, spanOfSeconds(f.StateSeconds)), watchCommand
		}
	}
	return "", ""
}

// failing returns a server's outage if its attempts to lead or follow keep failing, and otherwise nil. One failure is common during an
// election.
func (f *Facts) failing() *Outage {
	if o := f.Outage; o != nil && (o.Failures > 1 || o.Failures == 1 && o.Cause != "") && o.LastSeconds < int64(recentFailure/time.Second) {
		return o
	}
	return nil
}

// lookingFor describes how long the members have been without a leader.
func (a *assessment) lookingFor() string {
	longest := int64(-1)
	for _, answer := range a.answers {
		if f := answer.Facts; f != nil && (f.State == Looking || f.State == ReadOnly) {
			longest = max(longest, f.StateSeconds)
		}
		if f := answer.Facts; f != nil && f.Outage != nil {
			longest = max(longest, f.Outage.Seconds)
		}
	}
	if longest < 2 {
		return ""
	}
	return " for " + spanOfSeconds(longest)
}

// linksDown describes pairs of voters without an election link.
func linksDown(pairs [][2]messages.ServerID) string {
	text := fmt.Sprintf("servers %d and %d cannot reach each other's election port", pairs[0][0], pairs[0][1])
	for _, pair := range pairs[1:] {
		text += fmt.Sprintf(", nor can %d and %d", pair[0], pair[1])
	}
	return text
}

// aside formats an addition to a finding, which may be empty.
func aside(text string) string {
	if text == "" {
		return ""
	}
	return "; " + text
}

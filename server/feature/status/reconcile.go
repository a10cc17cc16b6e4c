package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// View is the response of one server that an operator has named. The views of several servers are compared, because a member's report
// cannot show a server that its membership no longer lists.
type View struct {
	Server string  // its client address, as the operator wrote it
	Report *Report // nil if its admin port does not respond
	Mode   State   // from the four-letter word srvr; empty if it was not queried or is not serving
	// Unreachable is true if the command could not connect to the client address. Its report may still have come from the admin port.
	Unreachable bool
}

// Reconcile adds findings to r if the named servers do not form one ensemble, and updates the verdict. Each view must be of a different
// server.
func (r *Report) Reconcile(views []View) {
	a := &assessment{Report: r}
	before := len(r.Findings)
	var leaders []string
	served := false
	for _, v := range views {
		if v.Mode == Leader || v.Mode == Standalone {
			leaders = append(leaders, v.Server)
		}
		served = served || v.Mode != "" && v.Mode != ReadOnly || v.Report != nil && (v.Report.Leader != 0 || v.Report.Writable)
		if v.Report != nil && v.Report != r {
			a.compare(v)
			a.reviseAbsence(v.Report.Asked)
		}
	}
	reported := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Code == TwoLeaders || f.Code == ServersDisagree })
	if len(leaders) > 1 && !reported {
		a.advise(TwoLeaders, Degraded, 0, splitHelp, "the named servers are not one ensemble: more than one is a leader or standalone (%s)",
			strings.Join(leaders, " and "))
	}
	if revised := a.reviseQuorum(views, served); revised || len(r.Findings) > before {
		a.conclude()
	}
	a.unreachable(views) // notes come last and do not change the verdict
}

// unreachable adds a note for each named address that accepts no connection, unless it belongs to a member that is reported as absent.
func (a *assessment) unreachable(views []View) {
	for _, v := range views {
		absent := slices.ContainsFunc(a.Members, func(m Member) bool { return !m.Answered && m.ClientAddress == v.Server })
		if v.Unreachable && !absent {
			a.find(addressUnreachable, Note, 0, "this command cannot connect to %s, so clients may not either: check that address and "+
				"the firewall", v.Server)
		}
	}
}

// reviseAbsence corrects the finding that a member does not respond, because it has responded to the command.
func (a *assessment) reviseAbsence(id messages.ServerID) {
	for i := range a.Findings {
		if f := &a.Findings[i]; f.Member == id && (f.Code == MemberAway || f.Code == MemberSilent) {
			f.Text += "; but it responds to this command, so check the network between it and the other members"
		}
	}
}

// reviseQuorum corrects the finding of a server without a quorum with what the other named servers report. It returns true if the finding
// has changed.
func (a *assessment) reviseQuorum(views []View, served bool) bool {
	i := slices.IndexFunc(a.Findings, func(f Finding) bool { return f.Code == NoQuorum })
	if i < 0 || a.Leader != 0 && !a.Uncertain {
		return false
	}
	f := &a.Findings[i]
	if served && a.Leader == 0 {
		a.Uncertain, f.Next = true, watchCommand
		f.Text = "this server has no quorum, but another named server has a leader: check the network between the members"
		if slices.ContainsFunc(views, func(v View) bool { return v.Report != nil && a.difference(v.Report) != "" }) {
			f.Text = "this server has no quorum, but another named server has a leader, and the servers disagree about their ensemble"
		}
		return true
	}
	running, rest := a.reachedDirectly(views)
	if len(running) == 0 || served {
		return false
	}
	a.Uncertain, f.Next = a.Uncertain && a.mayBeQuorum(rest), troubleshootingHelp
	cause := cmp.Or(f.Cause, a.unresolved(), "check the election ports in the firewall and the addresses in the membership")
	f.Text = fmt.Sprintf("no leader: server %d cannot reach the election port of %s, which this command can reach; %s", a.Asked,
		text.Servers(running), cause)
	return true
}

// reachedDirectly returns the voters that did not respond to the queried server but have a view of their own, and the voters that
// responded to neither.
func (a *assessment) reachedDirectly(views []View) (running, rest []messages.ServerID) {
	for _, m := range a.Members {
		switch {
		case m.Answered || m.Role != messages.Participant.String():
		case slices.ContainsFunc(views, func(v View) bool { return v.Report != nil && v.Report.Asked == m.ID }):
			running = append(running, m.ID)
		default:
			rest = append(rest, m.ID)
		}
	}
	return running, rest
}

// mayBeQuorum reports whether some voters are a quorum. A reduced report has no membership, so a majority is assumed.
func (a *assessment) mayBeQuorum(ids []messages.ServerID) bool {
	if f := a.factsOf(a.Report); f != nil {
		if m, err := messages.ParseMembership(f.Membership); err == nil {
			if rule, err := quorum.RuleOf(m); err == nil {
				return rule.Quorum(func(id messages.ServerID) bool { return slices.Contains(ids, id) })
			}
		}
	}
	return 2*len(ids) > a.Voters
}

// BetterInformed reports whether r says more about the ensemble than another server's report. A server that sees writes being accepted
// knows more than one that does not, and so does a server that reaches the leader, or that reaches more members. Among
// equals, a later release knows more.
func (r *Report) BetterInformed(other *Report) bool {
	return slices.Compare(r.knowledge(), other.knowledge()) > 0
}

// knowledge returns the criteria of BetterInformed in order of importance.
func (r *Report) knowledge() []int {
	var writable, certain, leader, answered int
	if r.Verdict != Down {
		writable = 1
	}
	if !r.Uncertain {
		certain = 1
	}
	for _, m := range r.Members {
		if m.Answered {
			answered++
			if m.ID == r.Leader {
				leader = 1
			}
		}
	}
	return []int{writable, min(answered, 1), certain, leader, answered, r.Revision}
}

// compare reports how another server's report contradicts this one.
func (a *assessment) compare(v View) {
	if difference := a.difference(v.Report); difference != "" {
		a.find(ServersDisagree, Degraded, 0, "the named servers are not one ensemble: %s %s", v.Server, difference)
	}
	for _, f := range v.Report.Findings {
		if f.showsSplit() && !a.has(f.Code, f.Member) {
			a.Findings = append(a.Findings, f)
		}
	}
}

// difference describes the first contradiction between two reports, or returns "" if there is none.
func (r *Report) difference(other *Report) string {
	theirs, ours := other.factsOf(other), r.factsOf(other)
	switch {
	case r.EnsembleID != "" && other.EnsembleID != "" && r.EnsembleID != other.EnsembleID:
		return fmt.Sprintf("belongs to ensemble %s, not to %s", other.EnsembleID, r.EnsembleID)
	case r.Writable && other.Writable && r.Leader != 0 && other.Leader != 0 && r.Leader != other.Leader:
		return fmt.Sprintf("has server %d as its leader, not server %d", other.Leader, r.Leader)
	case r.roles() != other.roles():
		return fmt.Sprintf("has the members [%s], not [%s]", other.roles(), r.roles())
	case theirs != nil && ours != nil && (theirs.Host != ours.Host || theirs.ClientAddress != ours.ClientAddress):
		return fmt.Sprintf("is a different server than the one that responds with the same server id at %s", ours.ClientAddress)
	}
	return ""
}

// factsOf returns the Facts that r holds about the server that produced the other report, or nil if it holds none.
func (r *Report) factsOf(other *Report) *Facts {
	for _, m := range r.Members {
		if m.ID == other.Asked {
			return m.Facts
		}
	}
	return nil
}

// roles lists the members of the ensemble.
func (r *Report) roles() string {
	var list []string
	for _, m := range r.Members {
		if m.Role != "" {
			list = append(list, fmt.Sprintf("%d %s", m.ID, m.Role))
		}
	}
	return strings.Join(list, ", ")
}

package status

import (
	"fmt"
	"slices"
	"strings"
)

// View is the response of one server that an operator has named. The views of several servers are compared, because a member's report
// cannot show a server that its membership no longer lists.
type View struct {
	Server string  // its client address, as the operator wrote it
	Report *Report // nil if its admin port does not respond
	Mode   State   // from the four-letter word srvr; empty if it was not queried or is not serving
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
		}
	}
	reported := slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Code == TwoLeaders || f.Code == ServersDisagree })
	if len(leaders) > 1 && !reported {
		a.find(TwoLeaders, Degraded, 0, splitHelp, "the named servers are not one ensemble: more than one is a leader or standalone (%s)",
			strings.Join(leaders, " and "))
	}
	for i := range r.Findings {
		if f := &r.Findings[i]; served && f.Next == recoverCommand {
			f.Next = watchCommand
			f.Text = "this server has no quorum, but another named server has a leader: check the network between the members"
			a.conclude()
		}
	}
	if len(r.Findings) > before {
		a.conclude()
	}
}

// compare reports how another server's report contradicts this one.
func (a *assessment) compare(v View) {
	if difference := a.difference(v.Report); difference != "" {
		a.find(ServersDisagree, Degraded, 0, splitHelp, "the named servers are not one ensemble: %s %s", v.Server, difference)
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
	case r.Leader != 0 && other.Leader != 0 && r.Leader != other.Leader:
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

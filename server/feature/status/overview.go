package status

import (
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
)

// Overview is the part of a Report that a caller without a role may see: the health summary and the members. Its JSON fields have the
// same names as those of a Report, so it decodes into one.
type Overview struct {
	Reduced      bool              `json:"reduced"` // always true
	Verdict      Severity          `json:"verdict"`
	Uncertain    bool              `json:"uncertain"`
	Revision     int               `json:"revision,omitempty"`
	Summary      string            `json:"summary"`
	Time         time.Time         `json:"time"`
	Asked        messages.ServerID `json:"asked"`
	Leader       messages.ServerID `json:"leader"`
	Voters       int               `json:"voters"`
	VotersInStep int               `json:"voters_in_step"`
	Writable     bool              `json:"writable"`
	OneMoreLoss  bool              `json:"one_more_loss_stops_writes"`
	Findings     []Finding         `json:"findings"`
	Members      []MemberOverview  `json:"members"`
}

// MemberOverview is the part of a Member that a caller without a role may see.
type MemberOverview struct {
	ID            messages.ServerID `json:"id"`
	Role          string            `json:"role"`
	State         State             `json:"state"`
	ClientAddress string            `json:"client_address"`
	Answered      bool              `json:"answered"`
	LagZxids      *int64            `json:"lag_zxids"`
	LagSeconds    *int64            `json:"lag_seconds"`
}

// detailsHidden replaces all secret findings that affect the verdict. It names no member.
const detailsHidden = "details_hidden"

// Overview returns the part of the report that a caller without a role may see.
func (r *Report) Overview() *Overview {
	a := &assessment{Report: &Report{Leader: r.Leader, Voters: r.Voters, VotersInStep: r.VotersInStep, Findings: []Finding{}}}
	if r.Verdict == OK {
		a.summary = r.Summary
	}
	for _, f := range r.Findings {
		switch {
		case !feature.KindOf(f.Code).Secret:
			a.Findings = append(a.Findings, r.public(f))
		case f.Severity != Note && !a.has(detailsHidden, 0):
			a.find(detailsHidden, Degraded, 0, "%s", feature.KindOf(detailsHidden).Text)
		}
	}
	a.Findings = slices.CompactFunc(a.Findings, func(x, y Finding) bool { return x == y && x.Member == 0 }) // one for all nodes
	a.conclude()
	o := &Overview{
		Reduced: true, Verdict: r.Verdict, Summary: a.Summary, Time: r.Time, Asked: r.Asked, Leader: r.Leader, Voters: r.Voters,
		VotersInStep: r.VotersInStep, Writable: r.Writable, OneMoreLoss: r.OneMoreLoss, Findings: a.Findings, Members: []MemberOverview{},
		Uncertain: r.Uncertain, Revision: r.Revision,
	}
	for _, m := range r.Members {
		o.Members = append(o.Members, MemberOverview{
			ID: m.ID, Role: m.Role, State: m.State, ClientAddress: m.ClientAddress, Answered: m.Answered,
			LagZxids: m.LagZxids, LagSeconds: m.LagSeconds,
		})
	}
	return o
}

// public returns a finding without its details.
func (r *Report) public(f Finding) Finding {
	// A slash indicates a path, and 0x a session id or a zxid.
	if !strings.HasPrefix(f.Next, "troupe ") || strings.Contains(f.Next, "/") || strings.Contains(f.Next, " 0x") {
		f.Next = "troupe help troubleshooting"
	}
	f.Path = ""
	kind := feature.KindOf(f.Code)
	if kind.Public {
		return f
	}
	text := kind.Text
	if rest, aboutMember := strings.CutPrefix(text, "it "); aboutMember {
		subject := &Member{ID: f.Member}
		for i := range r.Members {
			if r.Members[i].ID == f.Member {
				subject = &r.Members[i]
			}
		}
		text = subject.name() + " " + rest
	}
	f.Text = text
	return f
}

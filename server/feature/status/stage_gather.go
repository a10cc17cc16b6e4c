package status

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// callStages is the name of the call that returns a member's stageDetails by stage id. It is separate from callFacts because it verifies
// the caller, which can be slow or fail when the network is partitioned.
const callStages = "status-stages"

// followUpTimeout limits a call that only improves a response.
const followUpTimeout = 500 * time.Millisecond

// serveFacts handles callFacts. Texts that may name a node are sent only to verified members.
func (c *Collector) serveFacts(ctx context.Context, r *members.Request, answer io.Writer) error {
	facts := c.Facts(ctx)
	f := factsResponse{Facts: facts, Findings: append(c.from.Findings(), facts.findings...)}
	f.Security = nil                                         // see callSecurity
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout) // a failing dial-back must not make this server appear unreachable
	defer cancel()
	explains := f.Following != nil && f.Following.Reason != ""
	if (explains || f.Outage != nil || len(f.Findings) > 0) && !r.FromMember(ctx) {
		const hidden = "see that server's log"
		if explains {
			f.Following.Reason = hidden
		}
		if f.Outage != nil {
			f.Outage.Reason = hidden
		}
		for i := range f.Findings {
			f.Findings[i] = withoutDetails(f.Findings[i])
		}
	}
	f.History = f.history
	f.ClockMs = c.env.Runtime.Clock.WallMs()
	return json.NewEncoder(answer).Encode(f)
}

// withoutDetails returns a finding for a caller that is not a member, or whose link is too slow to verify it in time.
func withoutDetails(f feature.Finding) feature.Finding {
	if kind := feature.KindOf(f.Code); !kind.Public {
		f.Text, f.Next = kind.Text+" (query that server directly for the details)", watchCommand
	}
	return f
}

func (c *Collector) serveStages(ctx context.Context, r *members.Request, answer io.Writer) error {
	var details map[string]stageDetails
	if r.FromMember(ctx) {
		_, details = c.stages()
	}
	return json.NewEncoder(answer).Encode(details)
}

// gather queries members concurrently.
func (c *Collector) gather(ctx context.Context, ids []messages.ServerID) []Answer {
	calls, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answers := make([]Answer, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() { answers[i] = c.query(calls, id) })
	}
	all.Wait()
	if calls.Err() != nil {
		c.refreshLearners(ctx, answers)
	}
	return answers
}

// refreshLearners queries the leader again after a member has timed out. The leader vouches for such a member, and its first response may
// be older than the member's failure.
func (c *Collector) refreshLearners(ctx context.Context, answers []Answer) {
	ctx, cancel := context.WithTimeout(ctx, followUpTimeout)
	defer cancel()
	for _, answer := range answers {
		if f := answer.Facts; f != nil && f.State == Leader {
			if now, err := c.FactsOf(ctx, answer.ID); err == nil && now != nil {
				f.Learners = now.Learners
			}
		}
	}
}

// unjoined reports whether the server at a member's address waits to join an ensemble. Such a server has no id yet, so it accepts only a
// call that names none.
func (c *Collector) unjoined(ctx context.Context, id messages.ServerID) bool {
	s, _ := c.env.Ensemble()
	m, _ := s.Members.Member(id)
	if ctx.Err() != nil || len(m.Addresses) == 0 {
		return false
	}
	address := net.JoinHostPort(m.Addresses[0].Host, strconv.Itoa(m.Addresses[0].ElectionPort))
	_, err := members.AskAt[struct{}](ctx, c.env.Members, address, callFacts, nil)
	return errors.Is(err, members.ErrNotJoined)
}

func (c *Collector) query(ctx context.Context, id messages.ServerID) Answer {
	r, err := members.Ask[factsResponse](ctx, c.env.Members, id, callFacts, nil)
	if err != nil && !errors.Is(err, errcode.PortClosed) && c.unjoined(ctx, id) {
		return Answer{ID: id, Unjoined: true, Problem: members.ErrNotJoined.Error()}
	}
	if err != nil {
		return Answer{
			ID: id, Problem: members.Problem(err, callTimeout),
			RecentContact: c.recentContact(id), Stopped: errors.Is(err, errcode.PortClosed) && !c.mayBeRunning(id),
		}
	}
	f := r.Facts
	if f == nil {
		return Answer{ID: id}
	}
	f.findings = r.Findings
	f.history = r.History
	if r.ClockMs != 0 {
		f.clockOffset = new(time.UnixMilli(r.ClockMs).Sub(time.UnixMilli(c.env.Runtime.Clock.WallMs())))
	}
	if len(f.Stages) > 0 {
		// If the call fails, the report has no error texts and does not compare this member's settings.
		details, _ := members.Ask[map[string]stageDetails](ctx, c.env.Members, id, callStages, nil)
		for i := range f.Stages {
			s := &f.Stages[i]
			s.LastError, s.settings = details[s.ID].LastError, details[s.ID].Settings
		}
	}
	return Answer{ID: id, Facts: f}
}

// mayBeRunning reports whether the election link to a member is up or has timed out. A process that ends closes its links, so a refused
// connection may then come from a firewall.
func (c *Collector) mayBeRunning(id messages.ServerID) bool {
	if c.env.Board == nil {
		return false
	}
	contact, _ := c.env.Board.Contact(id)
	return contact.Up || contact.TimedOut
}

// Redact returns a copy of a report without the node names that the caller in ctx may not see. A report must pass through Redact before
// it leaves the server.
func (c *Collector) Redact(ctx context.Context, r *Report) *Report {
	visible := access.NewFilter(c.env.View(), c.env.Auth, access.CallerOf(ctx))
	shown := *r
	shown.Findings = redactPaths(r.Findings, visible)
	shown.Findings = slices.Clone(shown.Findings)
	for i := range shown.Findings {
		if f := &shown.Findings[i]; f.Code == roleFails {
			f.Text, _ = visible.Line(f.Text)
		}
	}
	shown.Members = slices.Clone(r.Members)
	for i := range shown.Members {
		m := &shown.Members[i]
		if m.Facts == nil {
			continue
		}
		facts := *m.Facts
		facts.Stages = slices.Clone(facts.Stages)
		for n := range facts.Stages {
			facts.Stages[n].LastError, _ = visible.Cause(facts.Stages[n].LastError)
		}
		if facts.Outage != nil {
			facts.Outage = new(*facts.Outage)
			facts.Outage.Reason, _ = visible.Line(facts.Outage.Reason)
		}
		m.Facts = &facts
	}
	return &shown
}

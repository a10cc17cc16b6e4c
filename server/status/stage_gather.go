package status

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/access"
	"github.com/troupekeeper/troupe/server/internal/visibility"
	"github.com/troupekeeper/troupe/server/members"
)

// callStages is the name of the call that returns a member's stageDetails by stage id. It is separate from callFacts because it verifies
// the caller, which can be slow or fail when the network is partitioned.
const callStages = "status-stages"

func (c *Collector) serveStages(ctx context.Context, r *members.Request, answer io.Writer) error {
	var details map[string]stageDetails
	if r.FromMember(ctx) {
		_, details = c.stages()
	}
	return json.NewEncoder(answer).Encode(details)
}

// gather queries members concurrently. If inspect is set, it may request a support bundle from a member of an earlier release to find its
// stages.
func (c *Collector) gather(ctx context.Context, ids []messages.ServerID, inspect bool) []Answer {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	answers := make([]Answer, len(ids))
	var all sync.WaitGroup
	for i, id := range ids {
		all.Go(func() { answers[i] = c.query(ctx, id, inspect) })
	}
	all.Wait()
	return answers
}

func (c *Collector) query(ctx context.Context, id messages.ServerID, inspect bool) Answer {
	r, err := members.Ask[factsResponse](ctx, c.env.Members, id, callFacts, nil)
	if err != nil {
		return Answer{
			ID: id, Earlier: errors.Is(err, members.ErrEarlierRelease), Problem: members.Problem(err, callTimeout),
			RecentContact: c.recentContact(id),
		}
	}
	f := r.Facts
	if f == nil {
		return Answer{ID: id}
	}
	f.findings = r.Findings
	switch {
	case f.Stages == nil:
		c.addInferredStages(ctx, f, inspect)
	case len(f.Stages) > 0:
		// If the call fails, the report has no error texts and does not compare this member's settings.
		details, _ := members.Ask[map[string]stageDetails](ctx, c.env.Members, id, callStages, nil)
		for i := range f.Stages {
			s := &f.Stages[i]
			s.LastError, s.settings = details[s.ID].LastError, details[s.ID].Settings
		}
	}
	return Answer{ID: id, Facts: f}
}

// Redact returns a copy of a report without the node names that the caller in ctx may not see. A report must pass through Redact before
// it leaves the server.
func (c *Collector) Redact(ctx context.Context, r *Report) *Report {
	visible := visibility.New(c.env.View(), c.env.Auth, access.CallerOf(ctx))
	shown := *r
	shown.Findings = redactPaths(r.Findings, visible)
	shown.Members = slices.Clone(r.Members)
	for i := range shown.Members {
		m := &shown.Members[i]
		if m.Facts == nil {
			continue
		}
		facts := *m.Facts
		facts.Stages = slices.Clone(facts.Stages)
		for n := range facts.Stages {
			facts.Stages[n].LastError, _ = visible.Line(facts.Stages[n].LastError)
		}
		m.Facts = &facts
	}
	return &shown
}

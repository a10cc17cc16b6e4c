package extensions

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	skipCall = "consumers.skip"
	// storeTimeout is how long the leader waits for the position to pass the skipped commits. A failed stage restarts within 30 s.
	storeTimeout = 35 * time.Second
	callTimeout  = storeTimeout + 5*time.Second
	pollInterval = 10 * time.Millisecond
)

// SkipBatch skips the failing batch of a durable consumer.
var SkipBatch = adminport.Endpoint[SkipRequest, Skipped]{Pattern: "POST /consumers/{id}/skip"}

// SkipRequest is the request of SkipBatch.
type SkipRequest struct {
	ID     string  `param:"id"`
	To     *string `param:"to"` // the last zxid to skip; required except in a dry run
	DryRun bool    `param:"dry_run"`
}

// request is the argument of skipCall. To is 0 only in a dry run, and then stands for the whole batch.
type request struct {
	ID     string        `json:"id"`
	To     messages.Zxid `json:"to"`
	DryRun bool          `json:"dry_run"`
}

// Skipped is the response of SkipBatch and of skipCall.
type Skipped struct {
	ID     string `json:"id"`
	From   string `json:"from"`
	To     string `json:"to"`
	Stored bool   `json:"stored"` // the consumer has accepted the gap, and its position is past the commits

	Refused string `json:"refused,omitempty"` // why nothing was skipped; only in the response of skipCall
}

type skipper struct{ env *feature.Env }

// StartConsumers adds the route that operates durable consumers.
func StartConsumers(env *feature.Env) feature.Parts {
	s := skipper{env}
	members.HandleJSON(env.Members, skipCall, s.serveCall)
	return feature.Parts{Routes: []feature.Route{env.Handle(SkipBatch, feature.Rule{Need: access.Admin}, s.route)}}
}

func (s skipper) route(c *feature.Call, q SkipRequest) (answer Skipped, err error) {
	var to messages.Zxid
	if q.To != nil && strings.HasPrefix(*q.To, "0x") {
		to, err = adminport.ParseZxid(*q.To)
	}
	if err != nil || (to == 0 && (q.To != nil || !q.DryRun)) {
		return answer, feature.Failf(http.StatusBadRequest, `parameter "to" must be the zxid of the last commit to skip, such as 0x100000009`)
	}
	answer, err = s.forward(c.Context(), request{ID: q.ID, To: to, DryRun: q.DryRun})
	if !q.DryRun {
		c.Audit(fmt.Sprintf("skip consumer %.64q to %v", q.ID, to), err != nil || answer.Refused != "")
	}
	switch {
	case err != nil:
		return answer, feature.Failf(http.StatusServiceUnavailable, "the leader has not confirmed the request: %s; see `troupe status`",
			err.Error())
	case answer.Refused != "":
		return answer, feature.Failf(http.StatusConflict, "nothing was skipped: %s", answer.Refused)
	}
	return answer, nil
}

func (s skipper) forward(ctx context.Context, q request) (Skipped, error) {
	leader := s.env.Members.Self()
	if status, member := s.env.Ensemble(); member {
		if leader = status.Leader; status.State == messages.Looking {
			return Skipped{Refused: "this server has no leader; see `troupe status`"}, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return members.Ask[Skipped](ctx, s.env.Members, leader, skipCall, q)
}

func (s skipper) serveCall(ctx context.Context, q request) (Skipped, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return s.skip(ctx, q)
}

// skip returns an error only if the outcome is unknown.
func (s skipper) skip(ctx context.Context, q request) (Skipped, error) {
	stats, before := s.find(q.ID)
	switch {
	case stats == nil:
		return Skipped{Refused: fmt.Sprintf("the leader has no durable consumer with the id %.64q", q.ID)}, nil
	case before.FailingTo == 0 && before.LastError != "":
		return Skipped{Refused: "the consumer's error is not about a batch of commits; the notice of a gap cannot be skipped"}, nil
	case before.FailingTo == 0:
		return Skipped{Refused: "the consumer is not failing"}, nil
	case q.To == 0:
		q.To = before.FailingTo
	case q.To < before.FailingFrom || q.To > before.FailingTo:
		return Skipped{Refused: fmt.Sprintf("%v is not in the failing batch, which has the commits from %v to %v",
			q.To, before.FailingFrom, before.FailingTo)}, nil
	}
	answer := Skipped{ID: q.ID, From: before.FailingFrom.String(), To: q.To.String()}
	if q.DryRun {
		return answer, nil
	}
	done := make(chan error, 1)
	stats.SkipBatch(q.To, func(err error) { done <- err })
	select {
	case err := <-done:
		if err != nil {
			answer.Refused = err.Error()
		} else {
			answer.Stored = awaitPosition(ctx, stats, q.To)
		}
		return answer, nil
	case <-ctx.Done():
		return Skipped{}, fmt.Errorf("wait for the consumer: %w", ctx.Err())
	}
}

func (s skipper) find(id string) (*custom.Stats, *custom.ConsumerStatus) {
	for _, stats := range custom.BoardOf(s.env.Runtime).All() {
		if progress := stats.Status().Consumer; stats.ID == id && progress != nil {
			return stats, progress
		}
	}
	return nil, nil
}

// awaitPosition reports whether the position reaches a zxid before the consumer fails on the notice of the gap.
func awaitPosition(ctx context.Context, stats *custom.Stats, to messages.Zxid) bool {
	for {
		if progress := stats.Status().Consumer; progress.Position >= to || progress.LastError != "" {
			return progress.Position >= to
		}
		if sleep.For(ctx, pollInterval) != nil {
			return false
		}
	}
}

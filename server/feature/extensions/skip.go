package extensions

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	skipCall = "consumers.skip"
	// storeTimeout is how long the leader waits for the position to pass the skipped commits. A failed stage restarts within 30 s.
	storeTimeout = 35 * time.Second
	callTimeout  = storeTimeout + 5*time.Second
	pollInterval = 10 * time.Millisecond
)

// request is the argument of skipCall. To is 0 only in a dry run, and then stands for the whole batch.
type request struct {
	ID     string        `json:"id"`
	To     messages.Zxid `json:"to"`
	DryRun bool          `json:"dry_run"`
}

// result is the response of the route and of skipCall.
type result struct {
	ID     string `json:"id"`
	From   string `json:"from"`
	To     string `json:"to"`
	Stored bool   `json:"stored"` // the consumer has accepted the gap, and its position is past the commits

	Refused string `json:"refused,omitempty"` // why nothing was skipped; only in the response of skipCall
}

type skipper struct{ env *words.Environment }

// Start starts the feature.
func StartConsumers(env *words.Environment) (feature.Parts, error) {
	s := skipper{env}
	members.HandleJSON(env.Members, skipCall, s.serveCall)
	return feature.Parts{Routes: []feature.Route{
		{Pattern: "POST /consumers/{id}/skip", Need: access.Admin, Parameters: []string{"to", "dry_run"}, Handler: s.route},
	}}, nil
}

func parse(r *http.Request) (q request, err error) {
	query := r.URL.Query()
	if q.ID = r.PathValue("id"); query.Has("dry_run") {
		if q.DryRun, err = strconv.ParseBool(query.Get("dry_run")); err != nil {
			return q, errors.New(`parameter "dry_run" must be true or false`)
		}
	}
	if q.DryRun && !query.Has("to") {
		return q, nil
	}
	digits, prefixed := strings.CutPrefix(query.Get("to"), "0x")
	to, err := strconv.ParseUint(digits, 16, 64)
	if err != nil || !prefixed || to == 0 {
		return q, errors.New(`parameter "to" must be the zxid of the last commit to skip, such as 0x100000009`)
	}
	q.To = messages.Zxid(to)
	return q, nil
}

func (s skipper) route(w http.ResponseWriter, r *http.Request) {
	q, err := parse(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer, err := s.forward(r.Context(), q)
	if !q.DryRun {
		caller := access.CallerOf(r.Context())
		operation := fmt.Sprintf("skip consumer %.64q to %v", q.ID, q.To)
		s.env.Audit.Operator(caller.IDs, caller.Address, operation, err != nil || answer.Refused != "")
	}
	switch {
	case err != nil:
		http.Error(w, "the leader has not confirmed the request: "+err.Error()+"; see `troupe status`", http.StatusServiceUnavailable)
	case answer.Refused != "":
		http.Error(w, "nothing was skipped: "+answer.Refused, http.StatusConflict)
	default:
		feature.WriteJSON(&s.env.Runtime.Log, w, http.StatusOK, answer)
	}
}

func (s skipper) forward(ctx context.Context, q request) (result, error) {
	leader := s.env.Members.Self()
	if status, member := s.env.Ensemble(); member {
		if leader = status.Leader; status.State == messages.Looking {
			return result{Refused: "this server has no leader; see `troupe status`"}, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return members.Ask[result](ctx, s.env.Members, leader, skipCall, q)
}

func (s skipper) serveCall(ctx context.Context, q request) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	return s.skip(ctx, q)
}

// skip returns an error only if the outcome is unknown.
func (s skipper) skip(ctx context.Context, q request) (result, error) {
	stats, before := s.find(q.ID)
	switch {
	case stats == nil:
		return result{Refused: fmt.Sprintf("the leader has no durable consumer with the id %.64q", q.ID)}, nil
	case before.FailingTo == 0 && before.LastError != "":
		return result{Refused: "the consumer's error is not about a batch of commits; the notice of a gap cannot be skipped"}, nil
	case before.FailingTo == 0:
		return result{Refused: "the consumer is not failing"}, nil
	case q.To == 0:
		q.To = before.FailingTo
	case q.To < before.FailingFrom || q.To > before.FailingTo:
		return result{Refused: fmt.Sprintf("%v is not in the failing batch, which has the commits from %v to %v",
			q.To, before.FailingFrom, before.FailingTo)}, nil
	}
	answer := result{ID: q.ID, From: before.FailingFrom.String(), To: q.To.String()}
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
		return result{}, fmt.Errorf("wait for the consumer: %w", ctx.Err())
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
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pollInterval):
		}
	}
}

package members

import (
	"context"
	"errors"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const (
	// electionTimeout is how long new attempts start. It restarts when the leader changes.
	electionTimeout = 3 * time.Second
	// maxRestarts covers one election: the loss of the leader, and the arrival of its successor.
	maxRestarts  = 2
	pollInterval = 50 * time.Millisecond
)

var errReplaced = errors.New("the leader has changed; try again")

type transientError struct{ error }

func (e transientError) Unwrap() error { return e.error }

// Transient marks an error that an election may clear. The text does not change.
func Transient(err error) error { return transientError{err} }

// CallLeader runs call with the id that leader returns, which is 0 if no leader is known. An attempt is canceled when another leader is
// known. It is repeated for a few seconds if its error is Transient or the leader has changed. It returns the result of the last attempt.
//
// The context of a successful attempt lasts as long as ctx, so that the result may be a stream. The caller must therefore end ctx.
func CallLeader[T any](
	ctx context.Context, leader func() messages.ServerID, call func(context.Context, messages.ServerID) (T, error),
) (T, error) {
	deadline := time.Now().Add(electionTimeout)
	known, restarts := leader(), 0
	for {
		id := leader()
		attempt, cancel := context.WithCancelCause(ctx)
		result, err := func() (T, error) {
			defer watch(leader, id, cancel)() // also after a panic, which the admin server recovers from
			return call(attempt, id)
		}()
		if err == nil {
			return result, nil
		}
		changed := leader() != id || errors.Is(context.Cause(attempt), errReplaced)
		cancel(err)
		if now := leader(); (changed || now != known) && restarts < maxRestarts {
			deadline = time.Now().Add(electionTimeout)
			known = now
			restarts++
		}
		if (!changed && !errors.As(err, &transientError{})) || time.Now().After(deadline) {
			return result, err
		}
		if sleep.For(ctx, pollInterval) != nil {
			return result, err
		}
	}
}

// watch calls cancel if a leader other than id becomes known before stop returns.
func watch(leader func() messages.ServerID, id messages.ServerID, cancel context.CancelCauseFunc) (stop func()) {
	done := make(chan struct{})
	go func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(pollInterval):
			}
			if now := leader(); now != 0 && now != id {
				cancel(errReplaced)
			}
		}
	}()
	return func() { done <- struct{}{} }
}

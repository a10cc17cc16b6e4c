package restore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	// reportInterval is the time between progress reports while new sessions are refused.
	reportInterval = time.Second
	// electionAllowance is how much longer than sessionDelay a restore waits for a new session. The allowance is needed because the delay
	// starts over with each new leader.
	electionAllowance = time.Minute
)

// sessionDelay returns the maximum time for which the leader refuses new sessions, or 0 if this server is not serving.
func (s *Service) sessionDelay() (delay time.Duration) {
	if view := s.env.View(); view != nil {
		view.Tree.Read(func(t *tree.Tree) { delay = time.Duration(t.SessionDelay()) * time.Millisecond })
	}
	return delay
}

// awaitSessions waits until the restored ensemble serves a new session. Once that session exists, later leaders no longer delay new
// sessions either.
func (s *Service) awaitSessions(ctx context.Context, emit func(*Report)) error {
	began := s.env.Runtime.Clock.MonoUs()
	delay := s.sessionDelay()
	for timeout := reportInterval; ; {
		err := s.trySession(ctx, timeout)
		waited := time.Duration(s.env.Runtime.Clock.MonoUs()-began) * time.Microsecond
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil, waited > 2*delay+electionAllowance:
			return fmt.Errorf("%w; see troupe status", err)
		case waited >= delay:
			timeout = min(2*timeout, electionAllowance/4) // the delay is over, so the servers may just be slow
		}
		emit(&Report{Phase: PhaseWait, WaitSeconds: int(max(delay-waited, 0)/time.Second) + 1})
	}
}

var errNoSession = errcode.AwaitsSessions.Mark(errors.New("the ensemble does not accept new sessions yet"))

// trySession opens a session and sends a request through the leader, because opening a local session does not involve the leader. On
// failure it returns only after the whole timeout, so callers need no backoff of their own.
func (s *Service) trySession(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer s.env.Runtime.Clock.After(timeout, cancel).Stop()
	c, err := s.env.Connect(ctx, "127.0.0.1", nil)
	if err == nil {
		defer c.Abandon()
		if err = c.Sync(ctx, messages.RootPath); err == nil {
			_ = c.CloseSession(ctx) // otherwise it expires
			return nil
		}
	}
	<-ctx.Done()
	return errNoSession
}

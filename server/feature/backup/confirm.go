package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/cluster/zab"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/errcode"
)

const (
	// confirmTimeout limits the quorum round. A deposed leader may take until syncLimit to notice that it has no followers.
	confirmTimeout = 10 * time.Second
	// applyInterval is how often to check whether the tree has applied the committed transactions.
	applyInterval = time.Millisecond
)

// unconfirmed returns the error of a leader that could not prove that it is still the leader. It matches ErrNoLeader.
func unconfirmed(reason any) error {
	return errcode.NoLeader.Mark(fmt.Errorf("no quorum has confirmed that the backup would contain every acknowledged write (%v); "+
		"try again or use another member", reason))
}

// withConfirmTimeout runs a quorum round with a timeout on the server's clock.
func (s *Service) withConfirmTimeout(ctx context.Context, round func(ctx context.Context) error) error {
	bounded, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer s.env.Runtime.Clock.After(confirmTimeout, func() { cancel(fmt.Errorf("timed out after %v", confirmTimeout)) }).Stop()
	switch err := round(bounded); {
	case err == nil || ctx.Err() != nil:
		return err
	case errors.Is(err, errPipelineRestarted):
		return unconfirmed("the leader has changed or stepped down")
	default:
		return unconfirmed(err)
	}
}

// CatchUp returns once this server's tree has every write that was acknowledged before the call. It writes nothing. The error matches
// ErrNoLeader if this server is not the leader, or if no quorum confirms that.
func (s *Service) CatchUp(ctx context.Context) error {
	view := s.env.View()
	if !leads(view) {
		return unconfirmed("this server is no longer the leader")
	}
	return s.confirm(ctx, view)
}

// confirm returns once the leader's tree has every write that was acknowledged before the call.
func (s *Service) confirm(ctx context.Context, view *actors.View) error {
	if view.Role == stage.RoleStandalone {
		return nil // a standalone server applies a write before acknowledging it
	}
	return s.withConfirmTimeout(ctx, func(ctx context.Context) error {
		result := make(chan error, 1)
		var applied func(committed messages.Zxid, err error)
		applied = func(committed messages.Zxid, err error) {
			if err != nil || view.LastZxid() >= committed {
				result <- err
			} else if ctx.Err() == nil {
				s.env.Runtime.Clock.After(applyInterval, func() { applied(committed, nil) })
			}
		}
		s.env.Runtime.System.Root.Send(view.Leader, zab.ConfirmLeadership{Done: applied})
		rejected, err := await(ctx, s, view, result)
		if err != nil {
			return err
		}
		return rejected
	})
}

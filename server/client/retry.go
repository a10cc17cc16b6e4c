package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// The first retry is immediate, because a request waits for the next connection anyway. Later retries back off between these intervals.
const (
	minRetryInterval = 10 * time.Millisecond
	maxRetryInterval = 250 * time.Millisecond
)

// Retry calls f, and calls it again after each connection loss, until ctx or the session ends. It never continues on another session.
//
// f must be safe to repeat, because a write whose reply was lost may have been applied. If f fails after such a write, the error has
// OutcomeUnknown: ErrNodeExists or ErrBadVersion may then be the result of the earlier attempt. CreateProtected, DeleteGuaranteed and
// CompareAndSet resolve these cases.
func (c *Client) Retry(ctx context.Context, f func() error) error {
	return c.repeat(ctx, isLoss, f)
}

// repeat implements Retry for the errors that retryable accepts.
func (c *Client) repeat(ctx context.Context, retryable func(error) bool, f func() error) error {
	uncertain, rejections := false, 0
	for attempt := 0; ; attempt++ {
		err := f()
		if err == nil || !retryable(err) {
			return unknownIf(uncertain, err)
		}
		// A stage that rejects a reply closes the connection, and all calls in flight report that rejection. Only its own call keeps doing so.
		if errors.Is(err, ErrConnectionLoss) && RejectionOf(err) != nil {
			if rejections++; rejections > maxLossRetries {
				return unknownIf(uncertain, err)
			}
		}
		var failed *Error
		isRequest := errors.As(err, &failed)
		uncertain = uncertain || OutcomeOf(err) == OutcomeUnknown && (!isRequest || failed.Op.IsWrite())
		if end := c.backOff(ctx, attempt); end != nil {
			// The result does not wrap err, so that an enclosing loop does not mistake it for another connection loss.
			end = &outcomeError{fmt.Errorf("%w (the last attempt failed: %s)", end, err.Error()), OutcomeOf(err)}
			if isRequest {
				end = &Error{Op: failed.Op, Path: failed.Path, Err: end}
			}
			return unknownIf(uncertain, end)
		}
	}
}

// backOff waits before a retry. It returns an error if ctx or the session has ended.
func (c *Client) backOff(ctx context.Context, attempt int) error {
	if attempt > 0 {
		timer := time.NewTimer(min(minRetryInterval<<min(attempt-1, 10), maxRetryInterval))
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		case <-c.done:
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return c.Err()
}

// isLoss reports whether err is a connection loss that a retry can overcome.
func isLoss(err error) bool {
	if errors.Is(err, ErrTooLarge) {
		return false
	}
	return errors.Is(err, ErrConnectionLoss) || errors.Is(err, ErrSessionMoved) ||
		errors.Is(err, codeConnectionLoss) || errors.Is(err, codeOperationTimeout) || errors.Is(err, codeRequestTimeout)
}

// isTemporary is isLoss, and also accepts the errors of a server that is overloaded or currently read-only.
func isTemporary(err error) bool {
	return isLoss(err) || errors.Is(err, ErrThrottledOp) || errors.Is(err, ErrNotReadOnly)
}

// repeatable reports whether Options.RetryReads applies to an operation. RemoveWatches handles a connection loss itself.
func repeatable(op messages.OpCode) bool { return !op.IsWrite() && op != messages.OpRemoveWatches }

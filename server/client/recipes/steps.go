package recipes

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// This file holds the steps that several recipes share.

// retryInterval is the delay before a recipe repeats a request that a server has refused.
const retryInterval = time.Second

// ErrUnknownOutcome means that a write was sent, but its reply was lost and the recipe cannot determine whether the server applied it.
var ErrUnknownOutcome = errors.New("the write may or may not have been applied")

// validatePath returns an error unless path names a node other than the root.
func validatePath(path string) error {
	if path == messages.RootPath || !messages.ValidPath(path) {
		return fmt.Errorf("invalid path %q: expected an absolute path below the root, such as /app/name: %w", path, client.ErrBadArguments)
	}
	return nil
}

// validateName returns an error unless name can be one element of a path. The error refers to the name as kind.
func validateName(kind, name string) error {
	var reason string
	switch {
	case name == "":
		reason = "it must not be empty"
	case strings.Contains(name, "/"):
		reason = "it becomes a node name, so it must not contain a slash"
	case !messages.ValidPath("/" + name):
		reason = `it becomes a node name, so it must not be "." or ".." or contain control characters or emoji`
	default:
		return nil
	}
	return fmt.Errorf("invalid %s %q: %s: %w", kind, name, reason, client.ErrBadArguments)
}

// onAnySession runs step on the current session, and again on the next session if the current one ends first. It suits only steps that
// are safe to repeat.
func onAnySession(ctx context.Context, conn *client.Conn, step func(*client.Client) error) error {
	for {
		s, err := conn.Session(ctx)
		if err != nil {
			return err
		}
		if err = step(s); err == nil || ctx.Err() != nil || s.Err() == nil && !errors.Is(err, client.ErrSessionExpired) {
			return err
		}
		_ = sleepFor(s.Context(), retryInterval/10) // a server can report the expiry in a reply before it closes the connection
	}
}

// catchUp returns when the session's server has applied all earlier writes, including those of this session whose replies were lost.
func catchUp(ctx context.Context, s *client.Client, path string) error {
	return s.Retry(ctx, func() error { return s.Sync(ctx, path) })
}

// getLatest reads a node after catchUp.
func getLatest(ctx context.Context, s *client.Client, path string) ([]byte, client.Stat, error) {
	if err := catchUp(ctx, s, path); err != nil {
		return nil, client.Stat{}, err
	}
	return s.Get(ctx, path)
}

// deleteIf deletes the node at path if it exists and matches. It is for names that other clients reuse: after a lost reply it reads the
// node again, where a plain retry could delete the next client's node.
func deleteIf(ctx context.Context, s *client.Client, path string, matches func([]byte, client.Stat) bool) error {
	return s.Retry(ctx, func() error {
		for {
			data, stat, err := getLatest(ctx, s, path)
			if err == nil && matches(data, stat) {
				err = s.Delete(ctx, path, stat.Version)
			}
			if errors.Is(err, client.ErrNoNode) {
				return nil
			}
			if !errors.Is(err, client.ErrBadVersion) {
				return err
			}
		}
	})
}

// createdAt matches the node that the given transaction created, and no later node of the same name.
func createdAt(czxid messages.Zxid) func([]byte, client.Stat) bool {
	return func(_ []byte, stat client.Stat) bool { return stat.Czxid == czxid }
}

func ignoreNoNode(err error) error {
	if errors.Is(err, client.ErrNoNode) {
		return nil
	}
	return err
}

// isTemporary reports whether err describes the state of the server, and not the request.
func isTemporary(err error) bool {
	return errors.Is(err, client.ErrNotReadOnly) || errors.Is(err, client.ErrThrottledOp) || errors.Is(err, client.ErrSessionMoved)
}

// isRefusal reports whether err, the result of a call that retries after a connection loss, concerns the request itself.
func isRefusal(ctx context.Context, s *client.Client, err error) bool {
	return err != nil && ctx.Err() == nil && s.Err() == nil && !isTemporary(err) && !errors.Is(err, client.ErrSessionExpired)
}

func wakeUp(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// sleepFor waits for d, or returns the cause if ctx ends first.
func sleepFor(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// A gate is a mutex whose waiters can be canceled. Create it with a buffer of one.
type gate chan struct{}

// enter succeeds if the gate is free, even if ctx has ended.
func (g gate) enter(ctx context.Context) error {
	if g.tryEnter() {
		return nil
	}
	select {
	case g <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// tryEnter enters the gate if it is free, and reports whether it did.
func (g gate) tryEnter() bool {
	select {
	case g <- struct{}{}:
		return true
	default:
		return false
	}
}

func (g gate) leave() { <-g }

// describe prefixes a non-nil error with the operation and its path.
func describe(operation, path string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", operation, path, err)
}

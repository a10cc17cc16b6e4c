package recipes

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// This file holds the steps that several recipes share.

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
		if err = step(s); err == nil || ctx.Err() != nil || s.Err() == nil {
			return err
		}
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

// ensureNode creates a node and its parents, unless the node exists.
func ensureNode(ctx context.Context, s *client.Client, path string, data []byte, mode client.Mode, set settings) error {
	options := client.CreateOptions{Mode: mode, ACL: set.acl, Parents: true, ParentMode: set.parents().Mode}
	err := s.Retry(ctx, func() error {
		_, err := s.CreateWith(ctx, path, data, options)
		return err
	})
	if errors.Is(err, client.ErrNodeExists) {
		return nil
	}
	return err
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

// waitRemoved returns when the node that existed at path as of zxid has been deleted, even if a new node has taken its name.
func waitRemoved(ctx context.Context, s *client.Client, path string, zxid messages.Zxid) error {
	for change, err := range s.Watch(ctx, path, client.WatchOptions{}) {
		if err != nil {
			return err
		}
		if change.Type == client.Disconnected {
			continue
		}
		stat, err := s.Exists(ctx, path)
		if errors.Is(err, client.ErrNoNode) || err == nil && stat.Czxid > zxid {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// forwardChanges signals wake after each change, and calls fail with the error that ends the watch. The channel needs a buffer of one.
func forwardChanges(changes iter.Seq2[client.Change, error], wake chan<- struct{}, fail context.CancelCauseFunc) {
	for change, err := range changes {
		if err != nil {
			fail(err)
			return
		}
		if change.Type != client.Disconnected {
			wakeUp(wake)
		}
	}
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
	select {
	case g <- struct{}{}:
		return nil
	default:
	}
	select {
	case g <- struct{}{}:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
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

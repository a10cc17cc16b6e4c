package recipes

import (
	"context"
	"errors"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// Servers report neither the change of an ACL nor the changes of a node while the client may not read it. A watch alone can therefore miss
// an event permanently, so the recipes also poll.

// pollInterval returns the time between two checks for changes that a watch has missed.
func pollInterval(s *client.Client) time.Duration { return min(s.Timeout(), 30*time.Second) }

// follow calls step when the watches on all paths are in place, after each change, and when interval has passed without a change. It
// returns when step is done or fails, or when ctx or the session ends. A step that fails temporarily is repeated.
func follow(
	ctx context.Context, s *client.Client, paths []string, o client.WatchOptions, interval time.Duration, step func() (done bool, err error),
) error {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	watching, stop := context.WithCancelCause(context.WithoutCancel(ctx))
	defer stop(nil)
	wake := make(chan struct{}, 1)
	var inPlace atomic.Int32
	for _, path := range paths {
		count := sync.OnceFunc(func() { inPlace.Add(1) })
		watchers.Go(func() {
			stop(forwardChanges(s.Watch(watching, path, o), func() {
				if count(); int(inPlace.Load()) == len(paths) {
					wakeUp(wake)
				}
			}))
		})
	}
	for delay := interval; ; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-watching.Done():
			return context.Cause(watching)
		case <-wake:
		case <-time.After(delay):
		}
		switch done, err := step(); {
		case isTemporary(err):
			delay = min(interval, retryInterval)
		case done || err != nil:
			return err
		default:
			delay = interval
		}
	}
}

// forwardChanges calls changed after each change, and returns the error that ends the watch.
func forwardChanges(changes iter.Seq2[client.Change, error], changed func()) error {
	for change, err := range changes {
		if err != nil {
			return err
		}
		if change.Type != client.Disconnected {
			changed()
		}
	}
	return nil
}

// waitRemoved returns when the node that existed at path as of zxid has been deleted, even if a new node has taken its name.
func waitRemoved(ctx context.Context, s *client.Client, path string, zxid messages.Zxid) error {
	return follow(ctx, s, []string{path}, client.WatchOptions{}, pollInterval(s), func() (bool, error) {
		stat, err := s.Exists(ctx, path)
		if errors.Is(err, client.ErrNoAuth) { // the node exists, and polling notices its deletion
			return false, nil
		}
		return errors.Is(err, client.ErrNoNode) || stat.Czxid > zxid, ignoreNoNode(err)
	})
}

// waitDeleted is like waitRemoved for a name that is never reused. It needs no read after the event, which speeds up a lock's handover.
func waitDeleted(ctx context.Context, s *client.Client, path string) error {
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	var missing atomic.Bool
	go func() {
		if pollUntilMissing(waiting, s, path) == nil {
			missing.Store(true)
			stop()
		}
	}()
	if err := s.WaitDeleted(waiting, path); !missing.Load() {
		return err
	}
	return nil
}

// pollUntilMissing returns nil when a poll finds no node at path, or an error when ctx or the session has ended.
func pollUntilMissing(ctx context.Context, s *client.Client, path string) error {
	for s.Err() == nil {
		if err := sleepFor(ctx, pollInterval(s)); err != nil {
			return err
		}
		if _, err := s.Exists(ctx, path); errors.Is(err, client.ErrNoNode) {
			return nil
		}
	}
	return s.Err()
}

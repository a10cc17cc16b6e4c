package recipes

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/server/client"
)

var errItemFinished = errors.New("the item has already been acknowledged or released")

// An Item is a queue entry that is reserved for the caller, which must call Ack or Release.
type Item struct {
	// Data is the content that the producer put into the queue.
	Data []byte

	queue   *Queue
	session *client.Client
	name    string
	token   string   // the data of the lock, which distinguishes it from other consumers' locks of the same name
	version int32    // of the item's node
	rest    [][]byte // further messages in the same node

	ctx       context.Context
	cancel    context.CancelCauseFunc
	finishing gate
	ackSent   bool // an acknowledgment has an unknown outcome
}

// Path returns the path of the item's node. It is the same each time that the item is delivered.
func (it *Item) Path() string { return it.queue.layout.item(it.name) }

// Context returns a context that ends with the consumer's session, or after Ack or Release.
func (it *Item) Context() context.Context { return it.ctx }

// Ack removes the item from the queue. It fails if the session has ended, because the item is then delivered again. If ctx ends first,
// call Ack again or call Release.
func (it *Item) Ack(ctx context.Context) error {
	err := it.finishing.enter(ctx)
	if err == nil {
		defer it.finishing.leave()
		if err = context.Cause(it.ctx); err == nil {
			err = it.session.Retry(ctx, func() error { return it.ack(ctx) })
		}
	}
	if err == nil {
		it.cancel(errItemFinished)
		if len(it.rest) > 0 {
			it.queue.backlog.putBack(it.name)
		}
	}
	return describe("acknowledge", it.Path(), err)
}

// Release returns the item to its position in the queue. If ctx ends first, the release continues in the background. After Ack, Release
// does nothing, so it can be deferred.
func (it *Item) Release(ctx context.Context) error {
	result := make(chan error, 1)
	go func() {
		it.finishing <- struct{}{}
		defer it.finishing.leave()
		if it.ctx.Err() != nil {
			result <- nil
			return
		}
		it.cancel(errItemFinished)
		result <- it.giveBack()
	}()
	select {
	case err := <-result:
		return describe("release", it.Path(), err)
	case <-ctx.Done():
		return describe("release", it.Path(), context.Cause(ctx))
	}
}

func (it *Item) lock() string { return it.queue.layout.lock(it.name) }

func (it *Item) isOwnLock(data []byte, _ client.Stat) bool { return string(data) == it.token }

func (it *Item) holdsLock(ctx context.Context) (bool, error) {
	data, stat, err := getLatest(ctx, it.session, it.lock())
	if errors.Is(err, client.ErrNoNode) {
		return false, nil
	}
	return it.isOwnLock(data, stat), err
}

// reserve locks and reads the item. It reports false if the item is gone, taken or unusable.
func (it *Item) reserve(ctx context.Context) (bool, error) {
	if locked, err := it.createLock(ctx); !locked || err != nil {
		return false, err
	}
	data, stat, err := it.session.Get(ctx, it.Path())
	if errors.Is(err, client.ErrNoNode) {
		return false, deleteIf(ctx, it.session, it.lock(), it.isOwnLock)
	}
	if err != nil {
		return false, err
	}
	it.version = stat.Version
	bodies, err := it.queue.layout.decode(data)
	switch {
	case err != nil:
		it.session.Logger().Warn("skipping a corrupt queue item; delete its node", "path", it.Path(), "error", err)
		it.queue.backlog.ignore(it.name)
		return false, deleteIf(ctx, it.session, it.lock(), it.isOwnLock)
	case len(bodies) == 0:
		return false, it.session.Retry(ctx, func() error { return it.ack(ctx) })
	}
	it.Data, it.rest = bodies[0], bodies[1:]
	return true, nil
}

func (it *Item) createLock(ctx context.Context) (locked bool, err error) {
	s, q := it.session, it.queue
	create := client.CreateOp(it.lock(), []byte(it.token), client.CreateOptions{Mode: client.Ephemeral, ACL: q.settings.acl})
	attempts := 0
	err = s.Retry(ctx, func() error {
		for attempts++; ; {
			_, err := s.Multi(ctx, client.CheckOp(it.Path(), client.AnyVersion), create)
			switch {
			case errors.Is(err, client.ErrNoNode) && failedAt(err, it.lock()):
				if err := ensureNode(ctx, s, q.layout.locks, []byte{}, client.Persistent, q.settings); err != nil {
					return err
				}
			case errors.Is(err, client.ErrNoNode), errors.Is(err, client.ErrNodeExists):
				if attempts == 1 {
					return nil
				}
				locked, err = it.holdsLock(ctx) // an attempt whose reply was lost may have created the lock
				return err
			default:
				locked = err == nil
				return err
			}
		}
	})
	return locked, err
}

// failedAt reports whether err is the failure of an operation on path.
func failedAt(err error, path string) bool {
	var failure *client.Error
	return errors.As(err, &failure) && failure.Path == path
}

// ack removes the first message and the lock in one transaction.
func (it *Item) ack(ctx context.Context) error {
	if it.ackSent {
		if held, err := it.holdsLock(ctx); !held || err != nil {
			return err
		}
	}
	consume := client.DeleteOp(it.Path(), it.version)
	if len(it.rest) > 0 {
		consume = client.SetOp(it.Path(), it.queue.layout.encode(it.rest...), it.version)
	}
	_, err := it.session.Multi(ctx, consume, client.DeleteOp(it.lock(), client.AnyVersion))
	switch {
	case err == nil:
	case client.OutcomeOf(err) == client.OutcomeUnknown:
		it.ackSent = true
	case errors.Is(err, client.ErrNoNode) && failedAt(err, it.Path()):
		return deleteIf(ctx, it.session, it.lock(), it.isOwnLock)
	case errors.Is(err, client.ErrNoNode), errors.Is(err, client.ErrBadVersion):
		return fmt.Errorf("another client changed the item or deleted its lock, so the item stays in the queue: %w", err)
	}
	return err
}

// giveBack deletes the lock. If the session ends first, the server deletes it.
func (it *Item) giveBack() error {
	err := deleteIf(it.session.Context(), it.session, it.lock(), it.isOwnLock)
	it.queue.backlog.putBack(it.name)
	if it.session.Context().Err() != nil {
		return nil //nolint:nilerr // the node ends with the session
	}
	return err
}

// abandon removes the lock that a failed reserve may have created. If ctx ends first, that continues in the background.
func (it *Item) abandon(ctx context.Context) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = it.giveBack() // Take reports the error that led here
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

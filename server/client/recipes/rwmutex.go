package recipes

import (
	"context"
	"errors"
	"fmt"
	"path"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// An RWMutex is a lock that one writer or any number of readers hold. Requests are served in order, so a reader waits for a writer that
// arrived earlier, and readers cannot starve a writer.
//
// A read lock cannot be upgraded, because two readers that tried would wait for each other. Lock returns ErrNested if its context comes
// from a hold on the same lock; with any other context it waits for that hold like any other writer.
//
// By default it shares a path with Curator's InterProcessReadWriteLock, and with WithKazooLayout with Kazoo's ReadLock and WriteLock.
type RWMutex struct {
	list        waitlist
	read, write marker
}

// NewRWMutex returns the read-write lock at path. It sends no request; the path and its parents are created when they are needed.
func NewRWMutex(conn *client.Conn, path string, opts ...Option) *RWMutex {
	s := newSettings(conn, "RWMutex", path, opts)
	if s.kazoo {
		return &RWMutex{waitlist{conn, path, s}, kazooRead, kazooLock}
	}
	return &RWMutex{waitlist{conn, path, s}, curatorRead, curatorWrite}
}

// Lock waits for the write lock. It behaves like Mutex.Lock.
func (rw *RWMutex) Lock(ctx context.Context) (*Hold, error) {
	return rw.list.acquire(ctx, "write-lock", rw.write, true)
}

// TryLock is like Lock, but returns ErrLocked instead of waiting.
func (rw *RWMutex) TryLock(ctx context.Context) (*Hold, error) {
	return rw.list.acquire(ctx, "write-lock", rw.write, false)
}

// RLock waits for a read lock. It behaves like Mutex.Lock.
func (rw *RWMutex) RLock(ctx context.Context) (*Hold, error) {
	return rw.list.acquire(ctx, "read-lock", rw.read, true)
}

// TryRLock is like RLock, but returns ErrLocked instead of waiting.
func (rw *RWMutex) TryRLock(ctx context.Context) (*Hold, error) {
	return rw.list.acquire(ctx, "read-lock", rw.read, false)
}

// Downgrade exchanges a hold on the write lock for a hold on a read lock, without letting a waiting writer in between. It releases write,
// unless it returns an error. The new hold keeps the token of write, so that the next writer's token is still higher.
func (rw *RWMutex) Downgrade(ctx context.Context, write *Hold) (*Hold, error) {
	read, err := rw.addReader(ctx, write)
	if err != nil {
		return nil, acquisitionError(ctx, "downgrade", rw.list.path, err)
	}
	write.discard()
	return read, nil
}

// addReader creates a read node with the number of the write node. A new number would place it after the writers that are waiting.
func (rw *RWMutex) addReader(ctx context.Context, write *Hold) (*Hold, error) {
	var own contender
	if write != nil && rw.list.owns(write) {
		own, _ = parseContender(path.Base(write.node))
	}
	if own.marker != rw.write {
		return nil, errors.New("the hold is not a write lock on this path and connection: pass the result of Lock")
	}
	if cause := context.Cause(write.public); cause != nil {
		return nil, cause
	}
	newPath := func() string {
		return messages.JoinPath(rw.list.path, fmt.Sprintf("%s%0*d", rw.read.newName(), sequenceDigits, own.sequence))
	}
	read, err := createHold(ctx, write.session, newPath, client.Ephemeral, rw.list.settings)
	if err != nil {
		return nil, err
	}
	read.list, read.token = &rw.list, write.token
	// If the write node still exists now, the two nodes have overlapped and no other writer has had its turn.
	if err = write.verify(ctx); err == nil {
		err = read.grant(ctx)
	}
	if err != nil {
		return nil, read.abandon(err)
	}
	return read, nil
}

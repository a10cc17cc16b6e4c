package recipes

import (
	"context"

	"github.com/troupekeeper/troupe/server/client"
)

// A Mutex is a lock that one participant holds at a time. Participants get it in the order of their requests. Each call to Lock is a
// participant of its own, so goroutines exclude each other even if they share a Mutex or a connection. A Mutex is not reentrant.
//
// By default it shares a path with Curator's InterProcessMutex and LeaderSelector, and with go-zookeeper's Lock. With WithKazooLayout it
// shares a path with Kazoo's Lock.
//
// RLock adds shared holders to such a path. To share a path with the read-write lock of Curator or Kazoo, use RWMutex instead.
//
// Curator's requests to revoke a lock are ignored. A node that an ACL keeps its owner from deleting blocks the lock until its session
// ends. After ErrSequenceOverflow, delete the path when it is empty; the server does that by itself for a container.
type Mutex struct {
	list           waitlist
	marker, shared marker
}

// NewMutex returns the mutex at path. It sends no request; the path and its parents are created when they are needed.
func NewMutex(conn *client.Conn, path string, opts ...Option) *Mutex {
	return newMutex(conn, path, newSettings(conn, "Mutex", path, opts))
}

func newMutex(conn *client.Conn, path string, s settings) *Mutex {
	if s.kazoo {
		return &Mutex{waitlist{conn, path, s}, kazooLock, kazooShared}
	}
	return &Mutex{waitlist{conn, path, s}, curatorLock, curatorShared}
}

// Lock waits for the lock and returns the hold, which the caller must release. ctx limits only the wait, not the hold.
//
// Lock fails as soon as ctx ends, the session ends, or its node is deleted (ErrNodeDeleted). A failed call leaves no node behind, and can
// be repeated.
func (m *Mutex) Lock(ctx context.Context) (*Hold, error) {
	return m.list.acquire(ctx, "lock", m.marker, true)
}

// TryLock is like Lock, but returns ErrLocked if another participant holds the lock or has requested it earlier.
func (m *Mutex) TryLock(ctx context.Context) (*Hold, error) {
	return m.list.acquire(ctx, "lock", m.marker, false)
}

// RLock is like Lock, but holds the lock together with other callers of RLock. It waits for all exclusive requests that arrived earlier.
// Other libraries take a shared holder for an exclusive one, and wait for it.
func (m *Mutex) RLock(ctx context.Context) (*Hold, error) {
	return m.list.acquire(ctx, "lock", m.shared, true)
}

// TryRLock is like RLock, but returns ErrLocked instead of waiting.
func (m *Mutex) TryRLock(ctx context.Context) (*Hold, error) {
	return m.list.acquire(ctx, "lock", m.shared, false)
}

// Run waits for the lock, calls fn and releases the lock. The context of fn ends when the lock is lost or ctx ends. If the lock was lost,
// the error wraps ErrLost even if fn returned nil. See Hold.Run.
func (m *Mutex) Run(ctx context.Context, fn func(ctx context.Context) error) error {
	h, err := m.Lock(ctx)
	if err != nil {
		return err
	}
	return h.Run(ctx, fn)
}

// Holder returns the participant that holds the lock, or ErrNoHolder if the lock is free. Of shared holders, it returns the first.
func (m *Mutex) Holder(ctx context.Context) (Holder, error) {
	holder, err := m.list.holder(ctx)
	return holder, describe("find the holder of", m.list.path, err)
}

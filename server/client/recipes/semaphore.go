package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// The children of a semaphore's path in Curator's layout.
const (
	semaphoreLocks  = "locks"
	semaphoreLeases = "leases"
)

// A Semaphore has a fixed number of leases, each of which one participant holds at a time. Participants are served in the order of their
// requests.
//
// By default it shares a path with Curator's InterProcessSemaphoreV2. That layout does not store the number of leases, so participants
// that disagree about it are not detected. With WithKazooLayout it shares a path with Kazoo's Semaphore, stores the number, and returns
// ErrLimitMismatch if another number is stored.
//
// Kazoo's layout counts every child of the path as a lease. Leases are held concurrently, so a resource cannot reject lower tokens, but
// Hold.Guard works as for a Mutex.
type Semaphore struct {
	path   string
	limit  int
	leases string // the parent of the lease nodes
	turn   *Mutex // only its holder takes leases or watches them
	settings
}

// NewSemaphore returns the semaphore with n leases at path. It sends no request; the path and its parents are created when they are
// needed.
func NewSemaphore(conn *client.Conn, path string, n int, opts ...Option) *Semaphore {
	s := &Semaphore{path: path, limit: n, settings: newSettings(conn, "Semaphore", path, opts)}
	if s.kazoo {
		sibling := path + "-" + string(kazooLock)
		s.roots = append(s.roots, sibling)
		s.leases, s.turn = path, newMutex(conn, sibling, s.settings)
	} else {
		s.leases, s.turn = messages.JoinPath(path, semaphoreLeases), newMutex(conn, messages.JoinPath(path, semaphoreLocks), s.settings)
	}
	return s
}

// Acquire waits for one lease and returns the hold, which the caller must release. ctx limits only the wait. Acquire fails for the same
// reasons as Mutex.Lock, and then keeps no lease.
func (s *Semaphore) Acquire(ctx context.Context) (*Hold, error) {
	holds, err := s.AcquireN(ctx, 1)
	if err != nil {
		return nil, err
	}
	return holds[0], nil
}

// TryAcquire is like Acquire, but returns ErrLocked if all leases are taken. While a lease is free, it waits for participants that are in
// the middle of an acquisition; if one of them has crashed, that lasts until its session expires.
func (s *Semaphore) TryAcquire(ctx context.Context) (*Hold, error) {
	holds, err := s.acquire(ctx, 1, s.awaitTurnWhileFree)
	if err != nil {
		return nil, acquisitionError(ctx, "acquire semaphore", s.path, err)
	}
	return holds[0], nil
}

// AcquireN waits for n leases and returns a hold for each, or an error and none. Use it instead of repeated calls to Acquire, with which
// two participants can each get some of the leases and wait for the other's forever.
func (s *Semaphore) AcquireN(ctx context.Context, n int) ([]*Hold, error) {
	holds, err := s.acquire(ctx, n, s.awaitTurn)
	if err != nil {
		return nil, acquisitionError(ctx, "acquire semaphore", s.path, err)
	}
	return holds, nil
}

func (s *Semaphore) acquire(ctx context.Context, n int, awaitTurn func(context.Context) (*Hold, error)) ([]*Hold, error) {
	if err := s.prepare(ctx, n); err != nil {
		return nil, err
	}
	turn, err := awaitTurn(ctx)
	if err != nil {
		return nil, err
	}
	holds, err := s.takeLeases(ctx, turn, n)
	if err != nil {
		for _, h := range holds {
			h.end(ErrReleased)
		}
		err = turn.abandon(err)
		awaitRemoval(holds...)
		return nil, err
	}
	turn.discard()
	return holds, nil
}

func (s *Semaphore) awaitTurn(ctx context.Context) (*Hold, error) {
	return s.turn.list.awaitTurn(ctx, s.turn.marker, true)
}

// awaitTurnWhileFree is like awaitTurn, but returns ErrLocked as soon as no lease is free. Failing whenever another participant has the
// turn would make concurrent calls fail although there are leases for all of them.
func (s *Semaphore) awaitTurnWhileFree(ctx context.Context) (*Hold, error) {
	session, err := s.turn.list.session(ctx)
	if err == nil {
		err = catchUp(ctx, session, s.path)
	}
	if err == nil {
		err = s.checkFree(ctx, session)
	}
	if err != nil {
		return nil, err
	}
	waiting, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	go func() {
		stop(s.followLeases(waiting, session, func() (bool, error) { return false, s.checkFree(waiting, session) }))
	}()
	turn, err := s.awaitTurn(waiting)
	if err != nil {
		return nil, cmp.Or(ctx.Err(), context.Cause(waiting), err)
	}
	if err := s.checkFree(ctx, turn.session); err != nil {
		return nil, turn.abandon(err)
	}
	return turn, nil
}

// checkFree returns ErrLocked if all leases are taken.
func (s *Semaphore) checkFree(ctx context.Context, session *client.Client) error {
	count, err := s.countLeases(ctx, session, nil)
	if count >= s.limit {
		return ErrLocked
	}
	return err
}

// prepare validates the request before the caller starts to wait.
func (s *Semaphore) prepare(ctx context.Context, n int) error {
	if err := validatePath(s.path); err != nil {
		return err
	}
	switch {
	case s.limit < 1:
		return fmt.Errorf("invalid number of leases %d: a semaphore needs at least 1", s.limit)
	case n < 1 || n > s.limit:
		return fmt.Errorf("invalid request for %d leases: the valid range is 1 to %d", n, s.limit)
	case !s.kazoo:
		return nil
	}
	session, err := s.turn.list.session(ctx)
	if err != nil {
		return err
	}
	return session.Retry(ctx, func() error { return s.storeLimit(ctx, session) })
}

// storeLimit stores the number of leases as Kazoo does, or compares it with the stored one. Like Kazoo, it ignores data that is not a
// number.
func (s *Semaphore) storeLimit(ctx context.Context, session *client.Client) error {
	limit := []byte(strconv.Itoa(s.limit))
	for {
		data, stat, err := session.Get(ctx, s.path)
		switch {
		case errors.Is(err, client.ErrNoNode):
			if err = ensureDirectory(ctx, session, s.path, limit, client.Persistent, s.settings); err == nil {
				continue // another participant may have created it
			}
		case err == nil && len(data) == 0:
			if _, err = session.Set(ctx, s.path, limit, stat.Version); errors.Is(err, client.ErrNoAuth) {
				return nil // taking a lease does not require permission to write the path
			}
		case err == nil:
			if stored, err := strconv.Atoi(strings.TrimSpace(string(data))); err == nil && stored != s.limit {
				return fmt.Errorf("%w: %d is stored, but %d was specified; use the same number, or set the data of the path",
					ErrLimitMismatch, stored, s.limit)
			}
		}
		if !errors.Is(err, client.ErrBadVersion) { // otherwise another participant was faster
			return err
		}
	}
}

// takeLeases creates and grants n leases while the caller has its turn. If it fails, it also returns the holds that it has created.
func (s *Semaphore) takeLeases(ctx context.Context, turn *Hold, n int) (holds []*Hold, err error) {
	waiting, stop := turn.during(ctx)
	defer stop()
	for range n {
		newName, mode := func() string { return "_c_" + newUUID() + "-lease-" }, client.EphemeralSequential
		if s.kazoo { // Kazoo waits before it creates a lease, and Curator afterwards
			newName, mode = newHex, client.Ephemeral
			if err := s.awaitCount(waiting, turn.session, s.limit-1, holds); err != nil {
				return holds, err
			}
		}
		h, err := createHold(ctx, turn.session, func() string { return messages.JoinPath(s.leases, newName()) }, mode, s.settings)
		if err != nil {
			return holds, err
		}
		holds = append(holds, h)
		if err := s.awaitCount(waiting, turn.session, s.limit, holds); err != nil {
			return holds, err
		}
	}
	for _, h := range holds {
		if err := h.grant(ctx); err != nil {
			return holds, err
		}
	}
	return holds, nil
}

// awaitCount returns when at most limit leases exist, including those in own.
func (s *Semaphore) awaitCount(ctx context.Context, session *client.Client, limit int, own []*Hold) error {
	reached := func() (bool, error) {
		count, err := s.countLeases(ctx, session, own)
		return count <= limit, err
	}
	if done, err := reached(); done || err != nil {
		return err
	}
	return s.followLeases(ctx, session, reached)
}

func (s *Semaphore) followLeases(ctx context.Context, session *client.Client, step func() (bool, error)) error {
	return follow(ctx, session, []string{s.leases}, client.WatchOptions{Children: true}, pollInterval(session), step)
}

// countLeases returns an error if a node in own is missing, or if the path is also used with the other layout.
func (s *Semaphore) countLeases(ctx context.Context, session *client.Client, own []*Hold) (int, error) {
	children, _, err := session.Children(ctx, s.path)
	if err != nil && !errors.Is(err, client.ErrNoNode) {
		return 0, err
	}
	if i := slices.IndexFunc(children, s.inOtherLayout); i >= 0 {
		return 0, fmt.Errorf("%w: child %s belongs to a semaphore that counts its leases separately; "+
			"use WithKazooLayout for all participants or for none", ErrLayout, children[i])
	}
	if !s.kazoo {
		if children, _, err = session.Children(ctx, s.leases); err != nil && !errors.Is(err, client.ErrNoNode) {
			return 0, err
		}
	}
	for _, h := range own {
		if !slices.Contains(children, path.Base(h.node)) {
			return 0, ErrNodeDeleted
		}
	}
	return len(children), nil
}

func (s *Semaphore) inOtherLayout(child string) bool {
	if s.kazoo {
		return child == semaphoreLocks || child == semaphoreLeases
	}
	return len(child) == 32 && strings.Trim(child, "0123456789abcdef") == ""
}

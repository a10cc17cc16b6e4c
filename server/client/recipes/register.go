package recipes

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

var (
	// ErrReplaced means that another client's node has taken the path of a Registration. The Registration creates its node again when
	// the other node is gone.
	ErrReplaced = errors.New("another client has registered the same path")
	// ErrUnregistered means that a Registration has been closed.
	ErrUnregistered = errors.New("the registration is closed")
)

const (
	// A Registration that must retry, or create its node repeatedly, doubles its delay between these bounds.
	minRegisterDelay = 20 * time.Millisecond
	maxRegisterDelay = time.Second
	// stableRegistration is the time without a retry after which the delay is reset.
	stableRegistration = 10 * time.Second
)

// A Registration keeps an ephemeral node in existence. Its methods are safe for concurrent use.
type Registration struct {
	conn *client.Conn
	node registeredNode // only run uses it, except for the path

	// retained holds the release function of each session that may own the node. A session that the client has given up stays open until
	// the next one has replaced the node, so that consumers never see it missing. Only run uses it.
	retained map[*client.Client]func()

	ctx  context.Context // ends with the registration
	stop context.CancelCauseFunc
	wake chan struct{}

	setting gate                       // admits one Set at a time
	next    atomic.Pointer[dataUpdate] // nil if the data is up to date

	done      chan struct{}
	removeErr error // valid after done is closed
}

// A dataUpdate is new data that the server has not accepted yet.
type dataUpdate struct {
	data   []byte
	result chan error // has a buffer of one, because the caller may have stopped waiting
}

// Register creates an ephemeral node and its parents, and keeps the node in existence until Close is called or conn is closed. It
// creates the node again on each new session and after another client deletes it. The context limits only the first creation.
//
// If another session's ephemeral node has the same path, Register assumes that a crashed predecessor left it and replaces it
// atomically. If that predecessor is still running, it waits until the path is free again. A persistent node is never replaced: Register
// returns an error that wraps client.ErrNodeExists.
//
// After an outage of the whole ensemble, the client replaces the node before it closes its old session, so consumers see no gap unless an
// ACL or a quota forbids the replacement. A node that is deleted repeatedly is created again at most once per second.
func Register(ctx context.Context, conn *client.Conn, path string, data []byte, opts ...Option) (*Registration, error) {
	return register(ctx, conn, path, data, newSettings(conn, "Registration", path, opts))
}

func register(ctx context.Context, conn *client.Conn, path string, data []byte, set settings) (*Registration, error) {
	if err := validatePath(path); err != nil {
		return nil, describe("register", path, err)
	}
	if ctx.Err() != nil {
		return nil, describe("register", path, context.Cause(ctx))
	}
	r := &Registration{
		conn: conn, node: registeredNode{path: path, settings: set}, retained: map[*client.Client]func(){},
		wake: make(chan struct{}, 1), setting: make(gate, 1), done: make(chan struct{}),
	}
	r.ctx, r.stop = context.WithCancelCause(conn.Context())
	first := r.post(data)
	go r.run()
	if err := r.await(ctx, first); err != nil && !errors.Is(err, ErrReplaced) {
		_ = r.Close(ctx) // if ctx has ended, the node is removed in the background
		return nil, describe("register", path, err)
	}
	return r, nil
}

// Path returns the path of the node.
func (r *Registration) Path() string { return r.node.path }

// Set changes the node's data, and returns when the server has stored it. If the server refuses the data, the previous data remains
// registered. If ctx ends or the error is ErrReplaced, the Registration writes the new data as soon as it can. Concurrent calls take
// turns, and a call whose ctx ends before its turn has no effect.
func (r *Registration) Set(ctx context.Context, data []byte) error {
	err := r.setting.enter(ctx)
	if err == nil {
		defer r.setting.leave()
		err = r.await(ctx, r.post(data))
	}
	return describe("update registration", r.node.path, err)
}

// Close ends the registration and deletes the node, unless another client has replaced it. If ctx ends first, the deletion continues in
// the background. The node of a session that has already ended remains until the server expires that session. Close may be called again.
func (r *Registration) Close(ctx context.Context) error {
	r.stop(ErrUnregistered)
	select {
	case <-r.done:
		return describe("unregister", r.node.path, r.removeErr)
	case <-ctx.Done():
		return describe("unregister", r.node.path, context.Cause(ctx))
	}
}

// Done returns a channel that is closed when the registration has ended: after Close, after the Conn is closed, or because the server
// permanently refuses to create the node again. It stays open when a session ends.
func (r *Registration) Done() <-chan struct{} { return r.done }

// Err returns nil until Done is closed, and then the reason. After Close, the reason is ErrUnregistered.
func (r *Registration) Err() error {
	select {
	case <-r.done:
		return context.Cause(r.ctx)
	default:
		return nil
	}
}

func (r *Registration) post(data []byte) *dataUpdate {
	update := &dataUpdate{data: bytes.Clone(data), result: make(chan error, 1)}
	r.next.Store(update)
	wakeUp(r.wake)
	return update
}

func (r *Registration) await(ctx context.Context, update *dataUpdate) error {
	select {
	case err := <-update.result:
		return err
	case <-r.ctx.Done():
		return context.Cause(r.ctx)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// run is the only goroutine that writes the node.
func (r *Registration) run() {
	defer close(r.done)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer r.releaseSessions(nil)
	watcher.Go(func() {
		r.stop(forwardChanges(r.conn.Watch(r.ctx, r.node.path, client.WatchOptions{}), func() { wakeUp(r.wake) }))
	})
	watcher.Go(func() {
		for onAnySession(r.ctx, r.conn, func(s *client.Client) error { return pollUntilMissing(r.ctx, s, r.node.path) }) == nil {
			wakeUp(r.wake)
		}
	})
	var delay time.Duration
	var delayed time.Time
	for r.ctx.Err() == nil {
		select {
		case <-r.ctx.Done():
		case <-r.wake:
			if !r.refresh() {
				continue
			}
			if time.Since(delayed) > stableRegistration {
				delay = 0
			}
			delay, delayed = min(max(2*delay, minRegisterDelay), maxRegisterDelay), time.Now()
			_ = sleepFor(r.ctx, delay)
		}
	}
	r.removeErr = r.node.remove(r.conn.Context())
}

// refresh brings the node up to date once. It reports whether the next refresh should be delayed, which prevents a tight loop against a
// failing server or a client that keeps deleting the node.
func (r *Registration) refresh() (delay bool) {
	n, update := &r.node, r.next.Load()
	before, wasStarted, wasReplaced := n.created, n.started, n.replaced
	err := onAnySession(r.ctx, r.conn, func(s *client.Client) error {
		if r.retained[s] == nil {
			r.retained[s] = s.Retain()
		}
		err := s.Retry(r.ctx, func() error { return n.reconcile(r.ctx, s, update) })
		if err == nil || isRefusal(r.ctx, s, err) { // if an ACL or a quota forbids the replacement, the old node must go first
			r.releaseSessions(s)
		}
		return err
	})
	log := r.conn.Logger().With("path", n.path)
	switch {
	case r.ctx.Err() != nil:
		return false
	case err == nil, errors.Is(err, ErrReplaced):
		if update != nil {
			n.data, n.dirty = update.data, err != nil
			r.finish(update, err)
		}
		if n.replaced && !wasReplaced {
			log.Warn("another client has replaced the registered node; waiting until its node is gone")
		}
		if before != 0 && n.created != before {
			log.Info("the registered node was created again")
			return true
		}
		return false
	case !wasStarted:
		r.stop(err)
		return false
	case update != nil && !isTemporary(err):
		n.dirty = true // restores the previous data if an earlier attempt of this update was applied
		r.finish(update, err)
	case isPermanent(err):
		log.Error("the registered node cannot be created again; the registration has ended", "error", err)
		r.stop(describe("register", n.path, err))
	default:
		log.Warn("failed to refresh the registered node; retrying", "error", err)
	}
	wakeUp(r.wake)
	return true
}

func (r *Registration) finish(update *dataUpdate, err error) {
	r.next.CompareAndSwap(update, nil)
	update.result <- err
}

// releaseSessions releases all retained sessions except keep, which may be nil.
func (r *Registration) releaseSessions(keep *client.Client) {
	for s, release := range r.retained {
		if s != keep {
			release()
			delete(r.retained, s)
		}
	}
}

// isPermanent reports whether err means that the node cannot be created until an operator intervenes.
func isPermanent(err error) bool {
	if failure, ok := errors.AsType[*client.Error](err); ok && (failure.Op == messages.OpGetData || failure.Op == messages.OpDelete) {
		return false // the obstacle is an ephemeral node, which ends with its session
	}
	return errors.Is(err, client.ErrNoAuth) || errors.Is(err, client.ErrInvalidACL) || errors.Is(err, client.ErrAuthFailed) ||
		errors.Is(err, client.ErrNoChildrenForEphemerals)
}

package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/server/client"
)

// cleanupTimeout is how long a failed acquisition waits for the deletion of its node, which then continues in the background.
const cleanupTimeout = time.Second

// A Hold is one acquisition of a lock, of a semaphore's lease or of leadership. It lasts until its Context ends, and is never renewed.
// All methods may be called from any goroutine.
type Hold struct {
	session *client.Client
	node    string
	token   int64
	list    *waitlist // the lock or election that the node belongs to; nil for a semaphore and a queue
	outer   *Hold     // the hold whose context was passed to the acquisition, or nil

	// The node is deleted only after life has ended. As a child of the session's context, life ends synchronously with the session.
	life   context.Context
	end    context.CancelCauseFunc
	public context.Context

	removed   context.Context // ends when the deletion of the node has finished; the next two fields are valid from then on
	removeErr error
	missing   bool // the node had already been deleted by another client
}

// Context returns a context that ends when the hold does:
//
//   - before any server can expire the session and grant the lock to another client;
//   - on Release, before the node is deleted;
//   - as soon as the client learns that another client or an operator has deleted the node.
//
// context.Cause returns the reason. Err and Done read the clock, so they are correct immediately after the process was paused. The
// context has the values of the context that was passed to the acquisition, but does not end with it.
func (h *Hold) Context() context.Context { return h.public }

// Token returns the fencing token: the zxid at which the hold's node was created. It increases from each exclusive holder to the next.
// Send it with every request to an external resource, and make the resource reject tokens lower than the highest that it has seen.
func (h *Hold) Token() int64 { return h.token }

// Guard returns an operation that makes a Multi fail with client.ErrNoNode unless the hold's node still exists. The servers therefore
// never apply a guarded write after they have granted the lock to another client.
func (h *Hold) Guard() client.Op { return client.CheckOp(h.node, client.AnyVersion) }

// Session returns the session that owns the hold. Calls on it fail after that session has ended, whereas calls on the client.Conn
// continue on a new one.
func (h *Hold) Session() *client.Client { return h.session }

// Deadline returns the time at which the hold ends unless the servers confirm the session again. It keeps moving forward while the
// ensemble is reachable. After the end of the hold, it is not in the future.
func (h *Hold) Deadline() time.Time {
	deadline, now := h.session.Deadline(), time.Now()
	if h.public.Err() != nil && (deadline.IsZero() || deadline.After(now)) {
		return now
	}
	return deadline
}

// Path returns the path of the hold's own node.
func (h *Hold) Path() string { return h.node }

// SetData replaces the data of the hold's node, which starts as the value of WithID and which other clients see as Holder.ID. A leader
// uses it to publish a new address or state without a new election. It fails with the cause of Context if the hold has ended.
func (h *Hold) SetData(ctx context.Context, data []byte) error {
	err := h.session.Retry(ctx, func() error {
		if cause := context.Cause(h.public); cause != nil {
			return cause
		}
		_, err := h.session.Set(ctx, h.node, data, client.AnyVersion)
		return err
	})
	if errors.Is(err, client.ErrNoNode) {
		h.end(ErrNodeDeleted)
		err = context.Cause(h.public)
	}
	return describe("update the data of", h.node, err)
}

// Release ends the hold's context, deletes its node and waits for the deletion. If ctx ends first, Release returns an error and the
// deletion continues in the background. Releasing a hold that has already ended is not an error, and never affects a later hold.
func (h *Hold) Release(ctx context.Context) error {
	h.checkSession()
	h.end(ErrReleased)
	done := ctx.Done()
	if cause := context.Cause(ctx); errors.Is(cause, ErrReleased) || errors.Is(cause, context.Cause(h.life)) {
		done = nil // ctx comes from the hold itself, so its end is not a request to stop waiting
	}
	select {
	case <-h.removed.Done():
	case <-done:
	}
	if h.removed.Err() == nil {
		return fmt.Errorf("release %s: %w; the deletion continues in the background", h.node, ctx.Err())
	}
	return h.removeErr
}

// Run calls fn and then releases the hold, even if fn panics. The context of fn ends when the hold or ctx does; HoldFrom returns the
// hold from it. The end of ctx does not release the hold until fn has returned.
//
// Run returns the error of fn. If the hold was lost before fn returned, the error also wraps ErrLost and the cause, even if fn returned
// nil: part of the work may have overlapped with the next holder's.
func (h *Hold) Run(ctx context.Context, fn func(ctx context.Context) error) (err error) {
	running, stop := h.during(ctx)
	defer func() {
		cause := context.Cause(h.public)
		releaseErr := h.Release(context.WithoutCancel(ctx)) // returns at the latest when the session ends
		stop()
		if cause == nil && h.missing {
			cause = ErrNodeDeleted
		}
		if cause != nil && !errors.Is(cause, ErrReleased) {
			err = errors.Join(fmt.Errorf("%s: %w: %w", h.node, ErrLost, cause), err)
		}
		if releaseErr != nil {
			err = errors.Join(err, releaseErr)
		}
	}()
	if err := running.Err(); err != nil {
		return err
	}
	return fn(running)
}

// HoldFrom returns the innermost hold that ctx comes from, or nil. A function passed to Run uses it to get the token and the guard.
func HoldFrom(ctx context.Context) *Hold {
	h, _ := ctx.Value(holdKey{}).(*Hold)
	return h
}

// createHold creates an ephemeral node and its missing parents. Each call of newPath must return a unique name. The deletion of the node
// ends the hold. The caller must either grant or abandon the hold.
func createHold(ctx context.Context, session *client.Client, newPath func() string, mode client.Mode, s settings) (*Hold, error) {
	var node string
	var stat client.Stat
	err := withParents(ctx, session, newPath(), s, func() (err error) {
		// Each attempt needs its own name, because a failed one may still be deleting its node in the background.
		node, stat, err = session.CreateProtected(ctx, newPath(), []byte(s.id), client.CreateOptions{Mode: mode, ACL: s.acl})
		return err
	})
	if err != nil {
		return nil, err
	}
	h := newHold(ctx, session, node, nil)
	h.token = int64(stat.Czxid)
	go func() {
		err := cmp.Or(waitDeleted(h.removed, session, node), ErrNodeDeleted)
		h.checkSession()
		h.end(err)
	}()
	return h, nil
}

// newHold returns a hold whose end deletes its node. If deleteNodes is not nil, it does the deletion, and must be safe to repeat.
func newHold(ctx context.Context, session *client.Client, node string, deleteNodes func(context.Context) error) *Hold {
	h := &Hold{session: session, node: node, outer: HoldFrom(ctx)}
	h.life, h.end = context.WithCancelCause(session.Context())
	h.public = &holdContext{Context: h.life, cancel: h.end, hold: h, caller: context.WithoutCancel(ctx)}
	removed, markRemoved := context.WithCancel(context.Background())
	h.removed = removed
	if deleteNodes == nil {
		deleteNodes = h.deleteNode
	}
	context.AfterFunc(h.life, func() {
		// This function can start while contexts that derive from life are still being ended. A second call of end waits for them.
		h.end(nil)
		ctx := session.Context() // if the session ends, the servers delete the node
		err := deleteNodes(ctx)
		if err != nil && ctx.Err() == nil {
			h.removeErr = fmt.Errorf("release: %w; the node blocks other participants until a retry succeeds or the session ends", err)
			session.Logger().Error("failed to delete a lock node, which blocks other participants; retrying", "path", node, "error", err)
		}
		markRemoved()
		for err != nil && sleepFor(ctx, retryInterval) == nil {
			err = deleteNodes(ctx)
		}
	})
	return h
}

func (h *Hold) deleteNode(ctx context.Context) error {
	if h.removed.Err() == nil { // only the first attempt shows whether another client has deleted the node
		err := h.session.Delete(ctx, h.node, client.AnyVersion)
		if h.missing = errors.Is(err, client.ErrNoNode); h.missing || err == nil {
			return nil
		}
	}
	return h.session.DeleteGuaranteed(ctx, h.node)
}

// grant turns a participant that has reached its turn into a holder. The list that showed its turn may have come from a server that is
// cut off from the leader, so the node is checked again after the leader has confirmed the session.
func (h *Hold) grant(ctx context.Context) error {
	if err := h.openLease(ctx); err != nil {
		return err
	}
	return h.verify(ctx)
}

// openLease is the first half of grant. The caller must check the node afterward.
func (h *Hold) openLease(ctx context.Context) error {
	closeLease, err := h.session.Lease(ctx)
	if err == nil {
		context.AfterFunc(h.removed, closeLease)
	}
	return err
}

// verify returns an error unless the node exists, belongs to the session, and the hold has not ended.
func (h *Hold) verify(ctx context.Context) error {
	stat, err := h.session.Exists(ctx, h.node)
	id, _ := h.session.Session()
	if errors.Is(err, client.ErrNoNode) || err == nil && stat.EphemeralOwner != int64(id) {
		h.end(ErrNodeDeleted)
	} else if err != nil {
		return err
	}
	return context.Cause(h.public)
}

// abandon gives up an acquisition that has failed with err. It returns the reason to report: the end of the hold if that interrupted
// the acquisition, and otherwise err.
func (h *Hold) abandon(err error) error {
	if cause := context.Cause(h.public); cause != nil {
		err = cause
	}
	h.discard()
	return err
}

// discard releases the hold without blocking the caller for long.
func (h *Hold) discard() {
	h.end(ErrReleased)
	awaitRemoval(h)
}

// awaitRemoval waits for the deletion of the nodes of holds that have ended, unless no server responds.
func awaitRemoval(holds ...*Hold) {
	timeout, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	for _, h := range holds {
		if !h.session.State().Connected() {
			return
		}
		select {
		case <-h.removed.Done():
		case <-timeout.Done():
		}
	}
}

// checkSession ends the hold if its session has ended. The session's context reads the clock, because after a pause of the process the
// caller's goroutine can run before the timer that ends the session.
func (h *Hold) checkSession() {
	if cause := context.Cause(h.session.Context()); cause != nil {
		h.end(cause)
	}
}

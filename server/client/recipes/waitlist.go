package recipes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// A Holder describes the participant that holds a lock or leads an election. It may be out of date as soon as it is returned; only a Hold
// proves ownership.
type Holder struct {
	ID    string    // the data of its node: the value of WithID or Hold.SetData, or the identifier that Curator or Kazoo stores
	Path  string    // the path of its node
	Token int64     // its fencing token, which distinguishes participants with the same ID
	Since time.Time // when it started to wait, by the server's clock
}

// A waitlist is a path whose ephemeral sequential children take turns in the order of their numbers. Locks, elections and semaphores are
// built on it. It has no mutable state: each acquisition has its own node, so goroutines exclude each other as processes do.
type waitlist struct {
	conn *client.Conn
	path string
	settings
}

// acquire returns a hold whose node has marker m. Unless wait is true, it returns ErrLocked instead of waiting.
func (w *waitlist) acquire(ctx context.Context, operation string, m marker, wait bool) (*Hold, error) {
	h, err := w.awaitTurn(ctx, m, wait)
	if err == nil {
		if err = h.grant(ctx); err == nil {
			return h, nil
		}
		err = h.abandon(err)
	}
	return nil, acquisitionError(ctx, operation, w.path, err)
}

// acquisitionError names the operation, and makes sure that the end of ctx is recognizable with errors.Is.
func acquisitionError(ctx context.Context, operation, path string, err error) error {
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		err = ctx.Err()
	}
	return describe(operation, path, err)
}

// awaitTurn creates a node and returns when no earlier node conflicts with it. It leaves no node if it fails.
func (w *waitlist) awaitTurn(ctx context.Context, m marker, wait bool) (*Hold, error) {
	for h := HoldFrom(ctx); h != nil; h = h.outer {
		if w.owns(h) && h.public.Err() == nil {
			return nil, fmt.Errorf("%w: locks are not reentrant, and a read lock cannot be upgraded; release it first", ErrNested)
		}
	}
	session, err := w.session(ctx)
	if err != nil {
		return nil, err
	}
	h, err := w.enqueue(ctx, session, m)
	if err == nil && strings.HasSuffix(h.node, string(m)+lastShortSequence) { // the next number shows whether the counter continues
		if err = h.abandon(nil); err == nil {
			h, err = w.enqueue(ctx, session, m)
		}
	}
	if err != nil {
		return nil, err
	}
	if err := w.awaitPredecessors(ctx, h, wait); err != nil {
		return nil, h.abandon(err)
	}
	return h, nil
}

// lastShortSequence is the number at which a 32-bit counter stops.
const lastShortSequence = "2147483647"

// enqueue creates a node at the end of the list.
func (w *waitlist) enqueue(ctx context.Context, session *client.Client, m marker) (*Hold, error) {
	newPath := func() string { return messages.JoinPath(w.path, m.newName()) }
	h, err := createHold(ctx, session, newPath, client.EphemeralSequential, w.settings)
	if err == nil {
		h.list = w
	}
	return h, err
}

// awaitPredecessors watches one node at a time, so that a release wakes only the next participant. It lists the children again after
// each deletion, because the deleted node may have been a waiter that gave up.
func (w *waitlist) awaitPredecessors(ctx context.Context, h *Hold, wait bool) error {
	ctx, stop := h.during(ctx)
	defer stop()
	own, _ := parseContender(path.Base(h.node))
	for {
		children, _, err := h.session.Children(ctx, w.path)
		if errors.Is(err, client.ErrNoNode) {
			return ErrNodeDeleted
		} else if err != nil {
			return err
		}
		name, err := predecessor(own, children)
		if err != nil || name == "" {
			return err
		}
		if !wait {
			return ErrLocked
		}
		if err := waitDeleted(ctx, h.session, messages.JoinPath(w.path, name)); err != nil {
			return fmt.Errorf("wait for another participant: %w", cmp.Or(ctx.Err(), err))
		}
	}
}

// owns reports whether h was acquired on the same path and connection.
func (w *waitlist) owns(h *Hold) bool {
	return h.list != nil && h.list.conn == w.conn && h.list.path == w.path
}

func (w *waitlist) session(ctx context.Context) (*client.Client, error) {
	if err := validatePath(w.path); err != nil {
		return nil, err
	}
	return w.conn.Session(ctx)
}

// holder returns the first participant, including all changes that were committed before the call.
func (w *waitlist) holder(ctx context.Context) (Holder, error) {
	session, err := w.session(ctx)
	if err != nil {
		return Holder{}, err
	}
	if err := catchUp(ctx, session, w.path); err != nil {
		return Holder{}, err
	}
	return w.readHolder(ctx, session)
}

func (w *waitlist) readHolder(ctx context.Context, session *client.Client) (Holder, error) {
	for {
		children, _, err := session.Children(ctx, w.path)
		if err != nil && !errors.Is(err, client.ErrNoNode) {
			return Holder{}, err
		}
		name := firstContender(children)
		if name == "" {
			return Holder{}, ErrNoHolder
		}
		node := messages.JoinPath(w.path, name)
		data, stat, err := session.Get(ctx, node)
		if err == nil {
			return Holder{ID: string(data), Path: node, Token: int64(stat.Czxid), Since: time.UnixMilli(stat.Ctime)}, nil
		}
		if !errors.Is(err, client.ErrNoNode) {
			return Holder{}, err
		}
	}
}

package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// AddWatch sets a watch that reports to Options.OnEvent and stays until it is removed: WatchPersistent for the node and its list of
// children, WatchPersistentRecursive for the node and its descendants. Changes during a disconnect are not reported; Watch handles that.
//
// This is a low-level call. Most programs use [Conn.Watch] with WatchOptions.Children or WatchOptions.Recursive.
func (c *Client) AddWatch(ctx context.Context, path string, mode messages.WatchMode) error {
	call := &Call{Op: messages.OpAddWatch, path: c.serverPath(path)}
	var modes watchModes
	switch mode {
	case messages.WatchPersistent:
		call.watch, modes = persistentWatch, modePersistent
	case messages.WatchPersistentRecursive:
		call.watch, modes = recursiveWatch, modeRecursive
	default:
		return &Error{Op: call.Op, Path: path, Err: fmt.Errorf("mode %d: %w", mode, messages.ErrBadArguments)}
	}
	w, err := c.beginWatchCall(ctx, call, path)
	if err != nil {
		return err
	}
	defer c.endWatchCall(w)
	c.mu.Lock()
	if w.requested != 0 {
		w.requested |= modes
		modes = w.requested
	}
	c.mu.Unlock()
	var rec Record
	call.Op, rec = addWatchRequest(call.path, modes)
	return c.do(ctx, call, path, rec, nil)
}

// readAndWatch sends a read that sets the one-shot watch call.watch on call.path.
func (c *Client) readAndWatch(ctx context.Context, call *Call, path string, decode func(*jute.Decoder)) error {
	w, err := c.beginWatchCall(ctx, call, path)
	if err != nil {
		return err
	}
	defer c.endWatchCall(w)
	c.mu.Lock()
	covered := w.lacks(WatchOptions{Children: call.watch == childWatch}) == 0
	c.mu.Unlock()
	return c.do(ctx, call, path, &pathWatch{call.path, !covered}, decode)
}

// CheckWatches is a low-level call that returns ErrNoWatcher unless the connection has a watch of that type on the node. The watches of
// Watch and WaitDeleted count, too.
func (c *Client) CheckWatches(ctx context.Context, path string, what messages.WatcherType) error {
	call := &Call{Op: messages.OpCheckWatches, path: c.serverPath(path)}
	w, err := c.beginWatchCall(ctx, call, path)
	if err != nil {
		return err
	}
	defer c.endWatchCall(w)
	c.mu.Lock()
	if w.requested != 0 && c.watches.has(what, call.path) {
		what = messages.WatcherAny // the server may know only the shared watch
	}
	c.mu.Unlock()
	return c.do(ctx, call, path, &jute.PathMode{Path: call.path, Mode: int32(what)}, nil)
}

// RemoveWatches removes the watches of that type that GetW, ExistsW, ChildrenW and AddWatch have set on a node. It does not affect Watch
// and WaitDeleted. OnEvent receives an event for each kind of watch that is removed; if there is none, the error is messages.ErrNoWatcher.
// With local, a client that cannot reach the server still forgets the watches, so that they are not set on the next connection.
//
// This is a low-level call. Most programs use [Conn.Watch], which removes its watch when the loop ends.
func (c *Client) RemoveWatches(ctx context.Context, path string, what messages.WatcherType, local bool) error {
	call := &Call{Op: messages.OpRemoveWatches, path: c.serverPath(path), removes: what}
	err := c.removeWatches(ctx, call, path)
	if err == nil || !local || isCode(err) {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watches.remove(what, c.serverPath(path))
	c.reconcile(c.shared.at(c.serverPath(path)))
	return nil
}

func (c *Client) removeWatches(ctx context.Context, call *Call, path string) error {
	w, err := c.beginWatchCall(ctx, call, path)
	if err != nil {
		return err
	}
	defer c.endWatchCall(w)
	c.mu.Lock()
	shared, found := w.requested != 0, c.watches.has(call.removes, call.path)
	c.mu.Unlock()
	if !shared {
		return c.do(ctx, call, path, &jute.PathMode{Path: call.path, Mode: int32(call.removes)}, nil)
	}
	if !found {
		return &Error{Op: call.Op, Path: path, Err: messages.ErrNoWatcher}
	}
	// The shared watch must stay, so the request changes nothing on the server. Its reply removes the watches from the client's table, and
	// notifies OnEvent in order with the other events.
	call.Op = messages.OpCheckWatches
	err = c.do(ctx, call, path, &jute.PathMode{Path: call.path, Mode: int32(messages.WatcherAny)}, nil)
	var failed *Error
	if errors.As(err, &failed) {
		failed.Op = messages.OpRemoveWatches
	}
	return err
}

package client

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"

	"github.com/troupekeeper/troupe/messages"
)

// ChangeType is the kind of a Change.
type ChangeType int

// The kinds of changes that Watch reports.
const (
	// Resync means "read again". It is the first change, as soon as the watch is in place. It also replaces the changes that were missed
	// during a disconnect, or dropped because the caller fell behind.
	Resync ChangeType = iota + 1
	// Created reports a new node.
	Created
	// Deleted reports a deleted node.
	Deleted
	// DataChanged reports that a node's data was set.
	DataChanged
	// ChildrenChanged reports that a child of the watched node was created or deleted. It needs WatchOptions.Children.
	ChildrenChanged
	// Disconnected means that the data you have read may become outdated. Resync follows when the client is connected again.
	Disconnected
)

// String returns the name of the constant.
func (t ChangeType) String() string {
	if t < Resync || t > Disconnected {
		return "ChangeType(" + strconv.Itoa(int(t)) + ")"
	}
	return [...]string{"Resync", "Created", "Deleted", "DataChanged", "ChildrenChanged", "Disconnected"}[t-Resync]
}

// Change is a notification from Watch. It carries no data: read the node to get its current state.
type Change struct {
	Type ChangeType
	Path string // the changed node, relative to the chroot; for Resync and Disconnected, the watched node
}

// WatchOptions selects what Watch reports in addition to the creation, deletion and data changes of the node itself.
type WatchOptions struct {
	Children  bool // report ChildrenChanged when the node's list of children changes
	Recursive bool // report Created, Deleted and DataChanged for all descendants
}

// Watch returns an iterator over the changes of a node, which need not exist. Each loop over the iterator has a watch of its own. The
// first change is Resync: read the node then, and no later change is missed.
//
// The loop may be slow and may call the client. If it falls 1,024 changes behind, they are replaced by one Resync.
//
// The iterator ends with an error when ctx ends, the session ends, or the server refuses the watch. After that, or after a break, the
// watch is removed from the server in the background, unless the session has other watches on the same path.
//
// Servers do not report changes of ACLs. Troupe and recent ZooKeeper releases do not report changes of nodes that the client may not read.
func (c *Client) Watch(ctx context.Context, path string, o WatchOptions) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if !messages.ValidPath(path) {
			yield(Change{}, watchError(path, fmt.Errorf("invalid path: %w", messages.ErrBadArguments)))
			return
		}
		if err := ctx.Err(); err != nil {
			yield(Change{}, watchError(path, err))
			return
		}
		s := c.subscribe(path, o)
		defer c.unsubscribe(s)
		stop := context.AfterFunc(ctx, func() { c.unsubscribe(s) }) // the loop's body may be blocked
		defer stop()
		for {
			change, err := c.nextChange(ctx, s)
			if !yield(change, err) || err != nil {
				return
			}
		}
	}
}

func watchError(path string, cause error) error {
	return &Error{Op: messages.OpAddWatch, Path: path, Err: cause}
}

// Watch returns an iterator over the changes of a node, which need not exist. Each loop has a watch of its own. The first change is Resync:
// read the node then, and no later change is missed. The loop may be slow and may call the client; see [Client.Watch] for the limits.
//
// A lost connection and the end of a session are reported as Disconnected, followed by Resync. The iterator ends with an error when ctx
// ends, the Conn is closed, or the server refuses the watch.
//
// With Options.ReadOnly, Resync may come from a read-only server, whose data may be stale and does not change; [Conn.State] reports that.
// The move to a server with a quorum is reported as Disconnected and Resync.
//
// ZooKeeper must use its default watch manager, because WatchManagerOptimized has no persistent watches. Before 3.9, it may omit
// ChildrenChanged for a child that the client may not read, if the session also watches the parent recursively.
func (c *Conn) Watch(ctx context.Context, path string, o WatchOptions) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		connected := false
		for {
			session, err := c.Session(ctx)
			if err != nil {
				yield(Change{}, watchError(path, err))
				return
			}
			for change, err := range session.Watch(ctx, path, o) {
				if err != nil && ctx.Err() == nil && session.Err() != nil {
					break
				}
				if !yield(change, err) || err != nil {
					return
				}
				connected = change.Type != Disconnected
			}
			if connected && c.Context().Err() == nil && !yield(Change{Type: Disconnected, Path: path}, nil) {
				return
			}
			connected = false
		}
	}
}

// WaitDeleted returns nil when the node does not exist or has been deleted, even if another node with the same path has been created
// since. It waits through disconnects, and returns an error when ctx or the session ends. The caller must be allowed to read the node.
// As with Watch, the watch is removed from the server in the background.
func (c *Client) WaitDeleted(ctx context.Context, path string) error {
	var created messages.Zxid
	seen := false
	for change, err := range c.Watch(ctx, path, WatchOptions{}) {
		if err != nil || change.Type == Deleted {
			return err
		}
		if change.Type != Resync {
			continue
		}
		// Exists would succeed on some ZooKeeper releases for a node that the client may not read, and whose deletion is never reported.
		var stat Stat
		err = c.repeat(ctx, isTemporary, func() (err error) {
			_, stat, err = c.Get(ctx, path)
			return err
		})
		switch {
		case errors.Is(err, ErrNoNode), err == nil && seen && stat.Czxid != created:
			return nil
		case err != nil:
			return err
		}
		created, seen = stat.Czxid, true
	}
	panic("client: Watch ended without an error")
}

// maxQueuedChanges is how far a loop over Watch may fall behind before its changes are replaced by Resync.
const maxQueuedChanges = 1024

// subscription is one loop over Watch. The mutex of the Client guards queue and err.
type subscription struct {
	path    string // as the caller wrote it
	options WatchOptions
	watch   *sharedWatch
	wake    chan struct{} // holds a token after queue or err has changed
	queue   []Change
	err     error // why the server refused the watch
}

// push queues a change. It never blocks, and keeps the queue bounded.
func (s *subscription) push(t ChangeType, path string) {
	n := len(s.queue)
	resyncIsLast := n > 0 && s.queue[n-1].Type == Resync
	switch {
	case t == Disconnected && resyncIsLast && n > 1 && s.queue[n-2].Type == Disconnected:
		s.queue = s.queue[:n-1]
	case t == Disconnected, t == Resync:
		s.queue = append(s.queue, Change{Type: t, Path: s.path})
	case resyncIsLast: // the caller has yet to read again, and will see this change then
	case n >= maxQueuedChanges:
		s.queue = []Change{{Type: Resync, Path: s.path}}
	default:
		s.queue = append(s.queue, Change{Type: t, Path: path})
	}
	s.signal()
}

func (s *subscription) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// nextChange waits for the subscription's next change. Changes that arrived before the end of the session are still returned.
func (c *Client) nextChange(ctx context.Context, s *subscription) (Change, error) {
	for ctx.Err() == nil {
		final := c.Err()
		c.mu.Lock()
		if len(s.queue) > 0 {
			change := s.queue[0]
			s.queue = s.queue[1:]
			c.mu.Unlock()
			return change, nil
		}
		refused := s.err
		c.mu.Unlock()
		if final != nil {
			return Change{}, watchError(s.path, final)
		}
		if refused != nil {
			return Change{}, refused
		}
		select {
		case <-s.wake:
		case <-ctx.Done():
		case <-c.Context().Done():
		}
	}
	return Change{}, watchError(s.path, ctx.Err())
}

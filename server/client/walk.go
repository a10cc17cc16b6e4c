package client

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// WalkOptions selects the nodes and fields that Walk reports.
type WalkOptions struct {
	Find Find // node filter; the zero value matches all nodes
	Data bool // include the nodes' data
	ACL  bool // include the nodes' ACLs
	// Denied, if not nil, is called for each node that the user may not read. Its descendants are not visited, because their names cannot
	// be read either.
	Denied func(path string)
	// Progress, if not nil, is called periodically with the number of nodes examined so far.
	Progress func(seen int)
}

// Find is a node filter. A node must match all nonzero fields.
type Find = messages.Find

// Walked is a node that Walk has visited.
type Walked struct {
	Path  string
	Stat  Stat
	Owner messages.Owner // container or TTL marker, or an ephemeral node's session; 0 if the server does not report it
	// Creates is the number of children ever created, which is also the next sequence number. It is -1 if the server does not report it.
	Creates int64
	Data    []byte // set with WalkOptions.Data
	ACL     []ACL  // set with WalkOptions.ACL
}

// Walk calls f for a node and all of its descendants that the user may read, depth first with parents before children. It stops at the
// first error from f and returns that error. Nodes that are created or deleted during the walk may or may not be visited. The server
// works in small steps and serves other clients in between. A client runs up to 16 walks concurrently, and further ones wait.
//
// If the session moves to another server, the walk restarts there, but f is never called twice for the same node.
func (c *Client) Walk(ctx context.Context, root string, o WalkOptions, f func(*Walked) error) error {
	w := visitedSet{seed: maphash.MakeSeed()}
	q := jute.WalkRequest{Find: o.Find, Data: o.Data, ACL: o.ACL, LongCreates: true}
	err := c.steps(ctx, root, &q, func(restarted bool, r *jute.WalkReply) error {
		if restarted {
			w.remember()
		}
		for i := range r.Nodes {
			n := &r.Nodes[i]
			path := c.clientPath(n.Path)
			if !w.first(path) || !n.Denied && o.Find.Name != "" && !o.Find.FitsName(messages.BaseName(path)) {
				continue
			}
			if n.Denied {
				if o.Denied != nil {
					o.Denied(path)
				}
				continue
			}
			found := &Walked{Path: path, Stat: n.Stat, Owner: n.Owner, Creates: n.Creates, Data: n.Data, ACL: n.ACL}
			if err := f(found); err != nil {
				return err
			}
		}
		if o.Progress != nil {
			o.Progress(int(r.Seen))
		}
		return nil
	})
	if !errors.Is(err, errPlain) {
		return err
	}
	plain := plainWalk{c: c, o: o, f: f, lookups: errors.Is(err, errByStage)}
	if w.remember(); w.before != nil {
		plain.visited = &w
	}
	return plain.run(ctx, root)
}

// visitedSet remembers the nodes that a walk has reported, using 8 bytes per node. It is consulted only after the walk restarts.
type visitedSet struct {
	seed   maphash.Seed
	hashes []uint64
	before map[uint64]struct{} // nodes reported before the last restart
}

func (t *visitedSet) remember() {
	if t.before == nil && len(t.hashes) > 0 {
		t.before = make(map[uint64]struct{}, len(t.hashes))
	}
	for _, h := range t.hashes {
		t.before[h] = struct{}{}
	}
	t.hashes = nil
}

// first records path and reports whether it was not already reported before a restart.
func (t *visitedSet) first(path string) bool {
	h := maphash.String(t.seed, path)
	if _, again := t.before[h]; again {
		return false
	}
	t.hashes = append(t.hashes, h)
	return true
}

// errPlain means that the server does not support walks.
var errPlain = errors.New("the server does not support this operation")

// errByStage means that a custom stage must check each node, although the server supports walks.
var errByStage = fmt.Errorf("%w for these nodes", errPlain)

// maxRestarts is the number of restarts after which a walk falls back to standard requests. A walk restarts when the connection is lost
// or the server has no state for it.
const maxRestarts = 10

const (
	// maxWalks is the number of concurrent walks that a server allows per connection. Further walks wait for one of them to finish.
	maxWalks = 16
	// walkQueueTimeout is the time after which a waiting walk falls back to standard requests. Waiting longer could deadlock, because the
	// callback of a running walk may itself be the caller.
	walkQueueTimeout = 10 * time.Second
)

// steps waits until the connection can take another walk and then runs it; see runSteps.
func (c *Client) steps(ctx context.Context, root string, q *jute.WalkRequest, f func(restarted bool, r *jute.WalkReply) error) error {
	select {
	case c.walks <- struct{}{}:
		defer func() { <-c.walks }()
		return c.runSteps(ctx, root, q, f)
	case <-time.After(walkQueueTimeout):
		return errPlain
	case <-ctx.Done():
		return &Error{Op: messages.OpWalk, Path: root, Err: ctx.Err()}
	}
}

// runSteps sends the requests of a walk, keeping one in flight ahead of the caller, and calls f with each reply. restarted is true for
// the first reply after a restart. runSteps returns errPlain if the caller must use standard requests instead.
func (c *Client) runSteps(ctx context.Context, root string, q *jute.WalkRequest, f func(restarted bool, r *jute.WalkReply) error) error {
	q.Path = c.serverPath(root)
	var next *Call
	l, begun := losses{}, false
	for restarts := 0; restarts <= maxRestarts; {
		if c.isPlain() {
			return errPlain
		}
		restarted := begun && q.Cursor == 0
		call := next
		if next = nil; call == nil {
			call = c.send(ctx, messages.OpWalk, q)
		}
		var r jute.WalkReply
		err := c.await(ctx, call, root, func(d *jute.Decoder) { r = jute.DecodeWalkReply(d) })
		switch {
		case errors.Is(err, messages.ErrUnimplemented) && RejectionOf(err) != nil:
			return errByStage
		case errors.Is(err, messages.ErrUnimplemented):
			return errPlain
		case l.shouldRetry(err):
			if !errors.Is(err, ErrNoServer) {
				restarts++
			}
			q.Cursor = 0
			continue
		case restarted && errors.Is(err, messages.ErrNoNode): // the root was deleted in the meantime
			return nil
		case err == nil && r.Lost:
			restarts++
			q.Cursor = 0
			continue
		}
		if err == nil {
			l, begun = losses{}, true
			if q.Cursor = r.Cursor; q.Cursor != 0 {
				next = c.send(ctx, messages.OpWalk, q)
			}
			err = f(restarted, &r)
		}
		if err == nil && q.Cursor != 0 {
			continue
		}
		if q.Cursor != 0 {
			c.endSteps(ctx, root, q, f)
		} else if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
			go c.endAfterReply(context.WithoutCancel(ctx), call, q.Path)
		}
		return err
	}
	return errPlain
}

// endAfterReply ends a walk that was canceled during its first step, when its cursor was not yet known. Otherwise the walk would count
// against the connection's limit.
func (c *Client) endAfterReply(ctx context.Context, first *Call, path string) {
	var r jute.WalkReply
	if c.await(ctx, first, path, func(d *jute.Decoder) { r = jute.DecodeWalkReply(d) }) == nil && r.Cursor != 0 {
		c.sendUnbounded(messages.OpWalk, &jute.WalkRequest{Path: path, Cursor: r.Cursor, End: true})
	}
}

// partialUsageTimeout is the time to wait for a partial usage report.
const partialUsageTimeout = 2 * time.Second

// endSteps ends a walk early and passes the partial usage report to f.
func (c *Client) endSteps(ctx context.Context, root string, q *jute.WalkRequest, f func(bool, *jute.WalkReply) error) {
	q.End = true
	call := c.sendUnbounded(messages.OpWalk, q)
	if !q.Usage {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), partialUsageTimeout)
	defer cancel()
	var r jute.WalkReply
	if c.await(ctx, call, root, func(d *jute.Decoder) { r = jute.DecodeWalkReply(d) }) == nil {
		_ = f(false, &r) // the caller already has the error that ended the walk
	}
}

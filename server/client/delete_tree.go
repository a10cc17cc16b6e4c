package client

import (
	"cmp"
	"context"
	"errors"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// DeleteTreeOptions configures DeleteTree.
type DeleteTreeOptions struct {
	// Batch is the number of nodes that one request deletes atomically. Zero means DefaultBatch. Other clients wait while the server
	// processes a batch.
	Batch int
	// Progress, if not nil, is called periodically with the number of nodes deleted so far.
	Progress func(deleted int)
}

// DefaultBatch is the default number of nodes that DeleteTree deletes per request.
const DefaultBatch = 100

const (
	// batchBytes keeps a batch of long paths below the servers' default request size limit of 1 MiB.
	batchBytes = 512 << 10
	// batchesAhead and nodesAhead limit the batches and nodes in flight, although a single batch may exceed nodesAhead. Other clients'
	// requests must wait for all deletions in flight, which take about 10 microseconds per node.
	batchesAhead = 16
	nodesAhead   = 300
	// deleteRounds is the maximum number of passes that DeleteTree makes to catch nodes created during the deletion.
	deleteRounds = 3
)

// DeleteTree deletes a node and its descendants, children before parents. It returns the number of nodes deleted, even on error. For
// the root, it deletes everything except the root itself and /zookeeper.
//
// As with Delete, the user needs DELETE permission on each parent, and the first node that cannot be deleted stops the operation. Nodes
// that other clients delete concurrently are ignored. Nodes that they create concurrently are deleted too; if new nodes keep appearing,
// the error is messages.ErrNotEmpty.
func (c *Client) DeleteTree(ctx context.Context, path string, o DeleteTreeOptions) (deleted int, err error) {
	if messages.IsBuiltIn(c.serverPath(path)) && path != messages.RootPath {
		return 0, &Error{Op: messages.OpDelete, Path: path, Err: messages.ErrBadArguments}
	}
	d := treeDeletion{c: c, o: o, root: path, denied: map[string]bool{}}
	for round := 1; ; round++ {
		d.notEmpty = nil
		err := d.run(ctx)
		if errors.Is(err, messages.ErrNoNode) && round > 1 {
			return d.deleted, nil // another client has deleted the rest
		}
		if err != nil || d.notEmpty == nil {
			return d.deleted, err
		}
		if round == deleteRounds {
			return d.deleted, d.notEmpty
		}
	}
}

// treeDeletion deletes nodes during a walk. A node is deleted once the walk has left its subtree.
type treeDeletion struct {
	c        *Client
	o        DeleteTreeOptions
	root     string
	open     []string        // the most recently visited node and its ancestors
	denied   map[string]bool // nodes that the user may not read
	batch    deleteBatch
	sent     []deleteBatch // batches in flight, oldest first
	ahead    int           // number of nodes in those batches
	deleted  int
	failed   error // first fatal error
	notEmpty error // error of a node that has gained children
}

// deleteBatch holds the paths that one request deletes, in order.
type deleteBatch struct {
	paths []string
	bytes int
	call  *Call
}

func (d *treeDeletion) run(ctx context.Context) error {
	o := WalkOptions{Denied: func(path string) {
		d.denied[path] = true
		d.visit(ctx, path)
	}}
	err := d.c.Walk(ctx, d.root, o, func(n *Walked) error {
		d.visit(ctx, n.Path)
		return d.failed
	})
	if d.failed = cmp.Or(d.failed, err); d.failed == nil {
		d.leave(ctx, "")
		d.send(ctx)
	}
	for len(d.sent) > 0 { // even after an error, so that batches in flight are counted
		d.finish(ctx)
	}
	d.open, d.batch = nil, deleteBatch{}
	return d.failed
}

func (d *treeDeletion) visit(ctx context.Context, path string) {
	d.leave(ctx, path)
	d.open = append(d.open, path)
}

// leave deletes the nodes in d.open that are not ancestors of the path next.
func (d *treeDeletion) leave(ctx context.Context, next string) {
	for len(d.open) > 0 && d.failed == nil {
		last := d.open[len(d.open)-1]
		if next != "" && messages.HasPathPrefix(next, last) {
			return
		}
		d.open = d.open[:len(d.open)-1]
		d.delete(ctx, last)
	}
}

func (d *treeDeletion) delete(ctx context.Context, path string) {
	at, root := d.c.serverPath(path), d.c.serverPath(d.root)
	reserved := messages.HasPathPrefix(at, messages.SystemPath) && !messages.HasPathPrefix(root, messages.SystemPath)
	if path == messages.RootPath || reserved {
		return
	}
	b := &d.batch
	b.paths = append(b.paths, path)
	b.bytes += len(at) + 17 // header, length and version
	if len(b.paths) >= cmp.Or(d.o.Batch, DefaultBatch) || b.bytes >= batchBytes {
		d.send(ctx)
	}
}

// send sends the current batch.
func (d *treeDeletion) send(ctx context.Context) {
	for len(d.sent) >= batchesAhead || len(d.sent) > 0 && d.ahead+len(d.batch.paths) > nodesAhead {
		d.finish(ctx)
	}
	if len(d.batch.paths) == 0 || d.failed != nil {
		return
	}
	ops := make(multiRecord, len(d.batch.paths))
	for i, path := range d.batch.paths {
		ops[i] = DeleteOp(d.c.serverPath(path), -1)
	}
	d.batch.call = d.c.send(ctx, messages.OpMulti, ops)
	d.sent, d.ahead = append(d.sent, d.batch), d.ahead+len(d.batch.paths)
	d.batch = deleteBatch{}
}

// finish waits for the reply to the oldest batch. If the batch failed because of a single node, its nodes are deleted one by one. Later
// batches that contain a parent of one of these nodes will have failed as well.
func (d *treeDeletion) finish(ctx context.Context) {
	b := d.sent[0]
	d.sent, d.ahead = d.sent[1:], d.ahead-len(b.paths)
	var results []OpResult
	err := d.c.await(ctx, b.call, b.paths[0], func(r *jute.Decoder) { results = jute.DecodeMultiResults(r) })
	for i, r := range results {
		if r.Op == messages.OpError && r.Err != messages.ErrOK && i < len(b.paths) {
			err = &Error{Op: messages.OpDelete, Path: b.paths[i], Err: r.Err}
			break
		}
	}
	switch {
	case err == nil:
		d.deleted += len(b.paths)
	case d.failed != nil:
		return
	case errors.Is(err, ErrConnectionLoss), errors.Is(err, messages.ErrNoNode), errors.Is(err, messages.ErrNotEmpty):
		d.oneByOne(ctx, b.paths, errors.Is(err, ErrConnectionLoss))
	default:
		d.failed = err
	}
	if d.o.Progress != nil {
		d.o.Progress(d.deleted)
	}
}

// oneByOne deletes each of the paths that still exists. If unsure is true, a batch whose reply was lost may already have deleted them.
func (d *treeDeletion) oneByOne(ctx context.Context, paths []string, unsure bool) {
	calls := make([]*Call, len(paths))
	for i, path := range paths {
		calls[i] = d.sendDelete(ctx, path)
	}
	for i, call := range calls {
		err := d.c.await(ctx, call, paths[i], nil)
		for l := (losses{}); l.shouldRetry(err); {
			unsure = true
			err = d.c.await(ctx, d.sendDelete(ctx, paths[i]), paths[i], nil)
		}
		switch {
		case RejectionOf(err) != nil:
			d.failed = cmp.Or(d.failed, err)
		case err == nil, unsure && errors.Is(err, messages.ErrNoNode):
			d.deleted++
		case errors.Is(err, messages.ErrNoNode):
		case errors.Is(err, messages.ErrNotEmpty) && d.denied[paths[i]]: // its children cannot be listed
			d.failed = cmp.Or(d.failed, error(&Error{Op: messages.OpGetChildren2, Path: paths[i], Err: messages.ErrNoAuth}))
		case errors.Is(err, messages.ErrNotEmpty):
			d.notEmpty = cmp.Or(d.notEmpty, err)
		default:
			d.failed = cmp.Or(d.failed, err)
		}
	}
}

func (d *treeDeletion) sendDelete(ctx context.Context, path string) *Call {
	return d.c.send(ctx, messages.OpDelete, &jute.PathVersion{Path: d.c.serverPath(path), Version: AnyVersion})
}

package restore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/sleep"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

// Target is the ensemble that nodes are restored into.
type Target struct {
	// Client must have full permissions.
	Client *client.Client
	// Read calls f with the tree of the server that the client is connected to, like tree.Shared.Read. It fails while the server is not
	// serving.
	Read func(f func(*tree.Tree)) error
	// MaxRequest is the server's jute.maxbuffer, or 0 if values are not checked.
	MaxRequest int
}

// checkSize returns an error if the server would reject the request that writes a node.
func (t *Target) checkSize(n *node) error {
	if t.MaxRequest > 0 && len(n.Data) >= t.MaxRequest {
		return fmt.Errorf("the value of %s has %d bytes, which exceeds the server's jute.maxbuffer: raise that limit",
			text.OneLine(n.Path), len(n.Data))
	}
	return nil
}

// node is a node of the live tree or of an earlier state.
type node struct {
	Content
	tree.Counters
	Path         string
	Czxid, Mzxid messages.Zxid
	Ctime, Mtime int64 // Unix milliseconds
}

// nodeOf converts a tree node. The result shares its data with the tree.
func nodeOf(n tree.Node, path string) node {
	s := n.Stat()
	return node{
		Content:  Content{Data: messages.WithoutSecrets(path, n.Data()), ACL: n.ACL(), Owner: n.Owner()},
		Counters: n.Counters(), Path: path, Czxid: s.Czxid, Mzxid: s.Mzxid, Ctime: s.Ctime, Mtime: s.Mtime,
	}
}

// eachStored calls f for the persistent nodes of an earlier state at and below top, parents first. It skips /zookeeper below the root.
func eachStored(ctx context.Context, state *tree.Tree, top string, f func(*node) error) error {
	start, _ := state.LookupString(top)
	for path, n := range start.Sorted {
		if n.Owner().IsEphemeral() || (top == messages.RootPath && messages.HasPathPrefix(path, messages.SystemPath)) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := f(new(nodeOf(n, path))); err != nil {
			return err
		}
	}
	return nil
}

// live is the current state of a node in the ensemble.
type live struct {
	node
	exists          bool
	children        int
	deletedCounters tree.Counters // upper bound on the counters of deleted nodes at this path
}

func (t *Target) lookup(path string) (l live, err error) {
	err = t.Read(func(now *tree.Tree) {
		if n, ok := now.LookupString(path); ok {
			l = live{node: nodeOf(n, path), exists: true, children: n.NumChildren()}
			l.Data = bytes.Clone(l.Data)
		}
		l.deletedCounters = now.Deleted(path)
	})
	return l, err
}

// pass sends the requests of one pass over a subtree. They are not resent, because their counters may be outdated by then.
type pass struct {
	*subtree.Writer
	needsRetry bool // a request conflicted or its reply was lost, so another pass is needed
}

// put sends a put. done is called if it succeeds.
func (p *pass) put(ctx context.Context, q *jute.PutRequest, done func()) error {
	q.Stored = true
	return p.SendOnce(ctx, messages.OpPut, q.Path, q, len(q.Data), p.outcome(done))
}

// delete sends a delete. done is called if it succeeds.
func (p *pass) delete(ctx context.Context, path string, done func()) error {
	return p.SendOnce(ctx, messages.OpDelete, path, &jute.PathVersion{Path: path, Version: -1}, 0, p.outcome(done))
}

func (p *pass) outcome(done func()) func(error) error {
	return func(err error) error {
		switch {
		case err == nil:
			done()
		case errors.Is(err, messages.ErrNodeExists), errors.Is(err, messages.ErrNoNode), errors.Is(err, messages.ErrNotEmpty),
			errors.Is(err, client.ErrConnectionLoss):
			p.needsRetry = true // other clients may be changing the subtree
		case errors.Is(err, messages.ErrUnimplemented):
			return client.ErrNoPut
		default:
			return err
		}
		return nil
	}
}

// syncTimeout is how long a server may take to serve again, for example after a leader change.
const (
	syncTimeout       = 30 * time.Second
	syncRetryInterval = 100 * time.Millisecond
)

// await waits until the server has every previously acknowledged write, and reports whether the leader prevents counters from
// decreasing. Without this wait, a lagging or partitioned server could find nothing to do.
func (t *Target) await(ctx context.Context) (guards bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	for {
		if err = t.Client.Sync(ctx, messages.RootPath); err == nil {
			guards, err = t.Client.SupportsGuards(ctx)
		}
		if err == nil {
			return guards, nil
		}
		if t.Client.Err() != nil || ctx.Err() != nil {
			return false, fmt.Errorf("this server is not in sync with a leader; try again, or use another member: %w", err)
		}
		_ = sleep.For(ctx, syncRetryInterval)
	}
}

// maxPasses is the maximum number of passes over a subtree that other clients keep changing. Differences that remain after that are
// left as they are.
const maxPasses = 5

// repeat runs passes over the subtree at path until one has no conflicts. guards is the result of await.
func (t *Target) repeat(ctx context.Context, path string, run func(p *pass, guards bool) error) error {
	for range maxPasses {
		guards, err := t.await(ctx)
		if err != nil {
			return err
		}
		p := &pass{Writer: subtree.NewWriter(t.Client)}
		if err := p.End(ctx, run(p, guards)); err != nil || !p.needsRetry {
			return err
		}
	}
	return fmt.Errorf("clients keep changing %s, so part of it may not have been restored; try again", path)
}

// reserve returns the safety margin to add to the counters that a node had at the given zxid; see tree.Tree.Reserve.
func (t *Target) reserve(source messages.Zxid, now *live, then *node) (reserve int32, err error) {
	err = t.Read(func(t *tree.Tree) { reserve = t.Reserve(source, now.exists && now.Czxid == then.Czxid) })
	return reserve, err
}

// request returns a put that gives a node its former data, ACL and timestamps. The counters are set above the node's former values, its
// current values, and its values at deletion. The leader raises them further if it knows of higher values; a leader of an earlier
// release uses them unchanged.
func request(then *node, now *live, path string, mode jute.PutMode, reserve int32) *jute.PutRequest {
	seen := then.Counters.Plus(reserve).Max(now.deletedCounters).Max(now.Counters)
	next := seen.Above(now.children)
	if mode == jute.PutChange && seen.Creates == now.Creates && now.Czxid == then.Czxid {
		next.Creates = seen.Creates // the counter has never been reset
	}
	return &jute.PutRequest{
		Path: path, Mode: mode, Data: then.Data, ACL: then.ACL, Owner: then.Owner, Ctime: then.Ctime, Mtime: then.Mtime,
		Version: next.Version, Aversion: next.Aversion, Creates: next.Creates,
	}
}

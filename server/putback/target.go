package putback

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/history"
)

// Target is the ensemble that nodes are restored into.
type Target struct {
	// Client must have full permissions.
	Client *client.Client
	// Read calls f with the tree of the server that the client is connected to, like tree.Shared.Read. It fails while the server is not
	// serving.
	Read func(f func(*tree.Tree)) error
	// History is where Undelete looks up who owned the deleted nodes. If it is nil, a former owner may keep its entries, and is reported.
	History *history.Source
}

// live is the current state of a node in the ensemble.
type live struct {
	history.Node
	exists          bool
	children        int
	deletedCounters tree.Counters // upper bound on the counters of deleted nodes at this path
}

func (t *Target) lookup(path string) (l live, err error) {
	err = t.Read(func(now *tree.Tree) {
		if n, ok := now.LookupString(path); ok {
			l = live{Node: nodeOf(n, path), exists: true, children: n.NumChildren()}
			l.Data = bytes.Clone(l.Data)
		}
		l.deletedCounters = now.Deleted(path)
	})
	return l, err
}

// nodeOf converts a tree node. The result shares its data with the tree.
func nodeOf(n tree.Node, path string) history.Node {
	s := n.Stat()
	return history.Node{
		Path: path, Data: n.Data(), ACL: n.ACL(), Owner: n.Owner(), Czxid: s.Czxid, Mzxid: s.Mzxid, Ctime: s.Ctime, Mtime: s.Mtime,
		Version: s.Version, Aversion: s.Aversion, Creates: n.Creates(), ExcessCreates: n.Counters().ExcessCreates,
	}
}

// Several requests are in flight at once, so that a server far from its leader does not cost one round trip per node.
const (
	maxInFlight      = 256
	maxInFlightBytes = 4 << 20
)

// writer sends requests and processes their replies in order.
type writer struct {
	ctx        context.Context //nolint:containedctx // it is the life of one restore
	c          *client.Client
	sent       []sent
	bytes      int
	done       func(path string, bytes int) // called for each successful request
	needsRetry bool                         // a request conflicted or its reply was lost, so another pass is needed
}

type sent struct {
	call  *client.Call
	path  string
	bytes int
}

func (w *writer) put(q *jute.PutRequest) error {
	q.Stored = true
	return w.send(messages.OpPut, q.Path, len(q.Data), q)
}

func (w *writer) delete(path string) error {
	return w.send(messages.OpDelete, path, 0, &jute.PathVersion{Path: path, Version: -1})
}

func (w *writer) send(op messages.OpCode, path string, bytes int, r client.Record) error {
	for len(w.sent) >= maxInFlight || w.bytes > maxInFlightBytes {
		if err := w.take(); err != nil {
			return err
		}
	}
	w.sent = append(w.sent, sent{w.c.Send(op, r), path, bytes})
	w.bytes += bytes
	return nil
}

// flush waits for all replies.
func (w *writer) flush() error {
	for len(w.sent) > 0 {
		if err := w.take(); err != nil {
			return err
		}
	}
	return nil
}

// take waits for the oldest outstanding reply.
func (w *writer) take() error {
	s := w.sent[0]
	err := s.call.Wait(w.ctx)
	if w.ctx.Err() != nil {
		return w.ctx.Err()
	}
	w.sent = w.sent[1:]
	w.bytes -= s.bytes
	switch {
	case err == nil:
		w.done(s.path, s.bytes)
		return nil
	case errors.Is(err, messages.ErrNodeExists), errors.Is(err, messages.ErrNoNode), errors.Is(err, messages.ErrNotEmpty),
		errors.Is(err, client.ErrConnectionLoss):
		w.needsRetry = true // other clients may be changing the subtree
		return nil
	case errors.Is(err, messages.ErrUnimplemented):
		return client.ErrNoPut
	case s.call.Rejection != nil:
		return fmt.Errorf("%s: %w (%w)", s.path, err, s.call.Rejection)
	}
	return fmt.Errorf("%s: %w", s.path, err)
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
		select {
		case <-time.After(syncRetryInterval):
		case <-ctx.Done():
		}
	}
}

// maxPasses is the maximum number of passes over a subtree that other clients keep changing. Differences that remain after that are
// left as they are.
const maxPasses = 5

func countersOf(n *history.Node) tree.Counters {
	return tree.Counters{Version: n.Version, Aversion: n.Aversion, Creates: n.Creates, ExcessCreates: n.ExcessCreates}
}

// reserve returns the safety margin to add to the counters that a node had at the given zxid; see tree.Tree.Reserve.
func (t *Target) reserve(source messages.Zxid, now *live, then *history.Node) (reserve int32, err error) {
	err = t.Read(func(t *tree.Tree) { reserve = t.Reserve(source, now.exists && now.Czxid == then.Czxid) })
	return reserve, err
}

// request returns a put that gives a node its former data, ACL and timestamps. The counters are set above the node's former values, its
// current values, and its values at deletion. The leader raises them further if it knows of higher values; a leader of an earlier
// release uses them unchanged.
func request(then *history.Node, now *live, path string, mode jute.PutMode, reserve int32) *jute.PutRequest {
	seen := countersOf(then).Plus(reserve).Max(now.deletedCounters).Max(countersOf(&now.Node))
	next := seen.Above(now.children)
	if mode == jute.PutChange && seen.Creates64() == countersOf(&now.Node).Creates64() && now.Czxid == then.Czxid {
		next = next.WithCreates(seen.Creates64()) // the counter has never been reset
	}
	return &jute.PutRequest{
		Path: path, Mode: mode, Data: then.Data, ACL: then.ACL, Owner: then.Owner, Ctime: then.Ctime, Mtime: then.Mtime,
		Version: next.Version, Aversion: next.Aversion, Creates: next.Creates, ExcessCreates: next.ExcessCreates,
	}
}

package client

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const (
	// prefetch is the number of nodes that a plain walk requests in advance.
	prefetch = 128
	// progressEvery is the number of nodes between calls to Progress.
	progressEvery = 100
)

// plainWalk visits a subtree with standard ZooKeeper requests, depth first with parents before children.
type plainWalk struct {
	c       *Client
	o       WalkOptions
	f       func(*Walked) error
	visited *visitedSet // nil if no nodes were reported before the fallback
	lookups bool        // the server can report each node's type and count of creates, which standard requests lack
	seen    int
	nodes   []*unvisited // stack of discovered nodes that have not been visited
}

// unvisited is a discovered node. Its calls are nil until the node has been requested.
type unvisited struct {
	path                        string
	children, data, acl, lookup *Call
}

func (w *plainWalk) run(ctx context.Context, root string) error {
	w.nodes = []*unvisited{{path: root}}
	for len(w.nodes) > 0 {
		for i := len(w.nodes) - 1; i >= max(0, len(w.nodes)-prefetch); i-- {
			if w.nodes[i].children == nil {
				w.request(ctx, w.nodes[i])
			}
		}
		n := w.nodes[len(w.nodes)-1]
		w.nodes[len(w.nodes)-1] = nil
		w.nodes = w.nodes[:len(w.nodes)-1]
		names, err := w.visit(ctx, n, n.path == root)
		if err != nil {
			return err
		}
		slices.Sort(names)
		for _, name := range slices.Backward(names) {
			w.nodes = append(w.nodes, &unvisited{path: messages.JoinPath(n.path, name)})
		}
	}
	if w.o.Progress != nil {
		w.o.Progress(w.seen)
	}
	return nil
}

// request sends the requests for a node.
func (w *plainWalk) request(ctx context.Context, n *unvisited) {
	path := w.c.serverPath(n.path)
	read := jute.PathWatch{Path: []byte(path)}
	if w.o.Data || len(w.o.Find.Value) > 0 {
		n.data = w.c.send(ctx, messages.OpGetData, &read)
	}
	if w.o.ACL {
		n.acl = w.c.send(ctx, messages.OpGetACL, jute.Path(path))
	}
	if w.lookups {
		n.lookup = w.c.send(ctx, messages.OpWalk, &jute.WalkRequest{Path: path, LongCreates: true, Single: true})
	}
	n.children = w.c.send(ctx, messages.OpGetChildren2, &read)
}

// visit waits for a node's replies and reports the node if it matches. It returns the names of the node's children.
func (w *plainWalk) visit(ctx context.Context, n *unvisited, first bool) ([]string, error) {
	found, names, err := w.wait(ctx, n)
	for l := (losses{}); l.shouldRetry(err); {
		n.data, n.acl = nil, nil
		w.request(ctx, n)
		found, names, err = w.wait(ctx, n)
	}
	switch {
	case first && err != nil:
		return nil, err
	case errors.Is(err, messages.ErrNoNode):
		return nil, nil
	case errors.Is(err, messages.ErrNoAuth):
		found = nil
		if w.o.Denied != nil && (w.visited == nil || w.visited.first(n.path)) {
			w.o.Denied(n.path)
		}
	case err != nil:
		return nil, err
	}
	if w.seen++; w.o.Progress != nil && w.seen%progressEvery == 0 {
		w.o.Progress(w.seen)
	}
	if found == nil || !w.matches(found) {
		return names, nil
	}
	if !w.o.Data {
		found.Data = nil
	}
	return names, w.f(found)
}

// wait collects the replies for a node.
func (w *plainWalk) wait(ctx context.Context, n *unvisited) (*Walked, []string, error) {
	found := &Walked{Path: n.path, Creates: -1}
	if n.data != nil {
		err := w.c.await(ctx, n.data, n.path, func(d *jute.Decoder) { found.Data = jute.DecodeDataReply(d).Data })
		if err != nil {
			return nil, nil, err
		}
	}
	if n.acl != nil { // a user who may read the node may read its ACL
		err := w.c.await(ctx, n.acl, n.path, func(d *jute.Decoder) { found.ACL = jute.DecodeACLReply(d).ACL })
		if err != nil {
			return nil, nil, err
		}
	}
	var r jute.ChildrenReply
	err := w.c.await(ctx, n.children, n.path, func(d *jute.Decoder) { r = jute.DecodeChildrenReply(d, messages.OpGetChildren2) })
	found.Stat, found.Owner = r.Stat, messages.Owner(r.Stat.EphemeralOwner)
	if err == nil && n.lookup != nil {
		err = w.addLookup(ctx, n, found)
	}
	return found, r.Children, err
}

// addLookup adds the fields that only a walk reports.
func (w *plainWalk) addLookup(ctx context.Context, n *unvisited, found *Walked) error {
	var r jute.WalkReply
	err := w.c.await(ctx, n.lookup, n.path, func(d *jute.Decoder) { r = jute.DecodeWalkReply(d) })
	if errors.Is(err, messages.ErrUnimplemented) { // a stage rejects every form of walk
		w.lookups = false
		return nil
	}
	if err != nil {
		return err
	}
	if len(r.Nodes) > 0 && !r.Nodes[0].Denied {
		found.Owner = r.Nodes[0].Owner
		found.Creates = r.Nodes[0].Creates
	}
	return nil
}

func (w *plainWalk) matches(n *Walked) bool {
	find := &w.o.Find
	return find.FitsStat(&n.Stat) && (find.Name == "" || find.FitsName(messages.BaseName(n.Path))) &&
		(len(find.Value) == 0 || bytes.Contains(n.Data, find.Value)) && (w.visited == nil || w.visited.first(n.Path))
}

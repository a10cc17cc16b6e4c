package owned

import (
	"bytes"
	"context"
	"fmt"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages"
)

// proof is the reason to believe that a benchmark has created a node.
type proof uint8

const (
	unproven proof = iota
	byMarker
	byValue
	byTag
	byContents // see old_formats.go
)

type node struct {
	path         string
	proof        proof
	gone, hidden bool // the node does not exist, or its ACL forbids reading it
	hasChildren  bool
	size         int
	version      uint32
	czxid        uint64
}

func (n *node) ours() bool { return n.proof != unproven }

// inspect reads nodes and determines which of them a benchmark has created.
func (c *Conn) inspect(ctx context.Context, paths ...string) ([]node, error) {
	nodes := make([]node, len(paths))
	for i, path := range paths {
		nodes[i].path = path
	}
	// The first batch is small, because the sizes of the values are unknown.
	for rest, count, largest := nodes, 16, 0; len(rest) > 0; count = batchFor(largest) {
		batch := rest[:min(count, len(rest))]
		rest = rest[len(batch):]
		if err := c.inspectBatch(ctx, batch); err != nil {
			return nil, err
		}
		for _, n := range batch {
			largest = max(largest, n.size)
		}
	}
	return nodes, nil
}

func (c *Conn) inspectBatch(ctx context.Context, nodes []node) error {
	var gets, getACLs []request
	for _, n := range nodes {
		gets = append(gets, newRequest(messages.OpGetData, n.path, 0))
	}
	replies, err := c.read(ctx, gets)
	if err != nil {
		return err
	}
	var doubtful, short []*node
	for i, r := range replies {
		n := &nodes[i]
		if n.gone, n.hidden = r.code == wire.CodeNoNode, r.code == codeNoAuth; r.code != wire.CodeOK {
			continue
		}
		if n.size = len(r.record) - 4 - wire.StatBytes; n.size < 0 {
			return gets[i].failed(wire.ErrWrongAnswer)
		}
		const versionOffset = 32
		data, stat := r.record[4:4+n.size], r.record[4+n.size:]
		n.czxid, n.version, n.hasChildren = be.Uint64(stat), be.Uint32(stat[versionOffset:]), be.Uint32(stat[wire.StatChildrenOffset:]) > 0
		switch {
		case string(data) == Marker:
			n.proof = byMarker
		case generated(n.path, data) && !NeedsTag(n.size):
			n.proof = byValue
		default:
			if generated(n.path, data) {
				short = append(short, n)
			}
			doubtful, getACLs = append(doubtful, n), append(getACLs, newRequest(messages.OpGetACL, n.path))
		}
	}
	replies, err = c.send(ctx, getACLs, wire.CodeNoNode, codeNoAuth)
	for i, r := range replies {
		if doubtful[i].gone = r.code == wire.CodeNoNode; bytes.Contains(r.record, encodedTag) {
			doubtful[i].proof = byTag
		}
	}
	if err != nil {
		return err
	}
	return c.proveShortKeys(ctx, short)
}

// children returns the sorted paths of a node's children.
func (c *Conn) children(ctx context.Context, n *node) ([]string, error) {
	if !n.hasChildren {
		return nil, nil
	}
	r, err := c.call(ctx, newRequest(messages.OpGetChildren, n.path, 0), wire.CodeNoNode)
	if err != nil || r.code != wire.CodeOK {
		return nil, err
	}
	names, err := wire.ParseNames(r.record)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", n.path, err)
	}
	for i, name := range names {
		names[i] = n.path + "/" + name
	}
	return names, nil
}

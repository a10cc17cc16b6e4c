package subtree

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

const (
	minProbedSize   = 1024 // a server is assumed to accept requests up to this size in bytes
	requestHeadSize = 8    // the xid and the operation code
)

// request is the size in bytes of the request that writes a node.
type request struct {
	path string
	size int
}

// noteSize records the largest request that adds a node, and the largest that changes a value.
func (p *Plan) noteSize(n *Node, c Change) {
	largest := &p.largestChange
	var record client.Record
	switch {
	case c.Kind == Add:
		largest = &p.largestAdd
		record = (&applier{Plan: p}).add(n, c.Path).record
	case c.Data:
		record = &jute.SetDataRequest{Path: p.to.Client.ServerPath(c.Path), Data: n.Data}
	default:
		return
	}
	if size := requestHeadSize + len(record.Append(nil)); size > largest.size {
		*largest = request{c.Path, size}
	}
}

// CheckSize returns an error if the destination would reject the plan's largest request because of jute.maxbuffer. Changes of existing
// nodes count only with overwrite. A server does not publish its limit to clients, so CheckSize sends a read request of the same size.
func (p *Plan) CheckSize(ctx context.Context, overwrite bool) error {
	largest := p.largestAdd
	if overwrite && p.largestChange.size > largest.size {
		largest = p.largestChange
	}
	if largest.size <= minProbedSize {
		return nil
	}
	probe := &jute.PathWatch{Path: []byte(messages.JoinPath(p.to.Client.ServerPath(largest.path), "x"))}
	padding := max(largest.size-requestHeadSize-len(probe.Append(nil)), 0)
	probe.Path = append(probe.Path, strings.Repeat("x", padding)...)
	done := func(err error) error {
		if errors.Is(err, client.ErrTooLarge) || (errors.Is(err, messages.ErrBadArguments) && client.RejectionOf(err) == nil) {
			return fmt.Errorf("%s needs a request of %d bytes, which exceeds the server's jute.maxbuffer: shorten the value, or raise that limit",
				text.OneLine(largest.path), largest.size)
		}
		return ignoreCode(err)
	}
	w := Writer{c: p.to.Client}
	return w.End(ctx, w.send(ctx, &write{
		path: largest.path, op: messages.OpExists, record: probe, done: done, settled: func(context.Context) bool { return false },
	}))
}

package subtree

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

// ACLRewrite gives each node of a subtree an ACL that depends on its current one. A node is changed before its children are listed, so a
// child that another client creates is either listed or created under the new ACL. The new ACLs must allow that listing.
type ACLRewrite struct {
	Client *client.Client
	// Timeout limits the requests for one group of nodes.
	Timeout time.Duration
	// ACL returns a node's new ACL. parent is the new ACL of its parent, or nil for the root. It is called again for a node whose ACL
	// another client has changed in the meantime.
	ACL func(path string, current, parent []messages.ACL, stat messages.Stat) []messages.ACL
	// Done is called once for each node that has its new ACL, parents first. Nodes that were deleted in the meantime are omitted.
	Done func(path string, acl []messages.ACL, changed bool)
}

// maxACLConflicts is how often a node is tried again while another client keeps changing its ACL.
const maxACLConflicts = 100

// rewritten is the work on one node.
type rewritten struct {
	path      string
	parent    []messages.ACL
	conflicts int // earlier attempts during which another client changed the ACL

	acl      []messages.ACL
	changed  bool
	stat     messages.Stat
	children []string
	err      error // ErrNoNode or ErrBadVersion; it ends the node's steps
}

// Run rewrites the ACLs of root and its descendants.
func (r *ACLRewrite) Run(ctx context.Context, root string) error {
	for queue := []*rewritten{{path: root}}; len(queue) > 0; {
		group := queue[:min(len(queue), maxInFlight)]
		queue = queue[len(group):]
		if err := r.runGroup(ctx, group); err != nil {
			return err
		}
		for _, n := range group {
			switch {
			case errors.Is(n.err, messages.ErrBadVersion) && n.conflicts == maxACLConflicts:
				return fmt.Errorf("set the ACL of %s: another client keeps changing it: %w", n.path, n.err)
			case errors.Is(n.err, messages.ErrBadVersion):
				queue = append(queue, &rewritten{path: n.path, parent: n.parent, conflicts: n.conflicts + 1})
			case n.err == nil:
				r.Done(n.path, n.acl, n.changed)
				for _, name := range n.children {
					queue = append(queue, &rewritten{path: messages.JoinPath(n.path, name), parent: n.acl})
				}
			}
		}
	}
	return nil
}

// A rewriteStep is one request for a node.
type rewriteStep struct {
	op      messages.OpCode
	request func(n *rewritten, serverPath string) client.Record // returns nil if the node needs no request
	reply   func(n *rewritten, d *jute.Decoder)
}

// runGroup reads, changes and lists nodes. It pipelines each step for the whole group, because a read waits for the session's earlier
// writes.
func (r *ACLRewrite) runGroup(ctx context.Context, group []*rewritten) error {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	read := rewriteStep{
		op:      messages.OpGetACL,
		request: func(_ *rewritten, path string) client.Record { return jute.Path(path) },
		reply: func(n *rewritten, d *jute.Decoder) {
			current := jute.DecodeACLReply(d)
			n.stat = current.Stat
			n.acl = r.ACL(n.path, current.ACL, n.parent, current.Stat)
			n.changed = !slices.Equal(n.acl, current.ACL)
		},
	}
	change := rewriteStep{
		op: messages.OpSetACL,
		request: func(n *rewritten, path string) client.Record {
			if !n.changed {
				return nil
			}
			return &jute.SetACLRequest{Path: path, ACL: n.acl, Version: n.stat.Aversion}
		},
		reply: func(n *rewritten, d *jute.Decoder) { n.stat = jute.DecodeStat(d) },
	}
	list := rewriteStep{
		op: messages.OpGetChildren,
		request: func(n *rewritten, path string) client.Record {
			if n.stat.NumChildren == 0 {
				return nil
			}
			return &jute.PathWatch{Path: []byte(path)}
		},
		reply: func(n *rewritten, d *jute.Decoder) {
			n.children = jute.DecodeChildrenReply(d, messages.OpGetChildren).Children
		},
	}
	for _, step := range []rewriteStep{read, change, list} {
		w := NewWriter(r.Client)
		if err := w.End(ctx, step.send(ctx, w, group)); err != nil {
			return err
		}
	}
	return nil
}

func (step rewriteStep) send(ctx context.Context, w *Writer, group []*rewritten) error {
	for _, n := range group {
		if n.err != nil {
			continue
		}
		s := &write{path: n.path, op: step.op, record: step.request(n, w.c.ServerPath(n.path))}
		if s.record == nil {
			continue
		}
		s.done = func(err error) error {
			if errors.Is(err, messages.ErrNoNode) || errors.Is(err, messages.ErrBadVersion) {
				n.err = err
				return nil
			}
			if err != nil {
				return err
			}
			d := s.call.Decoder()
			step.reply(n, &d)
			return d.Err()
		}
		if err := w.send(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

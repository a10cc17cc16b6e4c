package custom

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// failedReason is the reason for a rejection by the failure policy. It omits the cause of the failure, which may concern other clients.
const failedReason = "the stage has failed, and its failure policy refuses requests until it has restarted"

// maxRejectedNodes is the number of nodes that a Rejection remembers of a multi.
const maxRejectedNodes = 64

// rejectedNodes are the nodes that a rejected request names.
type rejectedNodes struct{ list []Change }

func newRejection(i *Item, wallMs int64) Rejection {
	r := Rejection{
		TimeMs: wallMs, Code: i.verdict, Op: i.Op(), Path: i.Path(), Session: i.Session(), Reason: messages.NewRejection("", i.reason).Reason,
	}
	changes := i.changes()
	if len(changes) > maxRejectedNodes || r.Op == messages.OpMultiRead {
		return r
	}
	r.nodes = &rejectedNodes{}
	for _, c := range changes {
		r.nodes.list = append(r.nodes.list, Change{Op: c.Op, Path: strings.Clone(c.Path), ACL: slices.Clone(c.ACL)})
	}
	if len(changes) == 0 && r.Path != "" {
		r.nodes.list = []Change{{Op: r.Op, Path: r.Path}}
	}
	return r
}

// Nodes is low-level server plumbing. It returns the operation, path and requested ACL for each node that the request names. The server
// uses them to decide which callers may see the reason. known is false for a multiRead and for a very large multi, whose nodes are not
// recorded.
func (r Rejection) Nodes() (nodes []Change, known bool) {
	if r.nodes == nil {
		return nil, false
	}
	return r.nodes.list, true
}

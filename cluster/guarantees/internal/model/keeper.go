package model

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// This file has ClickHouse Keeper's operations, except createIfNotExists, which is a variant of create.

func (w *write) tryRemove(r jute.PathVersion) messages.ErrCode {
	if code := w.delete(r); code == messages.ErrBadArguments || code == messages.ErrNoAuth {
		return code
	}
	if !validPath(r.Path) {
		return messages.ErrBadArguments
	}
	return messages.ErrOK
}

func (w *write) removeRecursive(r jute.RemoveRecursiveRequest) messages.ErrCode {
	root, parent := w.nodes[r.Path], w.parent(r.Path)
	protected := func(n *node) bool { return !w.Allows(w.client, n.ACL, messages.PermDelete) }
	switch {
	case !validPath(r.Path) || isBuiltIn(r.Path):
		return messages.ErrBadArguments
	case parent != nil && protected(parent):
		return messages.ErrNoAuth
	case root == nil:
		return messages.ErrOK
	}
	nodes := root.subtree()
	tooMany, denied := len(nodes) > int(r.Limit), slices.ContainsFunc(nodes, protected)
	switch {
	case tooMany && denied:
		return errNotEmptyOrNoAuth
	case tooMany:
		return messages.ErrNotEmpty
	case denied:
		return messages.ErrNoAuth
	}
	for _, n := range slices.Backward(nodes) {
		w.record(&messages.DeleteTxn{Path: n.Path})
	}
	return messages.ErrOK
}

// errNotEmptyOrNoAuth stands for either code. A recursive removal visits nodes in an unspecified order, and stops at the first error.
const errNotEmptyOrNoAuth messages.ErrCode = -111102

func (w *write) checkNotExists(r jute.PathVersion) messages.ErrCode {
	switch code := w.check(r); code {
	case messages.ErrOK:
		return messages.ErrNodeExists
	case messages.ErrNoNode, messages.ErrBadVersion:
		return messages.ErrOK
	default:
		return code
	}
}

func (w *write) checkStat(r jute.CheckStatRequest) messages.ErrCode {
	if code := w.check(jute.PathVersion{Path: r.Path, Version: r.Version}); code != messages.ErrOK {
		return code
	}
	if !slices.EqualFunc(statFields(r.Stat), statFields(w.stat(w.nodes[r.Path])), versionMatches) {
		return messages.ErrBadVersion
	}
	return messages.ErrOK
}

func statFields(s messages.Stat) []int64 {
	return []int64{
		int64(s.Czxid), int64(s.Mzxid), s.Ctime, s.Mtime, int64(s.Version), int64(s.Cversion), int64(s.Aversion), s.EphemeralOwner,
		int64(s.DataLength), int64(s.NumChildren), int64(s.Pzxid),
	}
}

// ForClickHouse returns the result with the codes that ClickHouse receives in place of those that it does not know.
func (r Result) ForClickHouse() Result {
	switch r.Code {
	case messages.ErrQuotaExceeded:
		r.Code = messages.ErrBadArguments
	case messages.ErrEphemeralOnLocalSession:
		r.Code = messages.ErrSystemError
	}
	r.Parts = slices.Clone(r.Parts)
	for i, part := range r.Parts {
		r.Parts[i] = part.ForClickHouse()
	}
	return r
}

// list executes one of Keeper's listings.
func (t *Tree) list(c Client, op messages.OpCode, r jute.ListRequest) Result {
	ordered, recursive := r.Version == jute.ListOrdered, r.Recursive || op == messages.OpListRecursive
	if (recursive && r.Watch) || (ordered && (recursive || r.Shuffle)) {
		return Result{Code: messages.ErrBadArguments}
	}
	root, code := t.lookUp(c, string(r.Path), messages.PermRead)
	if code != messages.ErrOK {
		return Result{Code: code}
	}
	result := Result{ordered: ordered}
	inspects := recursive || r.Filter != jute.ListAll || r.WithStat || r.WithData || op == messages.OpFilteredListWithStats
	for queue := root.sortedChildren(); len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		child := Child{Name: strings.TrimPrefix(n.Path[len(root.Path):], "/")}
		denied := inspects && !t.Allows(c, n.ACL, messages.PermRead)
		switch {
		case denied && recursive, ordered && child.Name <= r.StartAfter:
			continue
		case denied:
			result.mayDeny = true
			continue
		case recursive:
			queue = append(queue, n.sortedChildren()...)
		}
		if op == messages.OpListRecursive {
			child.Name = n.Path
		}
		stat := t.stat(n)
		if r.WithData {
			child.Data = t.value(n, &stat)
		}
		if r.WithStat {
			child.Stat = stat
		}
		if r.Filter == jute.ListAll || (r.Filter == jute.ListEphemeral) == n.Owner.IsEphemeral() {
			result.Children = append(result.Children, child)
		}
	}
	return t.limitList(op, int(r.Limit), root, result)
}

// limitList completes a listing that has all matching nodes. With a limit, the service may stop before it reaches an unreadable node.
func (t *Tree) limitList(op messages.OpCode, limit int, root *node, result Result) Result {
	limited := limit > 0 || op == messages.OpListRecursive
	if result.mayDeny && (!limited || len(result.Children) < limit) {
		return Result{Code: messages.ErrNoAuth}
	}
	if limited && len(result.Children) > limit {
		result.omitted, result.Truncated = len(result.Children)-limit, op == messages.OpListWithOptions
	}
	if op != messages.OpListRecursive {
		result.Stat = t.stat(root)
	}
	return result
}

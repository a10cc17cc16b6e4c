package prep

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// maxRemovalBytes limits the total size of the deletes that the recursive removals of one request produce. All other writes wait while
// they are validated and applied, so the client's own limit is not enough.
const maxRemovalBytes = 16 << 20

// removeRecursive validates the removal of a subtree and appends its deletes to dst. A missing node is not an error.
func (p *Processor) removeRecursive(
	r *messages.Request, q *jute.RemoveRecursiveRequest, dst []messages.MultiOp,
) ([]messages.MultiOp, messages.ErrCode) {
	if code := p.checkSession(r); code != messages.ErrOK {
		return nil, code
	}
	if !messages.ValidPath(q.Path) || messages.IsBuiltIn(q.Path) {
		return nil, messages.ErrBadArguments
	}
	if code := p.checkReserved(r, q.Path); code != messages.ErrOK {
		return nil, code
	}
	parentPath := messages.ParentPath(q.Path)
	if parent, ok := p.pending.get(parentPath); ok && !p.allowedChild(r, q.Path, parentPath, parent.acl, messages.PermDelete) {
		return nil, messages.ErrNoAuth
	}
	if _, ok := p.pending.get(q.Path); !ok {
		return append(dst, messages.MultiOp{Op: messages.OpCheck}), messages.ErrOK
	}
	paths, code := p.removable(r, q)
	if code != messages.ErrOK {
		return nil, code
	}
	slices.Reverse(paths)
	p.enterDeletes(paths)
	dst = slices.Grow(dst, len(paths))
	deletes := make([]messages.DeleteTxn, len(paths))
	for i, path := range paths {
		p.pending.pace.lightWork()
		deletes[i].Path = path
		dst = append(dst, messages.MultiOp{Op: messages.OpDelete, Body: &deletes[i]})
	}
	return dst, messages.ErrOK
}

// enterDeletes enters the deletion of existing nodes, in order.
func (p *Processor) enterDeletes(paths []string) {
	p.pending.reserve(len(paths))
	p.pending.reserveNodes(len(paths))
	for group := range slices.Chunk(paths, tree.PrefetchGroup) {
		hints := p.pending.tree.Prefetch(len(group), func(i int) string { return group[i] })
		for i, path := range group {
			p.pending.pace.work()
			p.pending.hint = hints[i]
			node := p.pending.must(path)
			parentPath := messages.ParentPath(path)
			parent := p.pending.must(parentPath)
			p.enterDelete(path, &node, parentPath, &parent)
		}
	}
}

// removable lists a subtree breadth first, and checks the permission on every node and the limits. It checks the number of a node's
// children before it lists them, so the limits bound the work regardless of the size of the subtree.
func (p *Processor) removable(r *messages.Request, q *jute.RemoveRecursiveRequest) ([]string, messages.ErrCode) {
	paths := []string{q.Path}
	p.removed += deleteSize(q.Path)
	for i := 0; i < len(paths); i++ {
		p.pending.pace.work()
		if next := paths[i:]; i%tree.PrefetchGroup == 0 {
			p.pending.tree.Prefetch(len(next), func(j int) string { return next[j] })
		}
		node := p.pending.must(paths[i])
		if !p.mayChange(r, paths[i], messages.PermDelete, p.allowed(r, paths[i], node.acl, messages.PermDelete)) {
			return nil, messages.ErrNoAuth
		}
		if int64(len(paths)+node.children) > int64(q.Limit) {
			return nil, messages.ErrNotEmpty
		}
		if code := p.checkRemoval(r, int64(node.children)*deleteSize(paths[i])); code != messages.ErrOK {
			return nil, code
		}
		var code messages.ErrCode
		if paths, code = p.appendChildren(r, paths, paths[i], node.children); code != messages.ErrOK {
			return nil, code
		}
	}
	return paths, messages.ErrOK
}

// appendChildren appends the paths of a node's children, within the limit on removals.
func (p *Processor) appendChildren(r *messages.Request, dst []string, parent string, count int) ([]string, messages.ErrCode) {
	dst = slices.Grow(dst, count)
restart:
	for {
		paths, size := dst, int64(0)
		for child := range p.pending.children(parent, count) {
			size += deleteSize(child)
			if code := p.checkRemoval(r, size); code != messages.ErrOK {
				return nil, code
			}
			if paths = append(paths, child); p.pending.pace.work() {
				continue restart
			}
		}
		p.removed += size
		return paths, messages.ErrOK
	}
}

func deleteSize(path string) int64 { return int64(messages.TxnSize(&messages.DeleteTxn{Path: path})) }

// checkRemoval checks whether the request's deletes so far, plus `more` bytes, fit into one transaction. The error is the same as for the
// client's own limit, because ClickHouse reacts to it by deleting the subtree in batches.
func (p *Processor) checkRemoval(r *messages.Request, more int64) messages.ErrCode {
	limit := min(maxRemovalBytes, p.opts.TxnLimit()-messages.TxnSize(&messages.MultiTxn{}))
	if err := auth.Over(messages.ErrNotEmpty, "bytes in the transaction", "", p.removed+more, int64(limit)); err != nil {
		return p.atLimit(r, fmt.Errorf("cannot remove a subtree at once: %w; remove it in smaller parts", err))
	}
	return messages.ErrOK
}

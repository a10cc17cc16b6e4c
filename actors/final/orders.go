package final

import (
	"slices"

	"github.com/troupekeeper/troupe/persistence/tree"
)

// orderCache builds and keeps the sorted orders of large nodes' children, for pages and ordered listings.
type orderCache struct {
	tree *tree.Tree
	kept []keptOrder
}

// keptOrder is the cached sorted order of a large node's children.
type keptOrder struct {
	*tree.ChildOrder
	node tree.Node
	used int64 // monotonic microseconds
}

// orderOf returns the sorted order of a node's children, starting to build it if necessary.
func (oc *orderCache) orderOf(n tree.Node, nowUs int64) (o *tree.ChildOrder, done, keep bool) {
	for i := range oc.kept {
		if k := &oc.kept[i]; k.node == n && oc.tree.OrderOf(n) == k.ChildOrder {
			k.used = nowUs
			return k.ChildOrder, !k.Build(0), true
		}
	}
	o = oc.tree.OrderChildren(n)
	if !o.Build(sortAtOnce) {
		return o, true, false
	}
	oc.kept = append(oc.kept, keptOrder{o, n, nowUs})
	return o, false, true
}

// largeOrder returns the sorted order of a large node's children, and starts to build it if necessary. It returns nil for a small node.
func (oc *orderCache) largeOrder(e entry, nowUs int64) (order *tree.ChildOrder, done bool) {
	if !e.stored() || e.numChildren() <= sortAtOnce { // orderOf keeps the order of more children than that
		return nil, false
	}
	order, done, _ = oc.orderOf(e.Node, nowUs)
	return order, done
}

// sortStep continues one unfinished order, and reports whether any remains unfinished.
func (oc *orderCache) sortStep() (more bool) {
	unfinished := func(k keptOrder) bool { return k.Build(0) }
	if i := slices.IndexFunc(oc.kept, unfinished); i >= 0 {
		next := oc.kept[i]
		next.Build(sortStep)
		oc.kept = append(slices.Delete(oc.kept, i, i+1), next)
	}
	return slices.ContainsFunc(oc.kept, unfinished)
}

// keepUnfinished reports whether an order is still being built, and marks it as used in that case.
func (oc *orderCache) keepUnfinished(order *tree.ChildOrder, nowUs int64) bool {
	i := slices.IndexFunc(oc.kept, func(k keptOrder) bool { return k.ChildOrder == order })
	if i < 0 || !order.Build(0) {
		return false
	}
	oc.kept[i].used = nowUs
	return true
}

// dropUnused discards the orders that are obsolete, or that are neither recently used nor needed. It reports whether any remain.
func (oc *orderCache) dropUnused(nowUs int64, needed func(*tree.ChildOrder) bool) (others bool) {
	kept := oc.kept[:0]
	for _, o := range oc.kept {
		inUse := nowUs-o.used < orderUnused || needed(o.ChildOrder)
		if inUse && oc.tree.OrderOf(o.node) == o.ChildOrder {
			kept = append(kept, o)
		} else {
			o.Close()
		}
	}
	clear(oc.kept[len(kept):])
	oc.kept = kept
	return len(kept) > 0
}

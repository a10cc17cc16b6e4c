package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// minListingSize is the least prediction for a listing. It limits their number, because writes in flight can make any list long.
const minListingSize = 2 << 10

// ReplySize predicts the bytes of the reply to a read from the current tree, and returns at most limit. Work without output counts as
// bytes too. A connection uses it to decide whether a write may follow.
func (d *DirectReads) ReplySize(q *messages.Request, limit int) int {
	size := int64(limit)
	r := d.readers.Get().(*directReader)
	r.reader.stepSize = int(d.stepSize.Load())
	d.tree.Peek(func(*tree.Tree) {
		if !d.closed.Load() {
			size = min(size, r.estimator.replySize(q, size))
		}
	})
	d.readers.Put(r)
	return int(size)
}

// replySize stops counting at limit.
func (est *estimator) replySize(r *messages.Request, limit int64) (size int64) {
	d := jute.NewDecoder(r.Body)
	switch r.Op {
	case messages.OpGetData:
		return est.copiedBytes(jute.DecodePath(&d))
	case messages.OpGetACL:
		if n, ok := est.tree.Lookup(jute.DecodePath(&d)); ok {
			size = int64(messages.ACLSize(n.ACL()))
		}
	case messages.OpGetChildren, messages.OpGetChildren2:
		return est.listingSize(r.Op, &jute.ListRequest{Path: jute.DecodePath(&d)})
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions:
		q := jute.DecodeListRequest(&d, r.Op)
		return est.listingSize(r.Op, &q)
	case messages.OpMultiRead:
		for p := readPartsOf(r); size < limit && p.next(); {
			size += partWork
			if p.op == messages.OpGetData {
				size += est.copiedBytes(p.q.Path)
			} else if p.op != messages.OpExists {
				size += est.listingSize(p.op, &p.q)
			}
		}
	case messages.OpGetEphemerals, messages.OpGetAllChildrenNumber:
		return minListingSize + est.estimate(r, false)
	case messages.OpChildrenPage, messages.OpWalk:
		if n, ok := est.tree.Lookup(jute.DecodePath(&d)); ok {
			return int64(n.DataLength()) + sizeBelow(n, r.Op == messages.OpWalk)
		}
	}
	return size
}

// listingSize does not use estimateListing, which may touch the sorted orders that belong to the final stage.
func (est *estimator) listingSize(op messages.OpCode, q *jute.ListRequest) int64 {
	n, ok := est.tree.Lookup(q.Path)
	if !ok || n.NumChildren() == 0 {
		return minListingSize
	}
	l, size := newListing(op, q, entry{Node: n}), minListingSize+n.ListReplySize()
	switch {
	case l.recursive(), q.WithData:
		return sizeBelow(n, l.recursive())
	case !l.isPlain():
		return size + int64(n.NumChildren())*2*visitWork
	}
	return size
}

// sizeBelow predicts a listing with values of the children or descendants of root. It extrapolates from the first ones.
func sizeBelow(root tree.Node, recursive bool) int64 {
	const maxVisits, entrySize = 256, 128
	var size, visited int64
	known := int64(root.NumChildren())
	for parents := []tree.Node{root}; len(parents) > 0; parents = parents[1:] {
		for child := range parents[0].Children {
			size += int64(entrySize + child.NameLength() + child.DataLength())
			if recursive && child.NumChildren() > 0 {
				parents = append(parents, child)
				known += int64(child.NumChildren())
			}
			visited++
			if visited == maxVisits {
				return minListingSize + size/visited*known
			}
		}
	}
	return minListingSize + size
}

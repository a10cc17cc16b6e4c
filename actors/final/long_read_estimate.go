package final

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

const (
	// shortSteps is the work, in steps, up to which a read is answered without a pause. With the default step size it equals
	// tree.LargeReply, so a plain listing needs no estimate unless the tree has a long list.
	shortSteps = 6
	// partWork is the work of one part of a multiRead, apart from its bytes and the nodes that it lists.
	partWork = 512
	// unweighedParts is the number of parts whose values are not looked up for the estimate. Few values cannot take long to copy.
	unweighedParts = 128
	// guardedWork is the estimate for a listed node whose ACL is checked. It is high because the ACL can be long and the value large.
	guardedWork = 1024
)

// estimator predicts how much work a reader needs for a request.
type estimator struct {
	*environment
	reader *reader // for its hint and its cache of lists
}

func newEstimator(rd *reader) estimator { return estimator{environment: rd.environment, reader: rd} }

func (est *estimator) maxShortWork() int { return shortSteps * est.stepSize * operationWork }

// isLong reports whether a request may be too much work to be answered without a pause. Its own work is small. If useCache is true, a list
// that is cached at present counts as no work. A processor without a step size has no long reads.
func (est *estimator) isLong(r *messages.Request, useCache bool) bool {
	switch r.Op {
	case messages.OpGetData, messages.OpExists:
		return false
	case messages.OpGetChildren, messages.OpGetChildren2:
		if !est.tree.HasLongLists() && est.maxShortWork() >= tree.LargeReply {
			return false
		}
	}
	return est.stepSize > 0 && est.estimate(r, useCache) > int64(est.maxShortWork())
}

// estimate returns the work of a read. It stops counting above maxShortWork.
func (est *estimator) estimate(r *messages.Request, useCache bool) (work int64) {
	d, enough := jute.NewDecoder(r.Body), int64(est.maxShortWork())
	switch r.Op {
	case messages.OpGetChildren, messages.OpGetChildren2:
		return est.estimateListing(r.Op, &jute.ListRequest{Path: jute.DecodePathWatch(&d).Path}, useCache)
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions:
		q := jute.DecodeListRequest(&d, r.Op)
		return est.estimateListing(r.Op, &q, useCache)
	case messages.OpMultiRead:
		for p := readPartsOf(r); work <= enough && p.next(); {
			switch work += int64(partWork + len(p.q.Path)); p.op {
			case messages.OpExists:
			case messages.OpGetData:
				if work > unweighedParts*partWork {
					work += est.copiedBytes(p.q.Path)
				}
			default:
				work += est.estimateListing(p.op, &p.q, false) // an earlier part may evict the list
			}
		}
	case messages.OpGetEphemerals:
		count, bytes := est.tree.EphemeralUse(r.Session)
		return int64(count)*sortStepWork + bytes
	case messages.OpGetAllChildrenNumber:
		if n, ok := est.tree.Lookup(jute.DecodePath(&d)); ok {
			for range n.DescendantCounts {
				if work += visitWork; work > enough {
					break
				}
			}
		}
	}
	return work
}

// copiedBytes returns an upper bound of the bytes that are copied for the value at a path.
func (est *estimator) copiedBytes(path []byte) int64 {
	if n, ok := est.tree.Lookup(path); ok {
		return int64(n.DataLength())
	}
	return 0
}

func (est *estimator) estimateListing(op messages.OpCode, q *jute.ListRequest, useCache bool) int64 {
	n, ok := est.tree.LookupHinted(q.Path, est.reader.hint)
	if !ok || n.NumChildren() == 0 {
		return 0
	}
	l, bytes, enough := newListing(op, q, entry{Node: n}), n.ListReplySize()-tree.ReplyOverhead, int64(est.maxShortWork())
	nodes := int64(n.NumChildren())
	switch {
	case l.recursive():
		return enough + 1
	case !l.isPlain():
	case bytes > enough && useCache && len(q.Path) > 1 && est.reader.lists.find(n) != nil: // Keeper's clients do not share the root's list
		return 0
	default:
		return bytes
	}
	perNode := 2*visitWork + bytes/nodes
	if order := est.tree.OrderOf(n); q.Version == jute.ListOrdered && (order == nil || order.Build(0)) {
		perNode += sortStepWork
	} else if q.Filter == jute.ListAll && !q.Shuffle {
		nodes = min(nodes, int64(l.maxNames))
	}
	if l.protected {
		perNode += guardedWork
	}
	return nodes * perNode
}

package final

import (
	"bytes"
	"strings"

	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/tree/order"
)

// reader answers reads from the tree. The scheduler, or a connection for a direct read, has decided that the request need not wait.
type reader struct {
	*environment
	replies *encoder
	pacer   *pacer
	watches *watchSet // nil for direct reads, which set no watch
	lists   *listCache
	orders  orderCache
	codecs  func(*tree.Tree, *messages.Request) *messages.Rejection // see custom.NewCodecGuard; nil for direct reads

	hint     tree.Hint // for the path of the current request
	scratch  []byte    // for encoding child lists
	shuffles uint64    // shuffled listings so far, which seeds the next one
	lastWalk int64     // id
	nsReads  namespaces
}

// newReader returns a reader with an encoder of its own.
func newReader(env *environment, lists *listCache) *reader {
	p := &pacer{}
	return &reader{
		environment: env, replies: &encoder{environment: env, pacer: p}, pacer: p, lists: lists,
		orders: orderCache{tree: env.tree}, nsReads: namespaces{set: &env.metrics.NamespaceReads},
	}
}

// hasCached reports whether any sorted order or encoded child list is cached.
func (rd *reader) hasCached() bool { return len(rd.orders.kept) > 0 || !rd.lists.empty() }

// answer encodes the reply to a request that does not change the tree.
func (rd *reader) answer(c *connState, r *messages.Request) {
	defer rd.replies.failOnPanic(c, r, markOf(c))
	if rd.codecs != nil {
		if by := rd.codecs(rd.tree, r); by != nil {
			rd.replies.reject(c, r, messages.ErrSystemError, by)
			return
		}
	}
	d := jute.NewDecoder(r.Body)
	if rd.keeper.Enabled() && rd.keeperRead(c, r, &d) {
		return
	}
	switch r.Op {
	case messages.OpPing:
		rd.replies.header(c, r, rd.replies.zxid(), messages.ErrOK)
	case messages.OpGetData:
		rd.getData(c, r, &d)
	case messages.OpRejected:
		rd.rejectedByStage(c, r)
	case messages.OpExists:
		rd.exists(c, r, &d)
	case messages.OpGetChildren, messages.OpGetChildren2:
		rd.getChildren(c, r, &d)
	case messages.OpGetACL:
		rd.getACL(c, r, &d)
	case messages.OpSync:
		rd.sync(c, r, &d)
	case messages.OpGetAllChildrenNumber:
		rd.getAllChildrenNumber(c, r, &d)
	case messages.OpGetEphemerals:
		rd.getEphemerals(c, r, &d)
	case messages.OpMultiRead:
		rd.multiRead(c, r)
	case messages.OpChildrenPage:
		rd.childrenPage(c, r, &d)
	case messages.OpWalk:
		rd.walk(c, r, &d)
	case messages.OpWhoAmI:
		rd.whoAmI(c, r)
	case messages.OpSetWatches, messages.OpSetWatches2:
		rd.watches.setWatches(c, r, &d)
	case messages.OpAddWatch:
		rd.watches.addWatch(c, r, &d)
	case messages.OpCheckWatches, messages.OpRemoveWatches:
		rd.watches.changeWatches(c, r, &d)
	default:
		// An operation that no client may send. Its zxid is -1, and the connection ends.
		rd.replies.header(c, r, ^messages.Zxid(0), messages.ErrUnimplemented)
		rd.replies.closeAfter(c, messages.EndProtocol)
	}
}

// readable finds a node that a client with these identities may read.
func (rd *reader) readable(ids []messages.Identity, path []byte) (tree.Node, messages.ErrCode) {
	rd.pacer.willRead(path)
	n, ok := rd.tree.LookupHinted(path, rd.hint)
	if !ok {
		return n, messages.ErrNoNode
	}
	if !rd.auth.Allowed(n.ACL(), messages.PermRead, ids) && !rd.allowedAsOwner(string(path), n.ACL(), messages.PermRead, ids) {
		return n, messages.ErrNoAuth
	}
	return n, messages.ErrOK
}

// wanted decodes a path with a watch flag and finds the node, or answers with an error.
func (rd *reader) wanted(c *connState, r *messages.Request, d *jute.Decoder) (q jute.PathWatch, n tree.Node, ok bool) {
	q = jute.DecodePathWatch(d)
	code := messages.ErrMarshalling
	if d.Err() == nil {
		n, code = rd.readable(r.Identities, q.Path)
	}
	if code == messages.ErrNoAuth && (r.Op == messages.OpGetChildren || r.Op == messages.OpGetChildren2) && messages.IsUserStoreACL(n.ACL()) {
		code = messages.ErrOK // the names are no secret, and a recursive listing of / must not fail
	}
	if code != messages.ErrOK {
		rd.replies.fail(c, r, code)
	}
	return q, n, code == messages.ErrOK && (!q.Watch || rd.watches.mayWatch(c, r, oneWatch(len(q.Path))))
}

func (rd *reader) getData(c *connState, r *messages.Request, d *jute.Decoder) {
	q, n, ok := rd.wanted(c, r, d)
	if !ok {
		return
	}
	if q.Watch {
		rd.watches.table.AddData(c.id, string(q.Path))
	}
	start := rd.replies.ok(c, r)
	rd.data(c, q.Path, n)
	rd.replies.end(c, r, start)
	rd.metrics.ResponseSize(int64(rd.replies.size(c, start)))
}

// exists sets its watch on a missing node as well: it fires when the node is created.
func (rd *reader) exists(c *connState, r *messages.Request, d *jute.Decoder) {
	q := jute.DecodePathWatch(d)
	switch {
	case d.Err() != nil:
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	case bytes.IndexByte(q.Path, 0) >= 0:
		rd.replies.fail(c, r, messages.ErrBadArguments)
		return
	}
	n, code := rd.readable(r.Identities, q.Path)
	if code == messages.ErrNoAuth && rd.hasPublicStat(string(q.Path)) {
		code = messages.ErrOK
	}
	if q.Watch && code != messages.ErrNoAuth {
		if !rd.watches.mayWatch(c, r, oneWatch(len(q.Path))) {
			return
		}
		rd.watches.table.AddData(c.id, string(q.Path))
	}
	if code != messages.ErrOK {
		rd.replies.fail(c, r, code)
		return
	}
	count(&rd.nsReads, q.Path, jute.StatSize)
	start := rd.replies.ok(c, r)
	stat := rd.replies.shownStat(c, q.Path, n)
	c.pending.Frames = jute.AppendStat(c.pending.Frames, &stat)
	rd.replies.end(c, r, start)
}

func (rd *reader) getChildren(c *connState, r *messages.Request, d *jute.Decoder) {
	q, n, ok := rd.wanted(c, r, d)
	if !ok {
		return
	}
	if q.Watch {
		rd.watches.table.AddChild(c.id, string(q.Path))
	}
	start := rd.replies.ok(c, r)
	rd.children(c, q.Path, n)
	if r.Op == messages.OpGetChildren2 {
		stat := rd.replies.shownStat(c, q.Path, n)
		c.pending.Frames = jute.AppendStat(c.pending.Frames, &stat)
	}
	rd.replies.end(c, r, start)
}

// getACL needs READ or ADMIN. Without ADMIN the client doesn't see password hashes.
func (rd *reader) getACL(c *connState, r *messages.Request, d *jute.Decoder) {
	path := jute.DecodePath(d)
	if d.Err() != nil {
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	n, ok := rd.tree.Lookup(path)
	if !ok {
		rd.replies.fail(c, r, messages.ErrNoNode)
		return
	}
	acl := n.ACL()
	const perms = messages.PermRead | messages.PermAdmin
	if !rd.auth.Allowed(acl, perms, r.Identities) && !rd.allowedAsOwner(string(path), acl, perms, r.Identities) {
		rd.replies.fail(c, r, messages.ErrNoAuth)
		return
	}
	start := rd.replies.ok(c, r)
	stat := rd.replies.shownStat(c, path, n)
	c.pending.Frames = jute.AppendStat(jute.AppendACL(c.pending.Frames, rd.shownACL(r, path, acl)), &stat)
	rd.replies.end(c, r, start)
}

// shownACL is what a client sees of a list.
func (rd *reader) shownACL(r *messages.Request, path []byte, acl []messages.ACL) []messages.ACL {
	if rd.auth.Allowed(acl, messages.PermAdmin, r.Identities) || rd.allowedAsOwner(string(path), acl, messages.PermAdmin, r.Identities) {
		return acl
	}
	return maskACL(acl)
}

func maskACL(acl []messages.ACL) []messages.ACL {
	masked := make([]messages.ACL, len(acl))
	for i, entry := range acl {
		masked[i] = messages.ACL{Perms: entry.Perms, ID: auth.MaskDigest(entry.ID)}
	}
	return masked
}

// sync has nothing to wait for here: the commit processor has held it back for as long as necessary.
func (rd *reader) sync(c *connState, r *messages.Request, d *jute.Decoder) {
	path := jute.DecodePrefix(d) // returned as it came, even if it is null
	if d.Err() != nil {
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	start := rd.replies.ok(c, r)
	c.pending.Frames = jute.AppendBuffer(c.pending.Frames, path)
	rd.replies.end(c, r, start)
}

func (rd *reader) getAllChildrenNumber(c *connState, r *messages.Request, d *jute.Decoder) {
	path := jute.DecodePath(d)
	if d.Err() != nil {
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	n, code := rd.readable(r.Identities, path)
	if code != messages.ErrOK {
		rd.replies.fail(c, r, code)
		return
	}
	number := 0
	for some := range n.DescendantCounts {
		number += some
		rd.pacer.pace(visitWork)
	}
	rd.replies.spend(c, number*nodeCost)
	start := rd.replies.ok(c, r)
	c.pending.Frames = jute.AppendInt(c.pending.Frames, int32(number))
	rd.replies.end(c, r, start)
}

// getEphemerals lists the nodes of the client's own session. The prefix is compared as a string, not by components.
func (rd *reader) getEphemerals(c *connState, r *messages.Request, d *jute.Decoder) {
	prefix := string(jute.DecodePrefix(d))
	if d.Err() != nil {
		rd.replies.fail(c, r, messages.ErrMarshalling)
		return
	}
	all := strings.TrimSpace(prefix) == "" || prefix == messages.RootPath
	rd.pacer.willRead([]byte(messages.RootPath))
	var list order.Builder
	size := 4
	rd.tree.EachEphemeral(r.Session, func(path string) {
		rd.replies.spend(c, pathCost)
		if all || strings.HasPrefix(path, prefix) {
			list.Add(path, 0)
			size += 4 + len(path)
		}
		rd.pacer.pace(sortStepWork + len(path))
	})
	for list.Merge() {
		rd.pacer.pace(sortStepWork + list.MergedBytes())
	}
	start := rd.replies.ok(c, r)
	rd.replies.reserve(c, size)
	c.pending.Frames = jute.AppendInt(c.pending.Frames, int32(list.Len()))
	list.From(0, func(path []byte, _ uint32) bool {
		c.pending.Frames = jute.AppendBuffer(c.pending.Frames, path)
		rd.pacer.pace(4 + len(path))
		return true
	})
	rd.replies.end(c, r, start)
}

// multiReadLimit is how many bytes the reply to a multiRead of ZooKeeper's clients may have: a request may name the same large
// node ten thousand times.
const multiReadLimit = 64 << 20

// plainMultiRead answers a multiRead as ZooKeeper does. Watch flags in it have no effect.
func (rd *reader) plainMultiRead(c *connState, r *messages.Request) {
	start, pieces := rd.replies.ok(c, r), len(c.pending.Pieces)
	denied := false
	for p := readPartsOf(r); p.next(); {
		rd.replies.beginPart(c, p.q.Path)
		code := rd.readPart(c, r, p.op, p.q.Path)
		denied = denied || rd.noteIfDenied(r, p.op, p.q.Path, code)
		rd.replies.endPart(c, start)
		if rd.replies.size(c, start) > multiReadLimit {
			c.pending.Frames, c.pending.Pieces = c.pending.Frames[:start], c.pending.Pieces[:pieces]
			rd.replies.fail(c, r, messages.ErrMarshalling)
			return
		}
	}
	c.pending.Frames = jute.AppendMultiEnd(c.pending.Frames)
	rd.replies.end(c, r, start)
}

// readPart appends the result of one operation of a multiRead, and returns its code.
func (rd *reader) readPart(c *connState, r *messages.Request, op messages.OpCode, path []byte) messages.ErrCode {
	e, found := rd.lookup(r, path)
	code := messages.ErrOK
	if !found {
		code = messages.ErrNoNode
	} else if b := rd.newBudget(r, 0); !b.maySee(e) {
		code = messages.ErrNoAuth
	}
	if code != messages.ErrOK {
		res := jute.MultiResult{Op: messages.OpError, Err: code}
		c.pending.Frames = res.Append(c.pending.Frames)
		return code
	}
	c.pending.Frames = jute.AppendMultiHeader(c.pending.Frames, jute.MultiHeader{Op: op})
	switch {
	case e.virtual != nil:
		c.pending.Frames = appendVirtual(c.pending.Frames, op, e)
	case op == messages.OpGetData:
		rd.data(c, path, e.Node)
	default:
		rd.children(c, path, e.Node)
	}
	return code
}

func (rd *reader) whoAmI(c *connState, r *messages.Request) {
	start := rd.replies.ok(c, r)
	dst := jute.AppendInt(c.pending.Frames, int32(len(r.Identities)))
	for _, id := range r.Identities {
		dst = jute.AppendString(jute.AppendString(dst, id.Scheme), auth.UserName(id))
	}
	c.pending.Frames = dst
	rd.replies.end(c, r, start)
}

// rejectedByStage answers a request that a custom stage has rejected, with the operation that the client asked for.
func (rd *reader) rejectedByStage(c *connState, r *messages.Request) {
	code, was := stage.RejectedAs(r)
	rd.replies.reject(c, &was, code, stage.RejectionOf(r))
}

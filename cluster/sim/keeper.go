package sim

import (
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// WithKeeper returns the options of a run in which the servers have keeper.compatible, and clients also send Keeper's operations.
func WithKeeper(o Options) Options {
	o.tune = func(p *plan) { p.keeper = true }
	return o
}

// keeperQuestion is the content of a request with Keeper's operations.
type keeperQuestion struct {
	writes []jute.MultiOp
	list   jute.ListRequest
	since  messages.Zxid // the client's last zxid when it sent the request
}

// keeperRequest sends one of Keeper's listings or writes, or a multi of such writes.
func (w *World) keeperRequest(v *visit) {
	k := &keeperQuestion{since: v.last}
	if v.c.reads || w.rand.IntN(3) == 0 {
		w.keeperListing(v, k)
		return
	}
	for range pick(w.rand, 1, 1, 2, 4) {
		k.writes = append(k.writes, w.keeperWrite())
	}
	op, body := messages.OpMulti, jute.AppendMulti(nil, k.writes)
	if len(k.writes) == 1 {
		const headerSize = 9 // a record is the same inside and outside a multi
		op, body = k.writes[0].Op, body[headerSize:len(body)-headerSize]
	}
	v.ask(question{op: op, keeper: k}, body)
}

func (w *World) keeperWrite() jute.MultiOp {
	path, version := w.path(), pick[int32](w.rand, -1, -1, 0, 1)
	switch op := pick(w.rand, messages.OpCreateIfNotExists, messages.OpCreateIfNotExists, messages.OpCreateIfNotExists,
		messages.OpRemoveRecursive, messages.OpTryRemove, messages.OpCheckNotExists, messages.OpCheckStat); op {
	case messages.OpCreateIfNotExists:
		r := jute.CreateRequest{Path: path, ACL: messages.WorldACL(messages.PermAll), Flags: pick[int32](w.rand, 0, 0, 0, 1)}
		return jute.MultiOp{Op: op, Record: r}
	case messages.OpRemoveRecursive:
		return jute.MultiOp{Op: op, Record: jute.RemoveRecursiveRequest{Path: path, Limit: pick[uint32](w.rand, 1, 3, 1000)}}
	case messages.OpCheckStat:
		return jute.MultiOp{Op: op, Record: jute.CheckStatRequest{Path: path, Version: -1, Stat: messages.Stat{
			Czxid: never, Mzxid: never, Pzxid: never, Ctime: -1, Mtime: -1, Version: version, Cversion: -1, Aversion: -1, EphemeralOwner: -1,
			DataLength: -1, NumChildren: -1,
		}}}
	default:
		return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: path, Version: version}}
	}
}

func (w *World) keeperListing(v *visit, k *keeperQuestion) {
	op := pick(w.rand, messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions)
	q := question{op: op, path: w.path(), keeper: k}
	k.list = jute.ListRequest{Version: jute.ListUnordered, Path: []byte(q.path), Limit: 1 << 20}
	if op != messages.OpListRecursive {
		k.list.Recursive = op == messages.OpListWithOptions && w.rand.IntN(2) == 0
		k.list.Filter, k.list.Watch = jute.ListFilter(w.rand.IntN(3)), !k.list.Recursive && w.rand.IntN(3) == 0
		k.list.WithStat, k.list.WithData = op != messages.OpFilteredList, op != messages.OpFilteredList
	}
	if q.watch = k.list.Watch; w.plan.linearizable {
		q.floor = w.told
	}
	v.ask(q, k.list.Append(nil, op))
}

// descendants returns the paths below a node after a transaction.
func (h *history) descendants(path string, z messages.Zxid) (paths []string) {
	for _, name := range h.children(path, z) {
		child := messages.JoinPath(path, name)
		paths = append(append(paths, child), h.descendants(child, z)...)
	}
	return paths
}

// keeperListed checks a successful listing against the history.
func (v *visit) keeperListed(q question, z messages.Zxid, d *jute.Decoder) {
	hist, r, got := v.c.w.history, &q.keeper.list, jute.DecodeListReply(d, q.op)
	var want, paths []string
	for _, path := range hist.descendants(q.path, z) {
		included := r.Recursive || q.op == messages.OpListRecursive || messages.ParentPath(path) == q.path
		if included && (r.Filter == jute.ListAll || (r.Filter == jute.ListEphemeral) == (hist.at(path, z).owner != 0)) {
			want = append(want, path)
		}
	}
	if d.Err() != nil || r.WithData && (len(got.Data) != len(got.Names) || len(got.Stats) != len(got.Names)) {
		v.errorf("read", "%v of %s at %v returned the malformed reply %+v", q.op, q.path, z, got)
		return
	}
	for i, path := range got.Names {
		if q.op != messages.OpListRecursive {
			path = messages.JoinPath(q.path, path)
		}
		if paths = append(paths, path); r.WithData {
			s := hist.at(path, z)
			if v.stat(path, z, &got.Stats[i], s); string(got.Data[i]) != s.data {
				v.errorf("read", "%v at %v returned %q for %s, want %+v", q.op, z, got.Data[i], path, s)
			}
		}
	}
	slices.Sort(paths)
	if slices.Sort(want); !slices.Equal(paths, want) {
		v.errorf("read", "%v of %s at %v returned %v, want %v", q.op, q.path, z, paths, want)
	}
	v.c.w.stats.add(q.op.String() + " checked")
}

// keeperWritten checks the outcome of Keeper's writes against a model. A success must have exactly the model's effect. A failure must be
// the model's result in one of the states between the request and its reply.
func (v *visit) keeperWritten(q question, h jute.ReplyHeader, body []byte) {
	hist, k, code := v.c.w.history, q.keeper, h.Err
	if d := jute.NewDecoder(body); q.op == messages.OpMulti && code == messages.ErrOK {
		for _, result := range jute.DecodeMultiResults(&d) {
			if code == messages.ErrOK {
				code = result.Err
			}
		}
	}
	switch code {
	case messages.ErrOK:
		want := hist.model(hist.before(h.Zxid))
		if code := want.run(k.writes, v.c.session); code != messages.ErrOK || want.String() != hist.model(h.Zxid).String() {
			v.errorf("Keeper's writes", "%+v at %v left %v, want %v (%v)", k.writes, h.Zxid, hist.model(h.Zxid), want, code)
		}
		for _, op := range k.writes {
			v.c.w.stats.add(op.Op.String() + " checked")
		}
	case messages.ErrNoNode, messages.ErrNodeExists, messages.ErrNotEmpty, messages.ErrBadVersion, messages.ErrNoChildrenForEphemerals:
		for z := h.Zxid; hist.model(z).run(k.writes, v.c.session) != code; z = hist.before(z) {
			if z <= k.since {
				v.errorf("Keeper's writes", "%+v failed with %v, which no state from %v to %v explains", k.writes, code, k.since, h.Zxid)
				return
			}
		}
		v.c.w.stats.add("failure of Keeper's writes checked")
	}
}

// keeperModel holds the properties of each node that Keeper's writes depend on, by path.
type keeperModel map[string]modelNode

type modelNode struct {
	version int32
	owner   messages.SessionID
}

func (h *history) model(z messages.Zxid) keeperModel {
	m := keeperModel{messages.RootPath: {}}
	for _, path := range h.descendants(messages.RootPath, z) {
		s := h.at(path, z)
		m[path] = modelNode{s.version, s.owner}
	}
	return m
}

func (m keeperModel) String() string { return fmt.Sprint(map[string]modelNode(m)) }

// subtree returns the paths of a node and its descendants, in no order.
func (m keeperModel) subtree(root string) (paths []string) {
	for path := range m {
		if messages.HasPathPrefix(path, root) {
			paths = append(paths, path)
		}
	}
	return paths
}

// run applies the operations up to the first that fails, and returns its error code.
func (m keeperModel) run(ops []jute.MultiOp, session messages.SessionID) (code messages.ErrCode) {
	for i := 0; i < len(ops) && code == messages.ErrOK; i++ {
		code = m.apply(ops[i], session)
	}
	return code
}

func (m keeperModel) apply(op jute.MultiOp, session messages.SessionID) messages.ErrCode {
	matches := func(path string, version int32) bool {
		n, exists := m[path]
		return exists && (version == -1 || version == n.version)
	}
	switch q := op.Record.(type) {
	case jute.CreateRequest:
		parent, hasParent := m[messages.ParentPath(q.Path)]
		switch {
		case matches(q.Path, -1):
		case !hasParent:
			return messages.ErrNoNode
		case parent.owner != 0:
			return messages.ErrNoChildrenForEphemerals
		case q.Flags == 0:
			m[q.Path] = modelNode{}
		default:
			m[q.Path] = modelNode{owner: session}
		}
	case jute.RemoveRecursiveRequest:
		paths := m.subtree(q.Path)
		if len(paths) > int(q.Limit) {
			return messages.ErrNotEmpty
		}
		for _, path := range paths {
			delete(m, path)
		}
	case jute.CheckStatRequest:
		if !matches(q.Path, -1) {
			return messages.ErrNoNode
		} else if !matches(q.Path, q.Stat.Version) {
			return messages.ErrBadVersion
		}
	case jute.PathVersion:
		if matches(q.Path, q.Version) && op.Op == messages.OpCheckNotExists {
			return messages.ErrNodeExists
		} else if matches(q.Path, q.Version) && len(m.subtree(q.Path)) == 1 {
			delete(m, q.Path)
		}
	}
	return messages.ErrOK
}

package custom

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A multiRead, a setWatches and a recursive read concern more nodes than Item.Path shows. A stage at BeforeRequest that does not declare
// Spec.Subtrees therefore receives a plain read for each of them, called a part, and then the request itself. The parts are never executed.

// parts connects a request with its parts. The stage's copies of the items point to it too, but never read it.
type parts struct {
	rejected *Item           // the first part that the stage has rejected
	dropped  map[Access]bool // the watches that are not restored
}

// Part reports whether the item is a read that a larger request includes, such as one operation of a multiRead. The stage also receives
// that request, so a stage that counts or logs requests should skip parts. Rejecting a part rejects the request, except that a restored
// watch is dropped by itself. See Spec.Subtrees.
//
// A stage with Spec.Subtrees receives no parts. If it rejects setWatches, the client loses all its watches without noticing.
func (i *Item) Part() bool { return i.part != nil }

// hasParts reports whether a request that guardSubtrees has let pass may include reads that Item.Op and Item.Path do not show.
func hasParts(op messages.OpCode) bool {
	switch op {
	case messages.OpMultiRead, messages.OpSetWatches, messages.OpSetWatches2, messages.OpAddWatch, messages.OpGetAllChildrenNumber,
		messages.OpWalk:
		return true
	}
	return false
}

// namesSeveral reports whether a request is a read with a list of paths.
func namesSeveral(op messages.OpCode) bool {
	return op == messages.OpMultiRead || op.Base() == messages.OpSetWatches
}

// selectedAccesses returns the accesses of a read that the filter selects, either by their own operation or by the request's.
func (m *matcher) selectedAccesses(r *messages.Request) []Access {
	list, _ := requestAccesses(r)
	all := m.ops&bit(r.Op) != 0
	return slices.DeleteFunc(list, func(a Access) bool { return !m.selects(a) && !(all && m.touches(a)) })
}

// split returns the parts of an item for one of its accesses. An access that extends to descendants is repeated at the filter's roots
// below its path.
func (m *matcher) split(whole *Item, a Access) (list []Item) {
	r := whole.sent()
	add := func(path string) {
		if whole.parts == nil {
			whole.parts = &parts{}
		}
		read := *r
		read.Op, read.Body = plainRead(r.Op, a, path)
		list = append(list, Item{request: &read, conns: whole.conns, parts: whole.parts, part: &a})
	}
	if namesSeveral(r.Op) || r.Op == messages.OpWalk && a.Scope == ScopeNode {
		add(a.Path)
	}
	for _, root := range m.roots {
		if a.Scope == ScopeSubtree && r.Op != messages.OpWalk && root != a.Path && messages.HasPathPrefix(root, a.Path) {
			add(root)
		}
	}
	return list
}

// plainRead returns the request that performs an access of the operation op at the given path.
func plainRead(op messages.OpCode, a Access, path string) (messages.OpCode, []byte) {
	switch {
	case op == messages.OpGetAllChildrenNumber:
		return op, jute.Path(path).Append(nil)
	case a.Op != messages.OpAddWatch:
		return a.Op, (&jute.PathWatch{Path: []byte(path), Watch: a.Watch}).Append(nil)
	case a.Scope == ScopeSubtree:
		return a.Op, (&jute.PathMode{Path: path, Mode: int32(messages.WatchPersistentRecursive)}).Append(nil)
	}
	return a.Op, (&jute.PathMode{Path: path, Mode: int32(messages.WatchPersistent)}).Append(nil)
}

// mergeParts removes the parts from the entries that a stage has released, and applies their results to their requests.
func mergeParts(out []entry) []entry {
	n := 0
	for i := range out {
		e := &out[i]
		switch p := e.item.parts; {
		case p == nil:
		case e.item.Part():
			p.note(&e.item)
			continue
		case p.rejected != nil:
			p.apply(e)
		}
		if n != i {
			out[n] = *e
		}
		n++
	}
	return out[:n]
}

// note records the result of a part.
func (p *parts) note(part *Item) {
	if part.verdict == messages.ErrOK {
		return
	}
	if p.rejected == nil {
		p.rejected, p.dropped = new(*part), map[Access]bool{}
	}
	switch part.verdict {
	case messages.ErrThrottledOp, messages.ErrQuotaExceeded, messages.ErrSystemError:
		// Clients do not notice a lost watch and never retry it, so an overloaded or failed stage must not drop one.
	default:
		p.dropped[*part.part] = true
	}
}

// apply gives a request the result of its rejected parts.
func (p *parts) apply(e *entry) {
	r := *e.item.sent()
	if r.Op.Base() != messages.OpSetWatches {
		if e.item.verdict == messages.ErrOK {
			e.item.Reject(p.rejected.verdict, p.rejected.reason)
		}
		return
	}
	d := jute.NewDecoder(r.Body)
	q := jute.DecodeSetWatches(&d, r.Op)
	if d.Err() != nil || len(p.dropped) == 0 {
		return
	}
	kept := func(paths []string, op messages.OpCode, scope Scope) []string {
		return slices.DeleteFunc(paths, func(at string) bool { return p.dropped[Access{Op: op, Path: nodePath(at), Scope: scope, Watch: true}] })
	}
	q.Data = kept(q.Data, messages.OpGetData, ScopeNode)
	q.Exist = kept(q.Exist, messages.OpExists, ScopeNode)
	q.Child = kept(q.Child, messages.OpGetChildren, ScopeNode)
	q.Persistent = kept(q.Persistent, messages.OpAddWatch, ScopeNode)
	q.PersistentRecursive = kept(q.PersistentRecursive, messages.OpAddWatch, ScopeSubtree)
	r.Body = q.Append(nil, r.Op)
	e.from, e.index = &messages.Requests{Items: []messages.Request{r}}, 0
	e.item.Reject(messages.ErrOK, "") // a rule that checks Accesses has also rejected the request, because of the dropped watches
}

// impliesReads reports whether the reply to an operation can contain the results of several plain reads.
func impliesReads(op messages.OpCode) bool {
	return op.IsKeeper() || op == messages.OpMultiRead || op == messages.OpWalk || op == messages.OpChildrenPage
}

// impliedReads calls read for each plain read whose result a reply contains, although Item.Op and Item.Path do not show that read. It
// returns false if the reply is malformed.
func impliedReads(r *messages.Request, reply []byte, read func(op messages.OpCode, path string)) bool {
	request, d := jute.NewDecoder(r.Body), jute.NewDecoder(reply)
	switch r.Op {
	case messages.OpMultiRead:
		for t := range jute.Targets(&request, r.Op) {
			read(t.Op.Equivalent().Base(), strings.Clone(t.Node()))
		}
	case messages.OpChildrenPage:
		path := nodePath(jute.DecodeChildrenPageRequest(&request).Path)
		read(messages.OpGetChildren, path)
		for _, child := range jute.DecodeChildrenPageReply(&d).Children {
			if !child.Denied {
				read(messages.OpExists, messages.JoinPath(path, child.Name))
			}
		}
	case messages.OpWalk:
		accesses := walkAccesses(jute.DecodeWalkRequest(&request))
		step := jute.DecodeWalkReply(&d)
		for i := range step.Nodes {
			for _, a := range accesses {
				if !step.Nodes[i].Denied {
					read(a.Op, step.Nodes[i].Path)
				}
			}
		}
	}
	return d.Err() == nil && listedReads(r, reply, read)
}

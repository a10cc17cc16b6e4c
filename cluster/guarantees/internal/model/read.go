package model

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// Read returns the result of a request that is not a write, and updates the watches of its connection. The last result is false if the
// model does not know the operation.
func (t *Tree) Read(c Client, watches *Watches, op messages.OpCode, body []byte) (result Result, ok bool) {
	d := jute.NewDecoder(body)
	switch op {
	case messages.OpExists, messages.OpGetData, messages.OpGetChildren, messages.OpGetChildren2:
		result = t.readNode(c, watches, jute.MultiOp{Op: op, Record: jute.DecodePathWatch(&d)})
	case messages.OpFilteredList, messages.OpFilteredListWithStats, messages.OpListRecursive, messages.OpListWithOptions:
		result = t.readNode(c, watches, jute.MultiOp{Op: op, Record: jute.DecodeListRequest(&d, op)})
	case messages.OpMultiRead:
		result = t.multiRead(c, watches, &d)
	case messages.OpGetACL:
		result = t.getACL(c, d.String())
	case messages.OpGetAllChildrenNumber:
		var n *node
		n, result.Code = t.lookUp(c, d.String(), messages.PermRead)
		if n != nil {
			result.Count = int32(len(n.subtree()) - 1)
		}
	case messages.OpGetEphemerals:
		prefix := strings.TrimSpace(string(jute.DecodePrefix(&d)))
		result.Children = named(slices.DeleteFunc(t.Ephemerals(c.Session), func(path string) bool { return !strings.HasPrefix(path, prefix) }))
	case messages.OpWhoAmI:
		for _, id := range c.Identities {
			result.addIdentity(id.Scheme, userOf(id))
		}
	case messages.OpSync:
		result.Path = d.String()
	case messages.OpAddWatch:
		result.Code = watches.add(jute.DecodePathMode(&d))
	case messages.OpCheckWatches, messages.OpRemoveWatches:
		result.Code = watches.find(jute.DecodePathMode(&d), op == messages.OpRemoveWatches)
	case messages.OpSetWatches, messages.OpSetWatches2:
		result.Missed = watches.restore(t, jute.DecodeSetWatches(&d, op))
	default:
		return Result{}, false
	}
	if d.Err() != nil {
		result = Result{Code: messages.ErrMarshalling}
	}
	result.Op = op
	return result, true
}

// lookUp returns a node on which the client has one of the permissions, or nil and an error code.
func (t *Tree) lookUp(c Client, path string, perms messages.Perm) (*node, messages.ErrCode) {
	switch n := t.nodes[path]; {
	case n == nil:
		return nil, messages.ErrNoNode
	case !t.Allows(c, n.ACL, perms):
		return nil, messages.ErrNoAuth
	default:
		return n, messages.ErrOK
	}
}

// readNode executes an operation that can set a watch, or be part of a multiRead. The watches are nil if it must not set one.
func (t *Tree) readNode(c Client, watches *Watches, op jute.MultiOp) (result Result) {
	r, plain := op.Record.(jute.PathWatch)
	if plain {
		result = t.get(c, op.Op, string(r.Path))
	} else {
		list := op.Record.(jute.ListRequest)
		result, r = t.list(c, op.Op, list), jute.PathWatch{Path: list.Path, Watch: list.Watch}
	}
	kind := childWatch
	if op.Op == messages.OpExists || op.Op == messages.OpGetData {
		kind = dataWatch
	}
	arms := result.Code == messages.ErrOK || (op.Op == messages.OpExists && result.Code == messages.ErrNoNode)
	if arms && r.Watch && watches != nil {
		watches.set(string(r.Path), kind)
	}
	result.Op, result.opaque = op.Op, string(r.Path) == messages.ConfigPath
	return result
}

func (t *Tree) get(c Client, op messages.OpCode, path string) (result Result) {
	n, code := t.lookUp(c, path, messages.PermRead)
	switch {
	case op == messages.OpExists && strings.Contains(path, "\x00"):
		return Result{Code: messages.ErrBadArguments}
	case op == messages.OpExists && code == messages.ErrNoAuth && t.settings.ZooKeeper:
		n = t.nodes[path]
	case code != messages.ErrOK:
		return Result{Code: code}
	}
	if op != messages.OpGetChildren {
		result.Stat = t.stat(n)
	}
	if op == messages.OpGetData {
		result.Data = t.value(n, &result.Stat)
	}
	if op.Base() == messages.OpGetChildren {
		for name := range n.children {
			result.Children = append(result.Children, Child{Name: name})
		}
	}
	if path == "/" && c.Keeper && n.children["keeper"] == nil { // only ClickHouse sees that node
		if op.Base() == messages.OpGetChildren {
			result.Children = append(result.Children, Child{Name: "keeper"})
		}
		if op != messages.OpGetChildren {
			result.Stat.NumChildren++
		}
	}
	return result
}

func (t *Tree) getACL(c Client, path string) Result {
	n, code := t.lookUp(c, path, messages.PermRead|messages.PermAdmin)
	if code != messages.ErrOK {
		return Result{Code: code}
	}
	return Result{ACL: t.visibleACL(c, n), Stat: t.stat(n), opaque: path == messages.ConfigPath}
}

func (t *Tree) multiRead(c Client, watches *Watches, d *jute.Decoder) (result Result) {
	var ops []jute.MultiOp
	if c.Keeper {
		ops = jute.DecodeKeeperMultiRead(d)
	} else {
		ops, watches = jute.DecodeMulti(d, true), nil
	}
	if d.Err() != nil {
		return Result{}
	}
	for _, op := range ops {
		part := t.readNode(c, watches, op)
		switch {
		case part.Code != messages.ErrOK && !c.Keeper:
			part.Op = messages.OpError
		case part.Op == messages.OpFilteredList:
			part.Op = messages.OpGetChildren2
		}
		result.Parts = append(result.Parts, part)
	}
	return result
}

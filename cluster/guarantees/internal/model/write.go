package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The flags of a create.
const (
	Persistent int32 = iota
	Ephemeral
	Sequential
	EphemeralSequential
	Container
	WithTTL
	SequentialWithTTL
)

// write is the execution of one write request.
type write struct {
	*Tree
	client  Client
	header  messages.TxnHeader
	changes []messages.TxnBody
	freed   []freed
}

// Write returns the result of a write, and its changes if it succeeds. The header supplies the zxid and the time of the transaction. The
// last result is false if the model does not know the operation.
func (t *Tree) Write(c Client, op messages.OpCode, body []byte, h messages.TxnHeader) (Result, []messages.TxnBody, bool) {
	d := jute.NewDecoder(body)
	ops := decodeWrite(op, &d)
	switch {
	case d.Err() != nil:
		return Result{Op: op, Code: messages.ErrMarshalling}, nil, true
	case ops == nil && op != messages.OpMulti:
		return Result{}, nil, false
	}
	h.Session, t.undo = c.Session, t.undo[:0]
	w := write{Tree: t, client: c, header: h}
	parts, failed := w.executeAll(ops)
	for _, undo := range slices.Backward(t.undo) {
		undo()
	}
	if failed {
		w.changes = nil
	}
	if op == messages.OpMulti {
		return Result{Op: op, Parts: parts}, w.changes, true
	}
	parts[0].Op = op
	return parts[0], w.changes, true
}

func decodeWrite(op messages.OpCode, d *jute.Decoder) []jute.MultiOp {
	var record any
	switch {
	case op == messages.OpMulti:
		return jute.DecodeMulti(d, false)
	case op.Base() == messages.OpCreate:
		record = jute.DecodeCreateRequest(d, op)
	case op == messages.OpDelete:
		record = jute.DecodePathVersion(d)
	case op == messages.OpSetData:
		record = jute.DecodeSetDataRequest(d)
	case op == messages.OpSetACL:
		record = jute.DecodeSetACLRequest(d)
	case op.IsKeeper():
		record = jute.DecodeKeeperWrite(d, op)
	default:
		return nil
	}
	return []jute.MultiOp{{Op: op, Record: record}}
}

// executeAll executes operations until one fails, and returns the results as a multi reports them.
func (w *write) executeAll(ops []jute.MultiOp) (parts []Result, failed bool) {
	for i, op := range ops {
		part := Result{Op: op.Op}
		if op.Op.Base() == messages.OpCreate && op.Op != messages.OpCreate {
			part.Op = messages.OpCreate2
		}
		code := w.execute(op, &part)
		if code == messages.ErrOK {
			parts = append(parts, part)
			continue
		}
		parts = slices.Repeat([]Result{{Op: messages.OpError}}, len(ops))
		parts[i].Code = code
		for j := i + 1; j < len(ops); j++ {
			parts[j].Code = messages.ErrRuntimeInconsistency
		}
		return parts, true
	}
	return parts, false
}

// execute executes one operation. If several errors apply, the order of the checks decides, and it is part of the protocol.
func (w *write) execute(op jute.MultiOp, result *Result) messages.ErrCode {
	switch r := op.Record.(type) {
	case jute.CreateRequest:
		return w.create(op.Op, r, result)
	case jute.SetDataRequest:
		return w.setData(r, result)
	case jute.SetACLRequest:
		return w.setACL(r, result)
	case jute.RemoveRecursiveRequest:
		return w.removeRecursive(r)
	case jute.CheckStatRequest:
		return w.checkStat(r)
	}
	r := op.Record.(jute.PathVersion)
	switch op.Op {
	case messages.OpDelete:
		return w.delete(r)
	case messages.OpTryRemove:
		return w.tryRemove(r)
	case messages.OpCheckNotExists:
		return w.checkNotExists(r)
	}
	return w.check(r)
}

// record executes a change that has passed its checks.
func (w *write) record(change messages.TxnBody) {
	switch c := change.(type) {
	case *messages.DeleteTxn:
		w.freed = append(w.freed, freed{c.Path, 1, len(w.nodes[c.Path].Data)})
	case *messages.SetDataTxn:
		w.freed = append(w.freed, freed{c.Path, 0, max(0, len(w.nodes[c.Path].Data)-len(c.Data))})
	}
	if err := w.change(w.header, change); err != nil {
		panic(fmt.Sprintf("the model accepted an invalid change: %v", err))
	}
	w.changes = append(w.changes, change)
}

func (w *write) create(op messages.OpCode, r jute.CreateRequest, result *Result) messages.ErrCode {
	if op == messages.OpCreateIfNotExists && len(r.ACL) == 0 {
		r.ACL = messages.WorldACL(messages.PermAll)
	}
	r.Data = w.settings.Encode.apply(r.Path, r.Data)
	owner, code := w.ownerOf(op, r)
	acl, validACL := w.client.storedACL(r.ACL)
	parent := w.parent(r.Path)
	switch {
	case code != messages.ErrOK:
		return code
	case !hasParentPath(r.Path):
		return messages.ErrBadArguments
	case !validACL:
		return messages.ErrInvalidACL
	case parent == nil:
		return messages.ErrNoNode
	case !w.Allows(w.client, parent.ACL, messages.PermCreate):
		return messages.ErrNoAuth
	}
	if isSequential(r.Flags) {
		r.Path += fmt.Sprintf("%010d", parent.Creates)
	}
	result.Path = r.Path
	switch {
	case !validPath(r.Path):
		return messages.ErrBadArguments
	case !w.mayLimit(r.Path):
		return messages.ErrNoAuth
	case w.nodes[r.Path] != nil && op == messages.OpCreateIfNotExists:
		return messages.ErrOK
	case w.nodes[r.Path] != nil:
		return messages.ErrNodeExists
	case parent.Owner.IsEphemeral():
		return messages.ErrNoChildrenForEphemerals
	case w.exceedsQuota(r.Path, 1, len(r.Data)):
		return messages.ErrQuotaExceeded
	}
	w.record(&messages.CreateTxn{Path: r.Path, Data: r.Data, ACL: acl, Owner: owner, ParentCreates: parent.Creates + 1})
	if result.Op == messages.OpCreate2 {
		result.Stat = w.stat(w.nodes[r.Path])
	}
	return messages.ErrOK
}

func isSequential(flags int32) bool {
	return flags == Sequential || flags == EphemeralSequential || flags == SequentialWithTTL
}

// ownerOf validates the mode of a create, and returns the stored owner of the node. The operation decides the kind of node.
func (w *write) ownerOf(op messages.OpCode, r jute.CreateRequest) (messages.Owner, messages.ErrCode) {
	hasTTL, keeper := r.Flags == WithTTL || r.Flags == SequentialWithTTL, op == messages.OpCreateIfNotExists
	ephemeral := r.Flags == Ephemeral || r.Flags == EphemeralSequential
	switch {
	case r.Flags < Persistent || r.Flags > SequentialWithTTL, keeper && (hasTTL || isSequential(r.Flags)):
		return 0, messages.ErrBadArguments
	case hasTTL && w.settings.NoTTL:
		return 0, messages.ErrUnimplemented
	case hasTTL != (op == messages.OpCreateTTL), hasTTL && (r.TTL < 1 || r.TTL > messages.MaxTTL):
		return 0, messages.ErrBadArguments
	case hasTTL:
		return messages.TTLOwner(r.TTL), messages.ErrOK
	case op == messages.OpCreateContainer, keeper && r.Flags == Container:
		return messages.ContainerOwner, messages.ErrOK
	case ephemeral && w.client.NoEphemerals:
		return 0, messages.ErrEphemeralOnLocalSession
	case ephemeral:
		return messages.SessionOwner(w.client.Session), messages.ErrOK
	}
	return 0, messages.ErrOK
}

func (w *write) delete(r jute.PathVersion) messages.ErrCode {
	n, parent := w.nodes[r.Path], w.parent(r.Path)
	switch {
	case !hasParentPath(r.Path) || isBuiltIn(r.Path):
		return messages.ErrBadArguments
	case parent == nil:
		return messages.ErrNoNode
	case !w.Allows(w.client, parent.ACL, messages.PermDelete):
		return messages.ErrNoAuth
	case n == nil:
		return messages.ErrNoNode
	case !versionMatches(r.Version, n.Stat.Version):
		return messages.ErrBadVersion
	case len(n.children) > 0:
		return messages.ErrNotEmpty
	}
	w.record(&messages.DeleteTxn{Path: r.Path})
	return messages.ErrOK
}

func (w *write) setData(r jute.SetDataRequest, result *Result) messages.ErrCode {
	r.Data = w.settings.Encode.apply(r.Path, r.Data)
	n, code := w.lookUpValid(r.Path, messages.PermWrite)
	switch {
	case code != messages.ErrOK:
		return code
	case !w.mayLimit(r.Path):
		return messages.ErrNoAuth
	case w.exceedsQuota(r.Path, 0, len(r.Data)-len(n.Data)):
		return messages.ErrQuotaExceeded
	case !versionMatches(r.Version, n.Stat.Version):
		return messages.ErrBadVersion
	}
	w.record(&messages.SetDataTxn{Path: r.Path, Data: r.Data, Version: n.Stat.Version + 1})
	result.Stat = w.stat(n)
	return messages.ErrOK
}

func (w *write) setACL(r jute.SetACLRequest, result *Result) messages.ErrCode {
	acl, validACL := w.client.storedACL(r.ACL)
	n, code := w.lookUpValid(r.Path, messages.PermAdmin)
	switch {
	case code != messages.ErrBadArguments && !validACL:
		return messages.ErrInvalidACL
	case code != messages.ErrOK:
		return code
	case !versionMatches(r.Version, n.Stat.Aversion):
		return messages.ErrBadVersion
	}
	w.record(&messages.SetACLTxn{Path: r.Path, ACL: acl, Version: n.Stat.Aversion + 1})
	result.Stat = w.stat(n)
	return messages.ErrOK
}

func (w *write) check(r jute.PathVersion) messages.ErrCode {
	n, code := w.lookUpValid(r.Path, messages.PermRead)
	if code == messages.ErrOK && !versionMatches(r.Version, n.Stat.Version) {
		return messages.ErrBadVersion
	}
	return code
}

// lookUpValid is lookUp for the operations that validate their path.
func (w *write) lookUpValid(path string, perms messages.Perm) (*node, messages.ErrCode) {
	if !validPath(path) {
		return nil, messages.ErrBadArguments
	}
	return w.lookUp(w.client, path, perms)
}

func versionMatches[T int32 | int64](requested, actual T) bool {
	return requested == -1 || requested == actual
}

func hasParentPath(path string) bool {
	return strings.Contains(path, "/") && !strings.Contains(path, "\x00")
}

func isBuiltIn(path string) bool {
	return slices.Contains([]string{"/", messages.SystemPath, messages.QuotaPath, messages.ConfigPath}, path)
}

func validPath(path string) bool {
	forbidden := func(r rune) bool {
		return r < 0x20 || (r >= 0x7f && r <= 0x9f) || (r >= 0xd800 && r <= 0xf8ff) || r >= 0xfff0
	}
	invalidName := func(name string) bool { return name == "" || name == "." || name == ".." }
	rest, absolute := strings.CutPrefix(path, "/")
	return path == "/" || (absolute && !strings.ContainsFunc(path, forbidden) && !slices.ContainsFunc(strings.Split(rest, "/"), invalidName))
}

package actors_test

import (
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// writeModel is a naive implementation of the writes, including Keeper's, that applies each operation immediately.
type writeModel struct {
	nodes   map[string]modelNode
	zxid    messages.Zxid // of the request that is being applied
	now     int64
	session messages.SessionID
}

type modelNode struct {
	stat  messages.Stat
	perms messages.Perm
}

// request applies all operations or none, and returns their results as for a multi.
func (m *writeModel) request(ops []jute.MultiOp) (results []jute.MultiResult, code messages.ErrCode) {
	before := maps.Clone(m.nodes)
	m.zxid++
	for i, op := range ops {
		res := jute.MultiResult{Op: op.Op}
		if code = m.apply(op, &res); code == messages.ErrOK {
			results = append(results, res)
			continue
		}
		m.nodes, m.zxid = before, m.zxid-1
		results = slices.Repeat([]jute.MultiResult{{Op: messages.OpError}}, len(ops))
		for j := i; j < len(ops); j++ {
			results[j].Err = messages.ErrRuntimeInconsistency
		}
		results[i].Err = code
		break
	}
	return results, code
}

func (m *writeModel) apply(op jute.MultiOp, res *jute.MultiResult) messages.ErrCode {
	switch q := op.Record.(type) {
	case jute.CreateRequest:
		res.Path = q.Path
		return m.create(op.Op, &q)
	case jute.SetDataRequest:
		n, ok := m.nodes[q.Path]
		if !ok {
			return messages.ErrNoNode
		}
		n.stat.Version++
		n.stat.Mzxid, n.stat.Mtime, n.stat.DataLength = m.zxid, m.now, int32(len(q.Data))
		m.nodes[q.Path], res.Stat = n, n.stat
	case jute.RemoveRecursiveRequest:
		return m.removeRecursive(&q)
	case jute.CheckStatRequest:
		return m.checkStat(&q)
	case jute.PathVersion:
		if op.Op == messages.OpCheckNotExists {
			return m.checkNotExists(&q)
		}
		if code := m.delete(&q); op.Op == messages.OpDelete || code == messages.ErrNoAuth {
			return code
		}
	}
	return messages.ErrOK
}

func (m *writeModel) denies(path string, perm messages.Perm) bool {
	n, ok := m.nodes[path]
	return ok && n.perms&perm == 0
}

func (m *writeModel) create(op messages.OpCode, q *jute.CreateRequest) messages.ErrCode {
	parent, hasParent := m.nodes[messages.ParentPath(q.Path)]
	_, exists := m.nodes[q.Path]
	switch {
	case !hasParent:
		return messages.ErrNoNode
	case exists && op == messages.OpCreateIfNotExists:
		return messages.ErrOK
	case exists:
		return messages.ErrNodeExists
	case parent.stat.EphemeralOwner != 0:
		return messages.ErrNoChildrenForEphemerals
	}
	stat := messages.Stat{Czxid: m.zxid, Mzxid: m.zxid, Pzxid: m.zxid, Ctime: m.now, Mtime: m.now, DataLength: int32(len(q.Data))}
	if q.Flags == stage.FlagEphemeral {
		stat.EphemeralOwner = int64(m.session)
	}
	m.nodes[q.Path] = modelNode{stat, q.ACL[0].Perms}
	m.touchParent(q.Path, 1)
	return messages.ErrOK
}

func (m *writeModel) touchParent(path string, children int32) {
	parent := m.nodes[messages.ParentPath(path)]
	parent.stat.Cversion++
	parent.stat.NumChildren += children
	parent.stat.Pzxid = m.zxid
	m.nodes[messages.ParentPath(path)] = parent
}

func (m *writeModel) delete(q *jute.PathVersion) messages.ErrCode {
	n, exists := m.nodes[q.Path]
	switch {
	case m.denies(messages.ParentPath(q.Path), messages.PermDelete):
		return messages.ErrNoAuth
	case !exists:
		return messages.ErrNoNode
	case q.Version != -1 && q.Version != n.stat.Version:
		return messages.ErrBadVersion
	case n.stat.NumChildren > 0:
		return messages.ErrNotEmpty
	}
	delete(m.nodes, q.Path)
	m.touchParent(q.Path, -1)
	return messages.ErrOK
}

// subtree returns the paths at and below root, and whether any of these nodes denies deletes.
func (m *writeModel) subtree(root string) (paths []string, protected bool) {
	for path := range m.nodes {
		if messages.HasPathPrefix(path, root) {
			paths, protected = append(paths, path), protected || m.denies(path, messages.PermDelete)
		}
	}
	return paths, protected
}

func (m *writeModel) removeRecursive(q *jute.RemoveRecursiveRequest) messages.ErrCode {
	paths, protected := m.subtree(q.Path)
	switch {
	case protected || m.denies(messages.ParentPath(q.Path), messages.PermDelete):
		return messages.ErrNoAuth
	case int64(len(paths)) > int64(q.Limit):
		return messages.ErrNotEmpty
	case len(paths) > 0:
		m.touchParent(q.Path, -1)
	}
	for _, path := range paths {
		delete(m.nodes, path)
	}
	return messages.ErrOK
}

func (m *writeModel) checkNotExists(q *jute.PathVersion) messages.ErrCode {
	switch n, exists := m.nodes[q.Path]; {
	case m.denies(q.Path, messages.PermRead):
		return messages.ErrNoAuth
	case exists && (q.Version == -1 || q.Version == n.stat.Version):
		return messages.ErrNodeExists
	}
	return messages.ErrOK
}

// anyStat matches every node in a checkStat.
var anyStat = messages.Stat{
	Czxid: ^messages.Zxid(0), Mzxid: ^messages.Zxid(0), Pzxid: ^messages.Zxid(0), Ctime: -1, Mtime: -1, Version: -1, Cversion: -1,
	Aversion: -1, EphemeralOwner: -1, DataLength: -1, NumChildren: -1,
}

func (m *writeModel) checkStat(q *jute.CheckStatRequest) messages.ErrCode {
	switch n, exists := m.nodes[q.Path]; {
	case !exists:
		return messages.ErrNoNode
	case m.denies(q.Path, messages.PermRead):
		return messages.ErrNoAuth
	case q.Version != -1 && q.Version != n.stat.Version, q.Stat != anyStat && q.Stat != n.stat:
		return messages.ErrBadVersion
	}
	return messages.ErrOK
}

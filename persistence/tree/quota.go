package tree

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// A client limits the subtree of /a/b by creating /zookeeper/quota/a/b/zookeeper_limits, which registers the path, and
// zookeeper_stats beside it, whose data the tree keeps up to date: how many nodes and bytes the subtree has.

// Quota is a limit that holds for a path, and what is used of it. A limit of -1 (any negative one) is none. Count and
// Bytes only cause a warning, CountHard and BytesHard are enforced unless enforceQuota is false.
type Quota struct {
	Root                 string // the path that has the limit
	Count, Bytes         int64
	CountHard, BytesHard int64
	UsedCount, UsedBytes int64
	NameBytes            int64 // of the whole subtree; neither stored nor part of the digest
}

// quotaTable holds the paths that have a limits node.
type quotaTable struct {
	roots   map[string]*quotaState
	longest int // no root is longer
}

// quotaState is the decoded content of a quota's two nodes, so that a write neither looks them up nor parses them.
type quotaState struct {
	Quota
	stats  uint32 // slot of the statistics node, or none
	hash   uint64 // of that node's path
	suffix []byte // the encoded fields that a client has stored there besides count and bytes
}

// matter tells cheaply whether a write to path can concern quotas.
func (q *quotaTable) matter(path string) bool {
	return len(q.roots) > 0 || isUnder(path, messages.QuotaPath)
}

// deepest finds the longest registered path that is path or an ancestor of it. A limit on the root is never found:
// ZooKeeper keeps no quota for the whole tree. The result is nil if there is no such path.
func (q *quotaTable) deepest(path string) *quotaState {
	if len(q.roots) == 0 {
		return nil
	}
	if most := q.longest + 1; len(path) > most { // a path of thousands of components isn't looked up for each of them
		path = messages.ParentPath(path[:most])
	}
	for ; len(path) > 1; path = messages.ParentPath(path) {
		if state := q.roots[path]; state != nil {
			return state
		}
	}
	return nil
}

// Quota finds the limits that hold for path: those of the deepest ancestor, or of path itself, that has some. There are
// none either if the limits node has no statistics node beside it to compare with.
func (t *Tree) Quota(path string) (Quota, bool) {
	if q := t.quotas.deepest(path); q != nil && q.stats != none {
		return q.Quota, true
	}
	return Quota{}, false
}

// Quotas returns all quotas, sorted by their paths.
func (t *Tree) Quotas() (all []Quota) {
	for _, root := range slices.Sorted(maps.Keys(t.quotas.roots)) {
		if q, ok := t.Quota(root); ok && q.Root == root {
			all = append(all, q)
		}
	}
	return all
}

// StrayQuotaNode returns a node that would defeat a quota on path, or "" if there is none: deeper limits without statistics, which exempt
// their subtree, or one of the quota's own nodes that can expire.
func (t *Tree) StrayQuotaNode(path string) string {
	for _, root := range slices.Sorted(maps.Keys(t.quotas.roots)) {
		if root != path && messages.HasPathPrefix(root, path) && t.quotas.roots[root].stats == none {
			return messages.JoinPath(messages.QuotaPath+root, messages.QuotaLimitNode)
		}
	}
	for _, name := range []string{messages.QuotaLimitNode, messages.QuotaStatNode} {
		node := messages.JoinPath(messages.QuotaPath+path, name)
		if n, ok := t.LookupString(node); ok && n.Owner() != 0 {
			return node
		}
	}
	return ""
}

// ExceededQuotas returns the quotas whose subtrees are above a hard limit, sorted by their paths. No quota applies in /zookeeper.
func (t *Tree) ExceededQuotas() []Quota {
	return slices.DeleteFunc(t.Quotas(), func(q Quota) bool { return q.Excess() == "" || messages.HasPathPrefix(q.Root, messages.SystemPath) })
}

// Excess describes the usage that is above a hard limit. It returns "" if there is none.
func (q Quota) Excess() string {
	switch {
	case q.CountHard >= 0 && q.UsedCount > q.CountHard:
		return fmt.Sprintf("%s and a limit of %d", text.Plural(q.UsedCount, "node"), q.CountHard)
	case q.BytesHard >= 0 && q.UsedBytes > q.BytesHard:
		return fmt.Sprintf("%s and a limit of %d", text.Plural(q.UsedBytes, "byte"), q.BytesHard)
	}
	return ""
}

func (t *Tree) quotaCreated(path, parentPath, name string, bytes int64) {
	if name == messages.QuotaStatNode && messages.HasPathPrefix(parentPath, messages.QuotaPath) {
		count, sum, _ := t.subtree(parentPath[len(messages.QuotaPath):])
		t.setQuietly(path, appendUsage(nil, count, sum))
	}
	t.quotaAdjust(path, bytes, 1)
}

// loadQuota updates the table from the nodes of a quota, if path names one of them. The path must be at or below /zookeeper/quota.
func (t *Tree) loadQuota(path string) {
	if name := messages.BaseName(path); name != messages.QuotaLimitNode && name != messages.QuotaStatNode {
		return
	}
	parent := messages.ParentPath(path)
	root, statPath := strings.Clone(parent[len(messages.QuotaPath):]), parent+"/"+messages.QuotaStatNode
	limits, ok := t.LookupString(parent + "/" + messages.QuotaLimitNode)
	if !ok {
		delete(t.quotas.roots, root)
		return
	}
	q := &quotaState{Quota: Quota{Root: root}, stats: t.find(statPath), hash: hashPath(statPath)}
	if q.stats != none {
		limit, used := parseQuota(limits.Data()), parseQuota(Node{t, q.stats}.Data())
		q.suffix = used.appendOthers(nil)
		q.Count, q.Bytes = limit.get(quotaCount), limit.get(quotaBytes)
		q.CountHard, q.BytesHard = limit.get(quotaCountHard), limit.get(quotaBytesHard)
		q.UsedCount, q.UsedBytes = used.get(quotaCount), used.get(quotaBytes)
	}
	if old := t.quotas.roots[root]; old != nil {
		q.NameBytes = old.NameBytes
	} else {
		_, _, q.NameBytes = t.subtree(root)
	}
	if t.quotas.roots == nil {
		t.quotas.roots = map[string]*quotaState{}
	}
	t.quotas.roots[root] = q
	t.quotas.longest = max(t.quotas.longest, len(root))
}

// subtree counts the nodes at and below path, and the bytes of their values and names. A missing path has none.
func (t *Tree) subtree(path string) (count, bytes, names int64) {
	if slot := t.find(path); slot != none {
		t.walk(slot, func(s uint32) {
			count++
			bytes += int64(Node{t, s}.DataLength())
			names += int64(Node{t, s}.NameLength())
		})
	}
	return count, bytes, names
}

// quotaAdjust follows each create, delete and set. It adds to the statistics of the deepest quota that path is under.
func (t *Tree) quotaAdjust(path string, bytes, count int64) {
	if strings.HasPrefix(path, messages.QuotaPath+"/") {
		t.loadQuota(path)
	}
	if bytes == 0 && count == 0 {
		return
	}
	q := t.quotas.deepest(path)
	for outer := q; outer != nil && count != 0; outer = t.quotas.deepest(messages.ParentPath(outer.Root)) {
		outer.NameBytes += count * int64(len(messages.BaseName(path)))
	}
	if q != nil && q.stats != none {
		q.UsedCount += count
		q.UsedBytes += bytes
		data := appendUsage(make([]byte, 0, 64), q.UsedCount, q.UsedBytes)
		t.setSlotQuietly(q.stats, q.hash, append(data, q.suffix...))
	}
}

// setQuietly replaces a node's data and nothing else: no zxid, time, version or watch tells of it.
func (t *Tree) setQuietly(path string, data []byte) {
	t.setSlotQuietly(t.find(path), hashPath(path), data)
}

func (t *Tree) setSlotQuietly(slot uint32, hash uint64, data []byte) {
	t.beforeChange(slot)
	old := t.arena.data(t.nodes.at(slot).ref)
	t.digest += dataDigest(hash, data) - dataDigest(hash, old)
	t.size += int64(len(data) - len(old))
	t.setEntry(slot, data)
}

// reloadQuotas finds the limits nodes of a tree that was loaded.
func (t *Tree) reloadQuotas() {
	top := t.find(messages.QuotaPath)
	if top == none {
		return
	}
	t.walk(top, func(s uint32) {
		if s != top && string(t.arena.name(t.nodes.at(s).ref)) == messages.QuotaLimitNode {
			t.loadQuota(t.path(s))
		}
	})
}

// The keys of limits and statistics.
const (
	quotaCount     = "count"
	quotaBytes     = "bytes"
	quotaCountHard = "countHardLimit"
	quotaBytesHard = "byteHardLimit"
)

// quotaFields is the decoded data of a limits or statistics node.
type quotaFields map[string]int64

func (f quotaFields) get(key string) int64 {
	if value, ok := f[key]; ok {
		return value
	}
	return -1
}

// parseQuota reads key=value pairs that commas or semicolons separate. A value that is missing or no number is -1; what
// is no pair is passed over.
func parseQuota(data []byte) quotaFields {
	f := quotaFields{}
	for pair := range strings.FieldsFuncSeq(string(data), func(r rune) bool { return r == ',' || r == ';' }) {
		key, rest, ok := strings.Cut(pair, "=")
		value, _, _ := strings.Cut(rest, "=") // the hard limits are set apart by "=;"
		v, err := strconv.ParseInt(value, 10, 64)
		if err != nil {
			v = -1
		}
		if ok && key != "" {
			f[key] = v
		}
	}
	return f
}

// appendUsage appends the statistics in the form that ZooKeeper's tools read.
func appendUsage(b []byte, count, bytes int64) []byte {
	b = strconv.AppendInt(append(b, quotaCount+"="...), count, 10)
	return strconv.AppendInt(append(b, ","+quotaBytes+"="...), bytes, 10)
}

// appendOthers appends the fields that follow count and bytes, sorted by key.
func (f quotaFields) appendOthers(b []byte) []byte {
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(key string) bool { return key == quotaCount || key == quotaBytes })
	for i, key := range others {
		if i == 0 {
			b = append(b, '=')
		}
		b = append(append(b, ';'), key...)
		b = strconv.AppendInt(append(b, '='), f[key], 10)
	}
	return b
}

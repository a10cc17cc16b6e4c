package model

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
)

// A server maintains the node zookeeper_stats incrementally, and the model counts the subtree instead. Both agree if a quota's two nodes
// are created and deleted together, and quotas are not nested.

// data returns the stored value of a node.
func (t *Tree) data(n *node) []byte {
	path, ok := strings.CutSuffix(n.Path, "/"+messages.QuotaStatNode)
	if path, inside := strings.CutPrefix(path, messages.QuotaPath); ok && inside {
		count, bytes := t.usage(path)
		return fmt.Appendf(nil, "count=%d,bytes=%d", count, bytes)
	}
	return n.Data
}

func (t *Tree) usage(path string) (count, bytes int) {
	if t.nodes[path] == nil {
		return 0, 0
	}
	for _, n := range t.nodes[path].subtree() {
		count++
		bytes += len(n.Data)
	}
	return count, bytes
}

// freed is usage that an operation has removed. It makes no room for the other operations of its multi.
type freed struct {
	path         string
	nodes, bytes int
}

// mayLimit reports whether the client may create or set a node: a quota's limits require a right to change the limited node.
func (w *write) mayLimit(path string) bool {
	path, isLimit := strings.CutSuffix(path, "/"+messages.QuotaLimitNode)
	path, inside := strings.CutPrefix(path, messages.QuotaPath)
	if !isLimit || !inside || !w.settings.EnforceQuota || w.settings.ZooKeeper || w.nodes[path] == nil {
		return true
	}
	return w.Allows(w.client, w.nodes[path].ACL, messages.PermAll&^messages.PermRead)
}

// exceedsQuota reports whether a hard quota refuses a write that adds nodes and bytes at a path.
func (w *write) exceedsQuota(path string, nodes, bytes int) bool {
	for ; w.settings.EnforceQuota && len(path) > 1; path, _ = split(path) {
		limits := w.nodes[messages.QuotaPath+path+"/"+messages.QuotaLimitNode]
		if limits == nil {
			continue
		}
		exceeds := func(key string, used, added int) bool {
			limit := quotaLimit(string(limits.Data), key)
			limited := added > 0 || (added < 0 && w.settings.ZooKeeper) // ZooKeeper also refuses a value that shrinks too little
			return limited && limit >= 0 && used+added > limit
		}
		usedNodes, usedBytes := w.usage(path)
		for _, f := range w.freed {
			if strings.HasPrefix(f.path+"/", path+"/") {
				usedNodes, usedBytes = usedNodes+f.nodes, usedBytes+f.bytes
			}
		}
		return exceeds("countHardLimit", usedNodes, nodes) || exceeds("byteHardLimit", usedBytes, bytes)
	}
	return false
}

// quotaLimit returns a limit from the value of zookeeper_limits, or -1 if it is not set.
func quotaLimit(text, key string) int {
	for _, field := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ';' }) {
		value, ok := strings.CutPrefix(field, key+"=")
		if limit, err := strconv.Atoi(value); ok && err == nil {
			return limit
		}
	}
	return -1
}

package limits

import (
	"cmp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// pathIndex holds the rules that have the same user and address, as their positions in ruleIndex.rules.
type pathIndex struct {
	byPath  map[string][]int // includes the root, and "" for the rules without a path
	paths   []string         // the other keys of byPath, sorted
	longest int              // the length of the longest path
}

func (p *pathIndex) add(path string, position int) {
	if p.byPath == nil {
		p.byPath = map[string][]int{}
	}
	p.byPath[path] = append(p.byPath[path], position)
	if i, found := slices.BinarySearch(p.paths, path); !found && path != "" && path != messages.RootPath {
		p.paths = slices.Insert(p.paths, i, path)
		p.longest = max(p.longest, len(path))
	}
}

// cost is the number of a request's operations that the rule at a position selects.
type cost struct{ position, operations int }

// costs is sorted by position.
type costs []cost

func (list *costs) add(positions []int, operations int) {
	for _, position := range positions {
		i, found := slices.BinarySearchFunc(*list, position, func(c cost, position int) int { return cmp.Compare(c.position, position) })
		if !found {
			*list = slices.Insert(*list, i, cost{position: position})
		}
		(*list)[i].operations += operations
	}
}

// costsOf returns the costs of a request for the rules in the indexes. It decodes the request at most once. A malformed request counts as
// far as it can be decoded.
func costsOf(indexes []*pathIndex, op messages.OpCode, body []byte) (list costs) {
	multi := op == messages.OpMulti || op == messages.OpMultiRead
	targets := 0
	if slices.ContainsFunc(indexes, func(p *pathIndex) bool { return multi || len(p.paths) > 0 }) {
		d := jute.NewDecoder(body)
		for t := range jute.Targets(&d, op) {
			targets++
			adjustReach(&t)
			for _, p := range indexes {
				p.count(&t, &list)
			}
		}
	}
	for _, p := range indexes {
		list.add(p.byPath[""], max(targets, 1))
		if op != messages.OpCreateSession && op != messages.OpAuth {
			list.add(p.byPath[messages.RootPath], max(targets, 1))
		}
	}
	if !multi { // restoring watches is one operation, whatever their number
		for i := range list {
			list[i].operations = 1
		}
	}
	return list
}

// adjustReach makes a target cover the subtrees for which its operation counts.
func adjustReach(t *jute.Target) {
	switch {
	case t.Op == messages.OpRemoveRecursive: // regardless of its limit on the number of nodes
		t.Reach = jute.ReachSubtree
	case t.Reach == jute.ReachSequential, t.Op == messages.OpChildrenPage: // a limit must not delay siblings, or the console at the parent
		t.Reach = jute.ReachNode
	case t.Reach == jute.ReachPrefix:
		t.Path = strings.TrimSpace(t.Path)
	}
}

// count adds one operation for each rule in p.paths whose subtree a target touches. The subtree either contains the target's node, or has a
// path that starts with the node's.
func (p *pathIndex) count(t *jute.Target, list *costs) {
	node := t.Node()
	for end := len(messages.RootPath) + 1; end <= min(len(node), p.longest); end++ {
		if end == len(node) || node[end] == '/' {
			list.add(p.byPath[node[:end]], 1)
		}
	}
	if t.Reach == jute.ReachNode {
		return
	}
	i, found := slices.BinarySearch(p.paths, node)
	if found {
		i++
	}
	for ; i < len(p.paths) && strings.HasPrefix(p.paths[i], node); i++ {
		if t.Touches(p.paths[i]) {
			list.add(p.byPath[p.paths[i]], 1)
		}
	}
}

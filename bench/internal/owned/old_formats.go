package owned

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Earlier releases created directories without data. Such a directory counts as a benchmark's if it contains a load's values. For that
// to hold, a run that puts the first values into an existing directory first creates a sibling with borrowedSuffix, which protects it.
const borrowedSuffix = ".not-created-by-troupe-bench"

var keyspaceDir = regexp.MustCompile(`/(\d{4}|numbered)$`)

// blank reports whether the node has never had data.
func (n *node) blank() bool {
	return !n.ours() && !n.gone && !n.hidden && n.size == 0 && n.version == 0
}

// borrow prepares the use of a blank directory.
func (c *Conn) borrow(ctx context.Context, dir node) error {
	paths, err := c.children(ctx, &dir)
	if err != nil {
		return err
	}
	first, err := c.inspect(ctx, paths[:min(1, len(paths))]...)
	if err == nil && !holdsValues(first) {
		_, err = c.mkdir(ctx, dir.path+borrowedSuffix)
	}
	return err
}

func holdsValues(children []node) bool {
	return slices.ContainsFunc(children, func(n node) bool {
		return n.proof == byValue || n.proof == byTag && isKey(n.path) // a key that was resized
	})
}

// borrowed reports whether dir is protected by one of its siblings, which are sorted.
func borrowed(dir *node, siblings []node) bool {
	_, found := slices.BinarySearchFunc(siblings, dir.path+borrowedSuffix, func(n node, p string) int { return strings.Compare(n.path, p) })
	return found
}

// proveByOrder extends the proof of a keyspace's unmarked directories to its empty ones and to its root. Earlier releases created the
// root, "numbered" and the key directories in that order, in a new session. Opening a session takes a zxid, so a node that existed before
// does not have an adjacent one.
func proveByOrder(root *node, children []node) {
	blank := map[uint64]*node{}
	var proven []*node
	for i := range children {
		switch n := &children[i]; {
		case n.proof == byContents && keyspaceDir.MatchString(n.path):
			proven = append(proven, n)
		case n.blank() && keyspaceDir.MatchString(n.path):
			blank[n.czxid] = n
		}
	}
	for ; len(proven) > 0; proven = proven[1:] {
		n := proven[0]
		if path.Base(n.path) == "numbered" && root.blank() && root.czxid+1 == n.czxid {
			root.proof = byContents
		}
		for _, adjacent := range []*node{blank[n.czxid-1], blank[n.czxid+1]} {
			if adjacent != nil && !adjacent.ours() {
				adjacent.proof, proven = byContents, append(proven, adjacent)
			}
		}
	}
}

// proveShortKeys accepts untagged keys whose short values match, if an earlier release has created their keyspace (see proveByOrder).
func (c *Conn) proveShortKeys(ctx context.Context, keys []*node) error {
	released := map[string]bool{}
	for _, n := range slices.DeleteFunc(keys, (*node).ours) {
		root := path.Dir(path.Dir(n.path))
		if _, known := released[root]; !known {
			dirs, err := c.inspect(ctx, path.Join(root, "numbered"), path.Join(root, "0000"))
			if err != nil {
				return err
			}
			released[root] = dirs[0].blank() && dirs[1].blank() && dirs[0].czxid+1 == dirs[1].czxid
		}
		if released[root] {
			n.proof = byValue
		}
	}
	return nil
}

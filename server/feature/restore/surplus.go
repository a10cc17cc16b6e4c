package restore

import (
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// VisitsPerLock is the number of nodes to visit per read lock on the live tree. Writes wait while the lock is held.
const VisitsPerLock = 256

// Extra is a live node that is ephemeral, or is not a persistent node of the backup.
type Extra struct {
	Path string
	// InUse reports that a session needs the node: it is ephemeral, or has an ephemeral descendant.
	InUse bool
}

// Surplus passes the extra nodes below top to visit in batches, children before their parents. read provides the live tree, which may
// change between two calls. visit is called without the lock, so it may change the tree, and must not keep the slice.
func Surplus(read func(func(*tree.Tree)) error, backup *tree.Tree, top string, visit func([]Extra) error) error {
	w := surplusWalk{backup: backup, levels: []level{{Extra: Extra{Path: top}}}}
	for len(w.levels) > 0 {
		w.found = w.found[:0]
		err := read(func(live *tree.Tree) {
			for n := 0; n < VisitsPerLock && len(w.levels) > 0; n++ {
				w.step(live)
			}
		})
		if err == nil {
			err = visit(w.found)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// surplusWalk is the position of Surplus in the live tree.
type surplusWalk struct {
	backup *tree.Tree
	levels []level // the current node is last, after its ancestors
	found  []Extra
}

// level is a node whose children are being visited.
type level struct {
	Extra
	isExtra  bool
	children tree.ChildQueue
}

// step descends to the next child of the current node, or else returns to its parent.
func (w *surplusWalk) step(live *tree.Tree) {
	current := &w.levels[len(w.levels)-1]
	n, exists := live.LookupString(current.Path)
	if exists && n.NumChildren() > 0 {
		if child, ok := current.children.Next(n); ok {
			path := messages.JoinPath(current.Path, string(child.Name()))
			_, stored := Persistent(w.backup, path)
			ephemeral := child.Owner().IsEphemeral()
			w.levels = append(w.levels, level{Extra: Extra{path, ephemeral}, isExtra: ephemeral || !stored})
			return
		}
	}
	if exists && current.isExtra {
		w.found = append(w.found, current.Extra)
	}
	w.levels = w.levels[:len(w.levels)-1]
	if current.InUse && len(w.levels) > 0 {
		w.levels[len(w.levels)-1].InUse = true
	}
}

// Persistent looks up a node that is not ephemeral.
func Persistent(t *tree.Tree, path string) (tree.Node, bool) {
	n, ok := t.LookupString(path)
	return n, ok && !n.Owner().IsEphemeral()
}

package stages

import (
	"fmt"
	"path"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// admissionWrite is one operation that the admission server must allow.
type admissionWrite struct {
	custom.Change
	index  int  // in Item.Changes
	stored bool // the value comes from a backup or from the history, and cannot be replaced
}

// admissionWrites returns the item's writes in the subtree at root. It omits the deletions that the server makes when a session ends or a
// container or TTL node expires: a lock must be released even while the admission server is down.
func admissionWrites(item *custom.Item, root string) (writes []admissionWrite) {
	if item.Own() && item.Op() == messages.OpDeleteContainer {
		return nil
	}
	for i, c := range item.Changes() {
		if c.Op != messages.OpCheck && needsAdmission(&c, root) {
			writes = append(writes, admissionWrite{Change: c, index: i})
		}
	}
	if item.Op() != messages.OpPut || len(writes) == 0 {
		return writes
	}
	// A put, which import and restore use, is posted as the plain writes with the same effect.
	d := jute.NewDecoder(item.Request().Body)
	put, w := jute.DecodePutRequest(&d), &writes[0]
	w.stored = put.Stored
	switch put.Mode {
	case jute.PutCreates: // it raises the next sequence number, and changes neither the value nor the ACL
		return nil
	case jute.PutReplace:
		return []admissionWrite{{Change: custom.Change{Op: messages.OpDelete, Path: w.Path, Version: -1}}, *w}
	case jute.PutChange:
		return append(writes, admissionWrite{Change: custom.Change{Op: messages.OpSetACL, Path: w.Path, ACL: put.ACL, Version: -1}})
	}
	return writes
}

// needsAdmission reports whether a change may write a node in the subtree at root, other than the server's own nodes.
func needsAdmission(c *custom.Change, root string) bool {
	name := c.Path
	if c.Sequential {
		name += "0"
		if !messages.HasPathPrefix(c.Path, root) { // the sequence number may complete the name of the root
			return custom.Access{Path: c.Path, Scope: custom.ScopeSequential}.Touches(root)
		}
	}
	return messages.HasPathPrefix(name, root) && !messages.HasPathPrefix(name, messages.SystemPath)
}

// isMisleading reports whether a write has an invalid path that the admission server could take for another one, such as /config/../x.
func isMisleading(w admissionWrite) bool {
	name := w.Path
	if w.Sequential {
		name += "0"
	}
	return name != path.Clean(name) || strings.ContainsRune(name, 0)
}

// oldNode is the state of a node before a write.
type oldNode struct {
	data    []byte
	version int32
}

// oldNodes reads the committed tree, with the earlier operations of one multi applied.
type oldNodes struct {
	env     *custom.Env
	catchUp func() bool         // waits for the writes that followers may have answered, and reports whether the tree has them
	written map[string]*oldNode // nil for a deleted node
	last    *oldNode            // the result of the last call to get
}

// get returns the node that a write changes, or nil if it does not exist.
func (o *oldNodes) get(w *admissionWrite) (_ *oldNode, err error) {
	node, ok := o.written[w.Path]
	if w.Sequential {
		node = nil
	} else if !ok {
		node = o.read(w.Path)
		if w.contradicts(node) && o.catchUp() { // the client may know of a write that only a follower has committed
			node = o.read(w.Path)
		}
		if node != nil {
			node.data, err = o.plain(w.Path, node.data)
		}
	}
	o.last = node
	return node, err
}

func (o *oldNodes) read(path string) (node *oldNode) {
	o.env.Read(func(t *tree.Tree) {
		if n, ok := t.LookupString(path); ok {
			node = &oldNode{n.Data(), n.Version()}
		}
	})
	return node
}

// contradicts reports whether the write expects another state of its node. The version of a setACL is that of the ACL.
func (w *admissionWrite) contradicts(node *oldNode) bool {
	if w.Op == messages.OpCreate {
		return node != nil
	}
	return node == nil || (w.Op != messages.OpSetACL && w.Version != -1 && w.Version != node.version)
}

// plain returns a stored value in the form that the admission server receives.
func (o *oldNodes) plain(path string, stored []byte) ([]byte, error) {
	if !o.env.Settings.Bool("plainValues") {
		return stored, nil
	}
	data, err := o.env.Plain(path, stored)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUndecodable, err)
	}
	return data, nil
}

// apply records the effect of the write that was last passed to get.
func (o *oldNodes) apply(w *admissionWrite) {
	if o.written == nil {
		o.written = map[string]*oldNode{}
	}
	switch {
	case w.Op == messages.OpCreate && !w.Sequential && o.last == nil: // Keeper's createIfNotExists leaves an existing node as it is
		o.written[w.Path] = &oldNode{data: w.Data}
	case w.Op == messages.OpSetData && o.last != nil:
		o.written[w.Path] = &oldNode{w.Data, o.last.version + 1}
	case w.Op == messages.OpDelete:
		o.written[w.Path] = nil
	}
}

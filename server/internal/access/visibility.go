package access

import (
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// NamespaceMetric is part of the name of every metric that is reported for each child of the root.
const NamespaceMetric = "_per_namespace"

// Filter holds the decisions for one response. It caches them, so it does not notice later ACL changes. It is not safe for concurrent use.
type Filter struct {
	view     *actors.View
	auth     *auth.Registry
	caller   Caller
	nodes    map[string]state
	asClient *policy.Client // nil until Client is called
}

// state describes whether the caller may list a node's children.
type state uint8

const (
	listable state = iota
	closed
	absent
)

// NewFilter returns the filter for a caller. An admin sees everything. If view is nil, the ACLs are unknown, and other callers see no
// names. A nil registry means that the server has no access control.
func NewFilter(view *actors.View, registry *auth.Registry, caller Caller) *Filter {
	return &Filter{view: view, auth: registry, caller: caller, nodes: map[string]state{}}
}

// All reports whether the caller sees everything regardless of ACLs.
func (f *Filter) All() bool { return f.caller.Role == Admin || f.auth == nil }

// Client returns the caller as the access policy sees it, regardless of its role. It must not be called while the tree is locked.
func (f *Filter) Client() *policy.Client {
	if f.asClient == nil {
		f.asClient = &policy.Client{IDs: f.caller.IDs, Auth: f.auth}
		if f.view != nil {
			f.view.Tree.ReadSystem(func(t *tree.Tree) { f.asClient.Subtrees = new(policy.Cache).Subtrees(t) })
		}
	}
	return f.asClient
}

// Namespace reports whether the caller may see the metrics of one child of the root.
func (f *Filter) Namespace(name string) bool {
	return f.TopLevel() || f.Client().Home(messages.RootPath+name) != ""
}

// TopLevel reports whether the caller may see the names of the root's children, which metrics use as namespaces.
func (f *Filter) TopLevel() bool { return f.All() || f.stateOf(messages.RootPath) == listable }

// Path reports whether the caller may list the children of every existing ancestor of path. In a subtree that the caller owns or
// shares, the nodes above the subtree are irrelevant.
func (f *Filter) Path(path string) bool { return f.Below(messages.RootPath, path) }

// Below is like Path for a caller that has named the ancestor root, which makes the nodes above root irrelevant.
func (f *Filter) Below(root, path string) bool { return f.ancestors(root, path) != closed }

// PastPath is like Path for a path that was recorded earlier. It also hides the path if an ancestor has been deleted, because the ACL of
// that ancestor is no longer known.
func (f *Filter) PastPath(path string) bool { return f.ancestors(messages.RootPath, path) == listable }

// Value reports whether the caller may see a value that a client tried to store at path earlier. The path must be visible, and both the
// node's ACL and the ACL that the client requested must allow reading. The value is hidden if there is neither, as after a deletion.
func (f *Filter) Value(path string, requested []messages.ACL) bool {
	switch {
	case f.All():
		return true
	case !f.PastPath(path) || f.stateOf(path) == closed:
		return false
	case len(requested) > 0:
		return f.Client().May(messages.PermRead, path, requested)
	}
	return f.stateOf(path) == listable
}

// Paths removes the hidden paths from list, in place, and returns how many it removed.
func (f *Filter) Paths(list []string) (visible []string, hidden int) {
	visible = slices.DeleteFunc(list, func(path string) bool { return !f.Path(path) })
	return visible, len(list) - len(visible)
}

// Line truncates a line of free text at the first hidden path, and reports whether it did. The rest of the line is removed because a
// name may contain any delimiter.
func (f *Filter) Line(line string) (visible string, truncated bool) {
	for at := range len(line) {
		if line[at] == '/' && (at == 0 || strings.IndexByte(delimiters, line[at-1]) >= 0) && !f.Path(line[at:]) {
			return line[:at] + "[hidden by an ACL]", true
		}
	}
	return line, false
}

// delimiters are the characters that can precede a path in a message.
const delimiters = " \t\n\"'`=:,;([{<"

// ancestors returns the state of the first ancestor of path, from root downward, that is not listable.
func (f *Filter) ancestors(root, path string) state {
	if f.All() {
		return listable
	}
	if home := f.Client().Home(path); len(home) > len(root) {
		root = home
	}
	if len(path) <= len(root) {
		return listable
	}
	for end := len(root); ; {
		if s := f.stateOf(path[:end]); s != listable {
			return s
		}
		next := strings.IndexByte(path[end+1:], '/')
		if next < 0 {
			return listable
		}
		end += 1 + next
	}
}

// stateOf locks the tree for a single lookup, so that a long list does not delay writes.
func (f *Filter) stateOf(path string) state {
	if f.view == nil {
		return closed
	}
	s, known := f.nodes[path]
	if known {
		return s
	}
	client := f.Client()
	f.view.Tree.Read(func(t *tree.Tree) {
		switch node, ok := t.LookupString(path); {
		case !ok:
			s = absent
		case !client.May(messages.PermRead, path, node.ACL()):
			s = closed
		}
	})
	f.nodes[path] = s
	return s
}

package users

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Subtrees maps the root of each owned subtree to its record. The subtrees do not overlap. Its JSON is stored at messages.SubtreesPath.
type Subtrees map[string]Subtree

// Subtree records that a user owns a node and its descendants. Like an ACL, it refers to the user by name and outlives it, so the subtree
// stays private while its user is removed and added again. A share ends with its user.
type Subtree struct {
	User       string `json:"user"`
	Quota      bool   `json:"quota,omitempty"`      // a quota was set together with the record, and is removed with it
	Unfinished bool   `json:"unfinished,omitempty"` // nodes that predate the record may still be open
	Previous   string `json:"previous,omitempty"`   // while Unfinished, the last owner, or the user who alone had access to the root

	Sealed bool `json:"sealed,omitempty"` // only an admin can give other users access
	// Shares has the permissions for which other users act as the owner. It may be nil, and is a pointer so that Subtree is comparable.
	Shares *map[string]messages.Perm `json:"shares,omitempty"`
}

// Perms returns the permissions for which a user acts as the owner.
func (s Subtree) Perms(user string) messages.Perm {
	switch {
	case user == s.User && user != "":
		return messages.PermAll
	case s.Shares == nil:
		return 0
	}
	return (*s.Shares)[user]
}

// ParseSubtrees decodes the stored subtrees. An empty text has none.
func ParseSubtrees(text []byte) (Subtrees, error) {
	all := Subtrees{}
	if len(text) == 0 {
		return all, nil
	}
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("invalid list of subtrees in %s: %w", messages.SubtreesPath, err)
	}
	return all, nil
}

// maxSubtreePath is the maximum length of a subtree's root in bytes. It bounds the work of Find.
const maxSubtreePath = 255

// Find returns the root and the owner of the subtree that contains path. Both are empty if there is none.
func (s Subtrees) Find(path string) (root, user string) {
	if len(s) == 0 {
		return "", ""
	}
	for end := 1; end <= min(len(path), maxSubtreePath); end++ {
		if end < len(path) && path[end] != '/' {
			continue
		}
		if subtree, ok := s[path[:end]]; ok {
			return path[:end], subtree.User
		}
	}
	return "", ""
}

// At returns the subtree that contains path, or the zero value.
func (s Subtrees) At(path string) Subtree {
	root, _ := s.Find(path)
	return s[root]
}

// isDefault reports whether an entry is the default of a client library, and not a decision to share.
func (s Subtree) isDefault(entry messages.ACL) bool {
	return entry.ID.Scheme == messages.SchemeWorld && (s.Sealed || entry.Perms&^messages.PermRead != 0)
}

// Opens reports whether acl lets every client change a node or, if the subtree is sealed, read it.
func (s Subtree) Opens(acl []messages.ACL) bool {
	return len(acl) == 0 || slices.ContainsFunc(acl, s.isDefault)
}

// Overrules reports whether a restore must not give a node in this subtree the ACL that it has in a backup: the ACL opens the node, or it
// predates the subtree's owner or seal. past is the backup's record for the node's path. A restore keeps the node's current ACL instead.
func (s Subtree) Overrules(past Subtree, acl []messages.ACL) bool {
	predates := past.User != s.User || past.Unfinished || (s.Sealed && !past.Sealed)
	return s.User != "" && (predates || s.Opens(acl))
}

// NodeACL returns the ACL of a new node at path. In a subtree, the permissions that requested opens to every client go to the owner, and to
// the identities that have them in the parent's ACL. A node thus inherits its parent's sharing, but not its restrictions.
func (s Subtrees) NodeACL(path string, requested, parent []messages.ACL) []messages.ACL {
	root, owner := s.Find(path)
	switch {
	case root == "" || !s[root].Opens(requested):
		return requested
	case root == path:
		parent = nil
	case messages.IsOpenACL(parent):
		return requested
	}
	if len(requested) == 0 {
		requested = messages.WorldACL(messages.PermAll)
	}
	acl, seen := []messages.ACL{{ID: messages.Identity{Scheme: "sasl", ID: owner}}}, map[messages.ACL]bool{}
	for _, entry := range requested {
		if s[root].isDefault(entry) {
			acl[0].Perms |= entry.Perms
		} else {
			acl = append(acl, entry)
			seen[entry] = true
		}
	}
	for _, entry := range parent {
		entry.Perms &= acl[0].Perms
		if entry.ID != acl[0].ID && entry.Perms != 0 && !seen[entry] {
			acl = append(acl, entry)
		}
	}
	return slices.Compact(acl)
}

// SubtreeChange is a request to give subtrees to a user, who is added if necessary, or to release them.
type SubtreeChange struct {
	Change             // its action is add or remove
	Paths     []string `json:"paths"`
	MaxNodes  int64    `json:"max_nodes,omitempty"`  // the hard quota of each subtree; 0 leaves it unchanged
	MaxBytes  int64    `json:"max_bytes,omitempty"`  // like MaxNodes
	Adopt     bool     `json:"adopt,omitempty"`      // the paths may exist already, and the user gets the rights of its digests
	Sealed    *bool    `json:"sealed,omitempty"`     // nil leaves it unchanged
	Share     []string `json:"share,omitempty"`      // subtrees of other users that the user may read and change
	ShareRead []string `json:"share_read,omitempty"` // like Share, but only for reading
}

// Check returns an error if the request is invalid regardless of the ensemble's state.
func (c *SubtreeChange) Check() error {
	paths := slices.Concat(c.Paths, c.Share, c.ShareRead)
	for i, path := range paths {
		switch {
		case !messages.ValidPath(path) || len(path) > maxSubtreePath:
			return fmt.Errorf("invalid subtree %q: use an absolute path of at most %d bytes, such as /app", path, maxSubtreePath)
		case path == messages.RootPath, messages.HasPathPrefix(path, messages.SystemPath), messages.HasPathPrefix(path, messages.KeeperPath):
			return fmt.Errorf("a user cannot own %s, because the server needs it: use a path such as /app", path)
		}
		for _, other := range paths[:i] {
			if messages.HasPathPrefix(path, other) || messages.HasPathPrefix(other, path) {
				return fmt.Errorf("the subtrees %s and %s overlap: name only one of them", other, path)
			}
		}
	}
	return CheckName(c.Name)
}

// SubtreeProgress is one line of the response to a SubtreeChange. The last line has Report or Error.
type SubtreeProgress struct {
	NewUser  bool     `json:"new_user,omitempty"`
	Existing []string `json:"existing,omitempty"` // the paths that exist, and are open or do not belong to the user yet
	Checked  int      `json:"checked,omitempty"`  // number of nodes
	Closed   int      `json:"closed,omitempty"`   // number of nodes whose ACL was changed
	Report   *Report  `json:"report,omitempty"`
	Error    string   `json:"error,omitempty"`
}

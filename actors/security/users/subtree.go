package users

import (
	"encoding/json"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
)

// Subtrees maps the root of each owned subtree to its record. The subtrees do not overlap. Its JSON is stored at messages.SubtreesPath.
type Subtrees map[string]Subtree

// Subtree records that a user owns a node and its descendants. Like an ACL, it refers to the user by name and outlives it, so the subtree
// stays private while its user is removed and added again.
type Subtree struct {
	User       string `json:"user"`
	Quota      bool   `json:"quota,omitempty"`      // a quota was set together with the record, and is removed with it
	Unfinished bool   `json:"unfinished,omitempty"` // nodes that predate the record may still be open
	Previous   string `json:"previous,omitempty"`   // while Unfinished, the last owner, or the user who alone had access to the root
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

// SubtreeChange is a request to give subtrees to a user, who is added if necessary, or to release them.
type SubtreeChange struct {
	Change            // its action is add or remove
	Paths    []string `json:"paths"`
	MaxNodes int64    `json:"max_nodes,omitempty"` // the hard quota of each subtree; 0 leaves it unchanged
	MaxBytes int64    `json:"max_bytes,omitempty"` // like MaxNodes
	Adopt    bool     `json:"adopt,omitempty"`     // the paths may exist already
}

// Check returns an error if the request is invalid regardless of the ensemble's state.
func (c *SubtreeChange) Check() error {
	for i, path := range c.Paths {
		switch {
		case !messages.ValidPath(path) || len(path) > maxSubtreePath:
			return fmt.Errorf("invalid subtree %q: use an absolute path of at most %d bytes, such as /app", path, maxSubtreePath)
		case path == messages.RootPath, messages.HasPathPrefix(path, messages.SystemPath), messages.HasPathPrefix(path, messages.KeeperPath):
			return fmt.Errorf("a user cannot own %s, because the server needs it: use a path such as /app", path)
		}
		for _, other := range c.Paths[:i] {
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

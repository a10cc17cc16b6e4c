package custom

import (
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/stage"
)

// Protection selects the nodes that Key.Protect covers.
type Protection uint8

// The protections. The zero value protects nothing.
const (
	ProtectNode    Protection = iota + 1
	ProtectSubtree            // also its descendants, for which the node's ACL counts in addition to their own
)

// ProtectedNodes is low-level server plumbing. It returns the nodes that the keys of a server's stages protect.
func ProtectedNodes(env *stage.Env) (nodes []policy.StageNode) {
	for _, s := range activeStages(env) {
		for _, k := range s.Keys {
			if k.Protect != 0 && s.Settings.Text(k.Name) != "" {
				nodes = append(nodes, policy.StageNode{Path: s.Settings.Text(k.Name), Subtree: k.Protect == ProtectSubtree})
			}
		}
	}
	return nodes
}

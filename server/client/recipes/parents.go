package recipes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

// maxParentAttempts limits how often a parent is created again because it was deleted before its child could be created.
const maxParentAttempts = 32

// parentMode returns the mode of missing parent nodes. Curator creates containers, which the server deletes when they become empty.
// Kazoo creates a parent only once and fails if it disappears, so its parents are persistent.
func (s settings) parentMode() client.Mode {
	if s.kazoo {
		return client.Persistent
	}
	return client.Container
}

// withParents calls create, which creates the node at path. If a parent is missing, it creates that parent and tries again.
func withParents(ctx context.Context, s *client.Client, path string, set settings, create func() error) error {
	err := create()
	for i := 0; i < maxParentAttempts && errors.Is(err, client.ErrNoNode); i++ {
		if err := ensureParents(ctx, s, path, set); err != nil {
			return err
		}
		err = create()
	}
	return err
}

// ensureParents creates the missing ancestors of path. Only the recipe's own nodes get its ACL, because other programs share the rest.
func ensureParents(ctx context.Context, s *client.Client, path string, set settings) error {
	parent := messages.ParentPath(path)
	if slices.ContainsFunc(set.roots, func(root string) bool { return messages.HasPathPrefix(parent, root) }) {
		return ensureDirectory(ctx, s, parent, nil, set.parentMode(), set)
	}
	return s.CreateParents(ctx, path, client.CreateOptions{Mode: set.parentMode()})
}

// ensureDirectory is ensureNode for a node that will have children. It does not leave a node behind that no client could use.
func ensureDirectory(ctx context.Context, s *client.Client, path string, data []byte, mode client.Mode, set settings) error {
	if set.acl != nil && !slices.ContainsFunc(set.acl, func(a client.ACL) bool { return a.Perms&client.PermCreate != 0 }) {
		return fmt.Errorf("create %s: WithACL would allow no client to create its children; grant PermCreate, or create the node in advance: %w",
			path, client.ErrNoAuth)
	}
	return ensureNode(ctx, s, path, data, mode, set)
}

// ensureNode creates one of the recipe's own nodes and its parents, unless the node exists.
func ensureNode(ctx context.Context, s *client.Client, path string, data []byte, mode client.Mode, set settings) error {
	err := withParents(ctx, s, path, set, func() error {
		return s.Retry(ctx, func() error {
			_, err := s.CreateWith(ctx, path, data, client.CreateOptions{Mode: mode, ACL: set.acl})
			return err
		})
	})
	if errors.Is(err, client.ErrNodeExists) {
		return nil
	}
	return err
}

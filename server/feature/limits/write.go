package limits

import (
	"context"
	"errors"
	"fmt"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/client"
)

func nodesOf(path string) (limits, stats string) {
	parent := messages.QuotaPath + path
	return messages.JoinPath(parent, messages.QuotaLimitNode), messages.JoinPath(parent, messages.QuotaStatNode)
}

// CurrentQuota returns the quota of path, which has no limits if there is none. It returns an error if another quota is above or below
// path, because only the deepest one would count.
func CurrentQuota(t *tree.Tree, path string) (tree.Quota, error) {
	for _, q := range t.Quotas() {
		if q.Root != path && (messages.HasPathPrefix(q.Root, path) || messages.HasPathPrefix(path, q.Root)) {
			return q, fmt.Errorf("%s cannot have a quota while %s has one: remove that with troupe cli delquota, or omit the limits", path, q.Root)
		}
	}
	if q, ok := t.Quota(path); ok {
		return q, nil
	}
	return tree.Quota{Root: path, Count: -1, Bytes: -1, CountHard: -1, BytesHard: -1}, nil
}

// SetQuota creates or replaces the limits of q.Root. It can be repeated after a failure.
func SetQuota(ctx context.Context, c *client.Client, q tree.Quota) error {
	limits, stats := nodesOf(q.Root)
	if err := c.CreateParents(ctx, limits, client.CreateOptions{}); err != nil {
		return err
	}
	text := fmt.Appendf(nil, "count=%d,bytes=%d=;byteHardLimit=%d;countHardLimit=%d", q.Count, q.Bytes, q.BytesHard, q.CountHard)
	_, err := c.Create(ctx, limits, text, client.Persistent)
	if errors.Is(err, messages.ErrNodeExists) {
		_, err = c.Set(ctx, limits, text, -1)
	}
	if err != nil {
		return err
	}
	if _, err := c.Create(ctx, stats, []byte("count=0,bytes=0"), client.Persistent); !errors.Is(err, messages.ErrNodeExists) {
		return err
	}
	return nil
}

// RemoveQuota deletes the quota of path, if it has one.
func RemoveQuota(ctx context.Context, c *client.Client, path string) error {
	limits, stats := nodesOf(path)
	nodes := []string{limits, stats}
	for ; path != messages.RootPath; path = messages.ParentPath(path) {
		nodes = append(nodes, messages.QuotaPath+path)
	}
	for _, node := range nodes {
		if err := c.Delete(ctx, node, -1); err != nil && !errors.Is(err, messages.ErrNoNode) && !errors.Is(err, messages.ErrNotEmpty) {
			return err
		}
	}
	return nil
}

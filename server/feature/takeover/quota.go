package takeover

import (
	"context"
	"slices"
	"sync"

	"github.com/troupekeeper/troupe/actors"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

// addStoredQuotas completes a report if ZooKeeper has stopped without a takeover, because the members then stop serving their trees.
func (s *Service) addStoredQuotas(ctx context.Context, r *Report) {
	waits := func(m Member) bool { return m.State != nil && m.State.Following != nil }
	if _, ended := r.Ended(); ended || r.Followed() != nil || !slices.ContainsFunc(r.Members, waits) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, storedStateTimeout)
	defer cancel()
	for _, a := range members.AskAll[State](ctx, s.o.Members, callStoredState, nil) {
		for _, m := range r.Members {
			if a.Err == nil && waits(m) && m.State.ID == a.Value.ID {
				m.State.AboveQuota = a.Value.AboveQuota
			}
		}
	}
}

// quotaCheck finds data above a hard quota. It is safe for concurrent use.
type quotaCheck struct {
	env *feature.Env

	mu     sync.Mutex // held while the tree is loaded from disk, which takes as much memory as serving it
	zxid   messages.Zxid
	stored string // the result for the data on disk at zxid
}

// aboveQuota implements Options.AboveQuota.
func (c *quotaCheck) aboveQuota(stored messages.Zxid) string {
	if view := c.env.View(); view != nil {
		return c.describe(view)
	}
	if stored == 0 {
		return ""
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.zxid != stored {
		t, err := c.env.Store.ReadTree()
		if err != nil {
			c.env.Runtime.Log.Warn().Str("component", "takeover").Err(err).Msg("failed to read the data; its hard quotas are not checked")
			return ""
		}
		c.zxid = t.LastZxid()
		c.stored = c.describe(&actors.View{Tree: tree.NewShared(t)})
	}
	return c.stored
}

// describe names the subtree only if every client may see it, because viewers can read the report.
func (c *quotaCheck) describe(view *actors.View) string {
	var exceeded []tree.Quota
	view.Tree.Read(func(t *tree.Tree) { exceeded = t.ExceededQuotas() })
	if len(exceeded) == 0 {
		return ""
	}
	q := exceeded[0]
	if !access.NewFilter(view, c.env.Auth, access.Caller{}).Path(q.Root) {
		q.Root = "a protected subtree"
	}
	return q.Root + " has " + q.Excess()
}

package limits

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/troupekeeper/troupe/server/feature"
)

// rejectionShown is how long a rejected write makes the status degraded.
const rejectionShown = time.Minute

// rejections records when each quota last rejected a write on this server. It is safe for concurrent use.
type rejections struct {
	now func() time.Duration // monotonic

	mu     sync.Mutex
	last   map[string]time.Duration // by the path of the quota
	pruned time.Duration
}

func newRejections(now func() time.Duration) *rejections {
	return &rejections{now: now, last: map[string]time.Duration{}}
}

func (r *rejections) add(root string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.now()
	if now-r.pruned >= rejectionShown {
		r.pruned = now
		maps.DeleteFunc(r.last, func(_ string, at time.Duration) bool { return now-at >= rejectionShown })
	}
	r.last[root] = now
}

// blocksWrites reports whether a quota has recently rejected a write for lack of space. Large values never fill a quota completely, but a
// quota that is at most half full has since been raised or cleaned up, or has only met an oversized write.
func (r *rejections) blocksWrites(u QuotaUsage) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	at, ok := r.last[u.Path]
	return ok && r.now()-at < rejectionShown && (u.Used > u.Limit/2 || u.Limit == 0)
}

// findings reports full quotas. A former leader still reports the writes that it rejected. The note quota_near_limit names the path to the
// callers that may see it.
func (r *rejections) findings(limits []QuotaUsage, leads bool) []feature.Finding {
	switch {
	case slices.ContainsFunc(limits, r.blocksWrites):
		return []feature.Finding{{
			Code: "quota_full", Degraded: true,
			Text: "a subtree has reached its quota, which rejected a write within the last minute: delete data, or raise the quota",
		}}
	case leads && slices.ContainsFunc(limits, QuotaUsage.full):
		return []feature.Finding{{
			Code: "quota_full",
			Text: "a subtree has reached its quota, so its writes and locks can fail: delete data, or raise the quota",
		}}
	}
	return nil
}

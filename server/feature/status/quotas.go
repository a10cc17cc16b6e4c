package status

import (
	"fmt"

	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/feature/limits"
)

const (
	quotaNearLimit = "quota_near_limit"
	// nearQuota is the used share from which a hard quota is reported. The alert TroupeQuotaNearLimit has the same threshold.
	nearQuota = 0.8
)

// fullQuotas returns a note for each of the fullest subtrees that are near or at a hard quota.
func fullQuotas(t *tree.Tree) (found []Finding) {
	for i, u := range limits.FullestQuotas(t) {
		if u.Ratio() < nearQuota {
			break
		}
		f := Finding{Code: quotaNearLimit, Severity: Note, Next: feature.KindOf(quotaNearLimit).Next}
		if i == maxOutliers {
			f.Text = fmt.Sprintf("more subtrees are near a hard quota; only the %d fullest are listed", maxOutliers)
			return append(found, f)
		}
		f.Path = u.Path
		f.Text = fmt.Sprintf("the subtree of %s has %d %s, and its hard quota is %d: delete data, or raise the quota with troupe cli setquota",
			u.Path, u.Used, u.Unit, u.Limit)
		found = append(found, f)
	}
	return found
}

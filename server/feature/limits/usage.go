package limits

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/persistence/tree"
)

// QuotaUsage is the state of one hard limit.
type QuotaUsage struct {
	Path        string
	Unit        string // nodes or bytes
	Used, Limit int64
}

// Ratio returns the used share of the limit.
func (u QuotaUsage) Ratio() float64 { return float64(u.Used) / float64(max(u.Limit, 1)) }

// full reports whether the limit is reached. Values rarely add up to it exactly, so 99% of the bytes suffice.
func (u QuotaUsage) full() bool { return u.Ratio() >= 1 || (u.Unit == "bytes" && u.Ratio() >= 0.99) }

// FullestQuotas returns the hard limits of a tree, the fullest first.
func FullestQuotas(t *tree.Tree) (all []QuotaUsage) {
	for _, q := range t.Quotas() {
		if q.CountHard >= 0 {
			all = append(all, QuotaUsage{q.Root, "nodes", q.UsedCount, q.CountHard})
		}
		if q.BytesHard >= 0 {
			all = append(all, QuotaUsage{q.Root, "bytes", q.UsedBytes, q.BytesHard})
		}
	}
	slices.SortStableFunc(all, func(a, b QuotaUsage) int { return cmp.Compare(b.Ratio(), a.Ratio()) })
	return all
}

package putback

import "github.com/troupekeeper/troupe/persistence/tree"

// growth is the change of a quota's usage that a restore would cause.
type growth struct{ nodes, bytes int64 }

func (r *restorer) grow(path string, nodes int64, bytes int) {
	_ = r.Read(func(t *tree.Tree) { // the next read reports the error
		if q, ok := t.Quota(path); ok {
			g := r.growth[q.Root]
			r.growth[q.Root] = growth{g.nodes + nodes, g.bytes + int64(bytes)}
		}
	})
}

func (r *restorer) exceededQuotas(t *tree.Tree) (paths []string) {
	exceeds := func(used, more, limit int64) bool { return more != 0 && limit >= 0 && used+more > limit }
	for _, q := range t.Quotas() {
		if g := r.growth[q.Root]; exceeds(q.UsedCount, g.nodes, q.CountHard) || exceeds(q.UsedBytes, g.bytes, q.BytesHard) {
			paths = append(paths, q.Root)
		}
	}
	return paths
}

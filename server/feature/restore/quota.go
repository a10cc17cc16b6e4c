package restore

import "github.com/troupekeeper/troupe/persistence/tree"

// growth is the change of a quota's usage that a restore would cause.
type growth struct{ nodes, bytes int64 }

// grow records a step of the restore, and whether a quota would reject it.
func (r *restorer) grow(path string, nodes int64, bytes int) {
	exceeds := func(used, more, limit int64) bool { return more > 0 && limit >= 0 && used+more > limit }
	_ = r.Read(func(t *tree.Tree) { // the next read reports the error
		if q, ok := t.Quota(path); ok {
			g := r.growth[q.Root]
			r.growth[q.Root] = growth{g.nodes + nodes, g.bytes + int64(bytes)}
			if exceeds(q.UsedCount+g.nodes, nodes, q.CountHard) || exceeds(q.UsedBytes+g.bytes, int64(bytes), q.BytesHard) {
				r.exceeded[q.Root] = true
			}
		}
	})
}

package actors_test

import (
	"fmt"
	"testing"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// A few multis can build a large tree. Its snapshots must keep up although snapCount is never reached, unless the operator has chosen
// the snapshot settings.
func TestSnapshotsFollowTreeSize(t *testing.T) {
	const multis, creates = 40, 100
	for _, enabled := range []bool{true, false} {
		p := newPipeline(t, pipelineOptions{set: func(o *stage.Options) { o.SnapCount, o.SnapByTreeSize = 4*multis, enabled }})
		c := p.connect(nil)
		for i := range multis {
			var ops []jute.MultiOp
			for j := range creates {
				ops = append(ops, jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{
					Path: fmt.Sprintf("/n%d-%d", i, j), ACL: messages.WorldACL(messages.PermAll),
				}})
			}
			if r := c.call(messages.OpMulti, jute.AppendMulti(nil, ops)); r.err != 0 {
				t.Fatal(r)
			}
		}
		p.settle()
		// The distance between snapshots grows with the tree, so there are fewer snapshots than multis.
		if n := p.rt.Metrics.Snapshots.Load(); enabled && (n < 8 || n >= multis) || !enabled && n != 0 {
			t.Errorf("SnapByTreeSize=%v: %d snapshots after %d multis", enabled, n, multis)
		}
	}
}

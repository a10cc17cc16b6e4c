package words

import (
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

func TestEveryOperationIsCounted(t *testing.T) {
	// ZooKeeper has no counters for these operations.
	uncounted := []messages.OpCode{messages.OpAuth, messages.OpSASL, messages.OpPut, messages.OpChildrenPage, messages.OpWalk}
	for _, op := range messages.OpCodes() {
		var sources mntrSources
		sources.Metrics = &engine.Metrics{}
		if counted := op.Equivalent(); int(counted-messages.OpCloseSession) < len(sources.Ops) {
			sources.Ops.Of(counted).Inc()
		}
		var names []string
		for _, c := range opCounters() {
			if c.value(sources) != 0 {
				names = append(names, c.key)
			}
		}
		want := 2 // its own kind, and the total
		if slices.Contains(uncounted, op) {
			want = 0
		}
		if len(names) != want {
			t.Errorf("%v counts toward %q, want %d counters: give it an equivalent in opTable, add it to the list uncounted in this test, or, "+
				"if ZooKeeper counts it, to server/admin/words/mntr_ops.go and engine.OpCounters", op, names, want)
		}
	}
}

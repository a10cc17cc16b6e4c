package dump

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

func TestFilterSelectsAPut(t *testing.T) {
	f := Filter{Ops: []string{"put"}}
	must(t, f.Validate())
	if body := new(messages.CreateTxn); !f.matchesOp(messages.OpPut, body) || f.matchesOp(messages.OpCreate, body) {
		t.Error("--op put must select a put, and no other create")
	}
}

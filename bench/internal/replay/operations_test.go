//go:build full && unix

package replay

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func TestEveryOperationIsRecordedAndReplayed(t *testing.T) {
	// The proxy records neither a request nor a reply for these operations.
	unrecorded := []messages.OpCode{messages.OpCreateSession, messages.OpPing, messages.OpAuth, messages.OpSASL}
	// A recording has only the names of these operations, and a replay skips them.
	nameOnly := []messages.OpCode{messages.OpReconfig, messages.OpDeleteContainer, messages.OpPut, messages.OpChildrenPage, messages.OpWalk}
	pathless := []messages.OpCode{messages.OpMulti, messages.OpMultiRead, messages.OpSetWatches, messages.OpWhoAmI, messages.OpCloseSession}
	for _, code := range messages.OpCodes() {
		if slices.Contains(unrecorded, code) {
			continue
		}
		// Zeros are valid for every field after the path.
		record, wantPath := append(jute.AppendString(nil, "/node"), make([]byte, 128)...), "/node"
		switch {
		case code == messages.OpListWithOptions:
			record = append(jute.AppendInt(nil, jute.ListUnordered), record...)
		case code == messages.OpMulti, code == messages.OpMultiRead:
			record, wantPath = jute.AppendMultiEnd(nil), ""
		case slices.Contains(pathless, code.Base()), slices.Contains(nameOnly, code):
			record, wantPath = make([]byte, 128), ""
		}
		op := DecodeRequest(code, record)
		if op.OpCode() != code || op.Path != wantPath {
			t.Errorf("%v is recorded as %v with the path %q, want %q; see bench/internal/replay/decode.go", code, op.OpCode(), op.Path, wantPath)
		}
		reason := new(planner).obstacle(&op)
		if skipped := code.IsKeeper() || slices.Contains(nameOnly, code); skipped != strings.HasSuffix(reason, "is not replayed") {
			t.Errorf("the replay's obstacle for %v is %q; see bench/internal/replay/actions.go and bench/internal/replay/requests.go", code, reason)
		}
	}
}

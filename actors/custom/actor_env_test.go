package custom

import (
	"errors"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// The log jumps to the zxid of a restored snapshot. That must not make an operator cut it.
func TestGapInTheLogIsNotReportedAsDamage(t *testing.T) {
	store, err := persistence.OpenStore(persistence.StoreOptions{
		FS: disk.NewMemFS(), DataDir: "data", LogDir: "data", NewDatabaseID: 1, SegmentBytes: 1 << 20,
	})
	if err != nil {
		t.Fatal(err)
	}
	state, err := store.Recover(func() int64 { return 0 }, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(state.Log.StartAfter(100), state.Log.Append(101, []byte("txn")), state.Log.Sync(), state.Log.Close()); err != nil {
		t.Fatal(err)
	}
	err = readHistory(store, 5, 101, func(*messages.Proposal) bool { return true })
	if !errors.Is(err, ErrNoHistory) || strings.Contains(err.Error(), "damaged") || strings.Contains(err.Error(), "--cut") {
		t.Error(err)
	}
}

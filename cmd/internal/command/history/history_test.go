package history

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/history"
	"github.com/troupekeeper/troupe/server/feature/restore"
)

func TestSince(t *testing.T) {
	now := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]restore.HistoryRequest{"": {}, "2h": {SinceTime: now.Add(-2 * time.Hour)}, "0x10": {Since: 0x10}} {
		var got restore.HistoryRequest
		if err := since(&got, text, now); err != nil || got != want {
			t.Errorf("%q: %+v, %v, want %+v", text, got, err, want)
		}
	}
	if since(&restore.HistoryRequest{}, "yesterday", now) == nil {
		t.Error("yesterday is understood")
	}
}

func TestRememberedAuthorsShiftNoFieldsInAPipe(t *testing.T) {
	plain := history.Change{ZxidText: "0x5", SessionID: "0x2a", Text: "value"}
	audited := history.Change{ZxidText: "0x4", SessionID: "0x2b", User: "bob", Address: "10.0.0.2"}
	remembered := plain
	remembered.User, remembered.Address, remembered.Remembered = "sasl:ann", "10.0.0.1", true
	var got, want strings.Builder
	list(&got, &history.Changes{Changes: []history.Change{remembered, remembered, audited}}, false)
	list(&want, &history.Changes{Changes: []history.Change{plain, plain, audited}}, false)
	want.WriteString("note: users and addresses: 0x2a is sasl:ann 10.0.0.1\n")
	if got.String() != want.String() || !strings.Contains(got.String(), "bob 10.0.0.2") {
		t.Errorf("got:\n%swant:\n%s", &got, &want)
	}
}

// TestUserInputIsEscaped prints a history and an undelete plan in which every user-controlled string contains a terminal escape
// sequence.
func TestUserInputIsEscaped(t *testing.T) {
	const evil = "\x1b[2J"
	var out strings.Builder
	h := &history.Changes{Path: "/" + evil, Notes: []string{evil}, Changes: []history.Change{
		{Path: "/" + evil, Change: history.Changed, Text: evil, Bytes: 4, User: evil, Address: evil},
	}}
	list(&out, h, true)
	h.Changes = nil
	list(&out, h, false)
	printPlan(&out, &restore.Undeletion{Path: "/" + evil, As: evil, User: evil, DeletedMs: 1})
	if strings.Contains(out.String(), "\x1b") || !strings.Contains(out.String(), "[2J") {
		t.Errorf("%q", out.String())
	}
}

package archive_test

import (
	"testing"

	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/persistence/history"
)

func TestHistoryIgnoresForeignFiles(t *testing.T) {
	for i, p := range archive.ForeignHistories(t) {
		source := history.Source{FS: p.FS, Store: p.Store, Upto: p.Upto, Archive: p.Backups, Tree: p.Tree}
		changes, err := history.Read(t.Context(), source, history.Query{Path: "/y", Limit: 9})
		if err != nil || len(changes.Changes) > 0 {
			t.Errorf("place %d: %+v, %v", i, changes, err)
		}
	}
}

package e2e_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/internal/memberlist"
)

func membershipOf(t *testing.T, ids, version string) messages.Membership {
	t.Helper()
	var text strings.Builder
	for _, id := range ids {
		fmt.Fprintf(&text, "server.%c=h%c:2888:3888\n", id, id)
	}
	m, err := messages.ParseMembership(text.String() + "version=" + version)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// Server 1 of three has no record, one other file, and a static list.
func TestCompleteMemberRecord(t *testing.T) {
	for _, tc := range []struct{ file, ids, version, list, want string }{
		{"zoo.cfg.bak", "1", "0", "1", "1,1 2 3"},
		{"zoo.cfg.dynamic.100000001", "12", "100000001", "1", "1 2,1 2 3"},
		{"zoo.cfg.dynamic.100000005", "12", "100000005", "1", ""},
		{"joined", "1", "0", "1", "1 2 3"},
		{"joined", "23", "100000005", "1", "1 2 3"},
		{"joined", "23", "100000005", "12", ""},
		{"joined", "123", "100000005", "1", ""},
	} {
		dir, c := t.TempDir(), config.Default()
		c.File, c.Data.Dir = filepath.Join(dir, "zoo.cfg"), dir
		c.Ensemble.MyID, c.Ensemble.ReconfigEnabled, c.Ensemble.Membership = 1, true, membershipOf(t, tc.list, "0")
		old, current := membershipOf(t, tc.ids, tc.version), membershipOf(t, "123", "100000009")
		kept, text := persistence.Memberships{Configured: current, Current: current}, old.Lines()
		if tc.file == "joined" {
			kept.Configured, text = old, c.Join.Text(old)
		}
		store, err := persistence.OpenStore(persistence.StoreOptions{FS: disk.NewMemFS(), DataDir: "/data", NewDatabaseID: 1})
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(store.SetMembership(kept), os.WriteFile(filepath.Join(dir, tc.file), []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		memberlist.CompleteRecord(store, disk.OSFS{}, c)
		kept, _, err = store.Membership()
		if err := errors.Join(err, store.Close()); err != nil || strings.Join(kept.Listed, ",") != tc.want {
			t.Errorf("%+v: the record is %q: %v", tc, kept.Listed, err)
		}
	}
}

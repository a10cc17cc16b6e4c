package cmdtest

import (
	"path/filepath"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// StoreOpenACL gives a node the open ACL by restoring an edited backup, which ends all sessions. No request can do that in a user's
// subtree, but stored data may have such nodes. troupe must run a command successfully.
func StoreOpenACL(t *testing.T, path string, troupe func(args ...string)) {
	t.Helper()
	saved := filepath.Join(t.TempDir(), "saved")
	edited := filepath.Join(t.TempDir(), "edited")
	troupe("backup", "save", saved)
	nodes, info, err := backup.LoadTree(disk.OSFS{}, saved, nil)
	if err != nil {
		t.Fatal(err)
	}
	open := &messages.SetACLTxn{Path: path, ACL: messages.WorldACL(messages.PermAll), Version: 1}
	if err := nodes.Apply(&messages.TxnHeader{Zxid: info.Zxid + 1}, open, new(tree.Result)); err != nil {
		t.Fatal(err)
	}
	info.Zxid++
	if _, err := backup.SaveTree(disk.OSFS{}, edited, nodes, 1, info); err != nil {
		t.Fatal(err)
	}
	troupe("backup", "restore", "--yes", "--keep-users=false", edited)
}

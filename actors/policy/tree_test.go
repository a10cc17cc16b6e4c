package policy

import (
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// A client of ZooKeeper can create nodes at the tables' paths, but not with the ACL of the user store.
func TestOnlyTablesOfTheUserStoreCount(t *testing.T) {
	for creator, want := range map[messages.Identity]bool{messages.UserStore(): true, {Scheme: "sasl", ID: "red"}: false} {
		nodes, acl := tree.New(), []messages.ACL{{Perms: messages.PermAll, ID: creator}}
		for _, path := range []string{messages.UsersPath, messages.UsersTablePath, messages.SubtreesPath} {
			create := &messages.CreateTxn{Path: path, Data: []byte(`{"/red":{"user":"red"}}`), ACL: acl}
			if err := nodes.Apply(&messages.TxnHeader{Zxid: nodes.LastZxid() + 1}, create, &tree.Result{}); err != nil {
				t.Fatal(err)
			}
		}
		if all, err := Subtrees(nodes); err != nil || (len(all) == 1) != want {
			t.Errorf("the table of %v has the subtrees %v, error %v", creator, all, err)
		}
		if text := StoredUsers(nodes); (text != nil) != want {
			t.Errorf("the table of %v has the users %q", creator, text)
		}
	}
}

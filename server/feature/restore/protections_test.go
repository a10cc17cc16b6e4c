package restore

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// store adds a table of the user store to a tree.
func store(t *testing.T, nodes *tree.Tree, path string, table any) {
	t.Helper()
	text, err := json.Marshal(table)
	if err != nil {
		t.Fatal(err)
	}
	acl := []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}
	nodes.Ensure(messages.UsersPath, acl, 0)
	nodes.Ensure(path, acl, 0)
	nodes.ReplaceData(path, text)
}

func mustKeep(t *testing.T, backup, live *tree.Tree) {
	t.Helper()
	if _, err := keepProtections(backup, tree.NewShared(live)); err != nil {
		t.Fatal(err)
	}
}

func TestPrivateSubtreesStayPrivate(t *testing.T) {
	open := messages.WorldACL(messages.PermAll)
	private := policy.Private("red")
	readable := slices.Concat(private, messages.WorldACL(messages.PermRead))
	shared := slices.Concat(private, policy.Private("blue"))
	current := slices.Concat(private, policy.Private("green"))
	ownerReads := []messages.ACL{{Perms: messages.PermRead, ID: private[0].ID}}
	red := users.Subtree{User: "red"}
	for name, c := range map[string]struct {
		then, now                        users.Subtree
		saved, wantExisting, wantDeleted []messages.ACL
	}{
		"open":          {users.Subtree{}, red, open, current, private},
		"unfinished":    {users.Subtree{User: "red", Unfinished: true}, red, open, current, private},
		"another owner": {users.Subtree{User: "blue"}, red, policy.Private("blue"), current, private},
		"sealed since":  {red, users.Subtree{User: "red", Sealed: true}, messages.WorldACL(messages.PermRead), current, ownerReads},
		"an open node":  {red, red, open, current, private},
		"shared":        {red, red, shared, shared, shared},
		"readable":      {red, red, readable, readable, readable},
	} {
		backup := treeOf(t)
		for _, path := range []string{"/red", "/red/existing", "/red/deleted", "/outside"} {
			backup.Ensure(path, c.saved, 0)
		}
		store(t, backup, messages.SubtreesPath, users.Subtrees{"/red": c.then})
		live := treeOf(t, "/outside")
		live.Ensure("/red", private, 0)
		live.Ensure("/red/existing", current, 0)
		store(t, live, messages.SubtreesPath, users.Subtrees{"/red": c.now})
		mustKeep(t, backup, live)
		for path, want := range map[string][]messages.ACL{"/red/existing": c.wantExisting, "/red/deleted": c.wantDeleted, "/outside": c.saved} {
			n, _ := backup.LookupString(path)
			if got := n.ACL(); !slices.Equal(got, want) {
				t.Errorf("%s: %s has %v, want %v", name, path, got, want)
			}
		}
	}
}

func TestRootsOfSubtreesOutliveARestore(t *testing.T) {
	backup := treeOf(t, "~/blue")
	live := treeOf(t, "/apps", "/apps/red", "/apps/red/later", "/blue")
	live.Ensure("/apps/red", policy.Private("red"), 0)
	store(t, live, messages.SubtreesPath, users.Subtrees{"/apps/red": {User: "red"}, "/blue": {User: "blue"}, "/deleted": {User: "green"}})
	mustKeep(t, backup, live)
	for path, want := range map[string]bool{"/apps/red": true, "/blue": true, "/apps/red/later": false, "/deleted": false} {
		if _, got := Persistent(backup, path); got != want {
			t.Errorf("%s exists: %v", path, got)
		}
	}
	if n, _ := backup.LookupString("/apps/red"); len(n.Data()) > 0 || !slices.Equal(n.ACL(), policy.Private("red")) {
		t.Errorf("the root has %q and %v", n.Data(), n.ACL())
	}
}

func TestKeptQuotasCountTheRestoredNodes(t *testing.T) {
	quota := func(root string) []string {
		dir := messages.QuotaPath + root
		return []string{root, dir, dir + "/" + messages.QuotaLimitNode, dir + "/" + messages.QuotaStatNode}
	}
	backup := treeOf(t, append(quota("/old"), "/app", "/app/a", "/app/b")...)
	live := treeOf(t, quota("/app")...)
	mustKeep(t, backup, live)
	if all := backup.Quotas(); len(all) != 1 || all[0].Root != "/app" || all[0].UsedCount != 3 || all[0].UsedBytes != 16 {
		t.Errorf("the quotas are %+v", all)
	}
}

func TestChoiceOfUsers(t *testing.T) {
	user := func(name, id, password string) users.User {
		hash, err := users.NewPassword(name, password)
		if err != nil {
			t.Fatal(err)
		}
		return users.User{Name: name, ID: id, Role: users.Admin, Password: hash}
	}
	first := user("admin", "1", "first")
	changed := user("admin", "1", "changed")
	other := user("admin", "2", "other")
	ann := user("ann", "3", "ann")
	type list = []users.User
	for name, c := range map[string]struct {
		live, saved list
		keep        *bool
		foreign     bool
		origin      UserOrigin
		want        list
	}{
		"own backup":                {list{first}, list{other, ann}, nil, false, UsersKept, list{first}},
		"own backup, not kept":      {list{first}, list{other, ann}, new(false), false, UsersRestored, list{other, ann}},
		"in use":                    {list{first, ann}, list{other}, nil, true, UsersKept, list{first, ann}},
		"a changed admin":           {list{changed}, list{other}, nil, true, UsersKept, list{changed}},
		"rebuild":                   {list{first}, list{other, ann}, nil, true, UsersRebuilt, list{first, ann}},
		"rebuild, not kept":         {list{first}, list{other, ann}, new(false), true, UsersRebuilt, list{first, ann}},
		"rebuild, kept":             {list{first}, list{other, ann}, new(true), true, UsersKept, list{first}},
		"rebuild, nothing stored":   {nil, list{other, ann}, nil, true, UsersRebuilt, list{first, ann}},
		"rebuild, replaced earlier": {list{first}, list{changed, ann}, nil, true, UsersRebuilt, list{changed, ann}},
	} {
		backup := treeOf(t)
		store(t, backup, messages.UsersTablePath, users.Table{Format: 1, Users: c.saved})
		live := treeOf(t)
		if c.live != nil {
			store(t, live, messages.UsersTablePath, users.Table{Format: 1, Users: c.live})
			written := &messages.SetDataTxn{Path: messages.UsersTablePath, Data: slices.Clone(policy.StoredUsers(live)), Version: 1}
			if err := live.Apply(&messages.TxnHeader{Zxid: 1}, written, &tree.Result{}); err != nil {
				t.Fatal(err)
			}
		}
		s := &Service{initialUsers: new(users.Table).With(first)}
		choice, err := s.chooseUsers(backup, tree.NewShared(live), c.keep, c.foreign)
		if err != nil {
			t.Fatal(err)
		}
		got, _ := users.Parse(policy.StoredUsers(backup))
		same := func(a, b users.User) bool { return a.ID == b.ID && slices.Equal(a.Password, b.Password) }
		if choice.origin != c.origin || !slices.EqualFunc(got.All(), c.want, same) {
			t.Errorf("%s: the users are %s: %v", name, choice.origin, got.All())
		}
		live.Ensure(messages.RootPath, policy.Private("ann"), 0)
		if outdated := choice.outdated(tree.NewShared(live)); outdated != (c.origin == UsersKept) {
			t.Errorf("%s: outdated is %v after a change to the ACL of /", name, outdated)
		}
	}
}

func TestRemovedUsersStayRemoved(t *testing.T) {
	apply := func(table *users.Table, action, name, password string) *users.Table {
		t.Helper()
		change := users.Change{Action: action, Name: name, Role: users.Admin}
		var err error
		if change.Password, err = users.NewPassword(name, password); err == nil {
			table, err = change.Apply(table)
		}
		if err != nil {
			t.Fatal(err)
		}
		return table
	}
	initial := apply(nil, "add", "admin", "leaked")
	both := apply(initial, "add", "ann", "x")
	removed := apply(both, "remove", "admin", "x")
	added := apply(removed, "add", "admin", "new")
	inUse := treeOf(t)
	store(t, inUse, messages.UsersTablePath, *initial)
	inUse.Ensure("/app", policy.Private("admin"), 0)
	written := &messages.SetDataTxn{Path: messages.UsersTablePath, Data: slices.Clone(policy.StoredUsers(inUse)), Version: 2}
	if err := inUse.Apply(&messages.TxnHeader{Zxid: 1}, written, &tree.Result{}); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		live        *tree.Tree
		saved, want *users.Table
	}{
		"the first admin was removed":          {treeOf(t), removed, removed},
		"the first admin was added again":      {treeOf(t), added, added},
		"all others were removed after backup": {inUse, both, initial},
	} {
		backup := treeOf(t)
		store(t, backup, messages.UsersTablePath, *c.saved)
		s := &Service{initialUsers: initial}
		if _, err := s.chooseUsers(backup, tree.NewShared(c.live), nil, true); err != nil {
			t.Fatal(err)
		}
		if got, _ := users.Parse(policy.StoredUsers(backup)); !reflect.DeepEqual(got.All(), c.want.All()) {
			t.Errorf("%s: the users are %v", name, got.All())
		}
	}
}

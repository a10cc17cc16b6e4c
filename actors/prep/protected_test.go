package prep

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// writeForm is one way to change the node at a path.
type writeForm struct {
	name    string
	creates bool
	send    func(d *kit, path string) messages.ErrCode
}

// writeForms returns every write that an ordinary client can send, alone and in a multi. The creates have the given ACL.
func writeForms(acl []messages.ACL) (forms []writeForm) {
	both := func(name string, creates bool, op func(path string) jute.MultiOp) {
		forms = append(forms, writeForm{name, creates, func(d *kit, path string) messages.ErrCode {
			return d.code(op(path).Op, actortest.RecordOf(op(path)))
		}}, writeForm{name + " in a multi", creates, func(d *kit, path string) messages.ErrCode {
			return d.code(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{op(path)}))
		}})
	}
	create := func(name string, op messages.OpCode, flags int32) {
		both(name, true, func(path string) jute.MultiOp {
			return jute.MultiOp{Op: op, Record: jute.CreateRequest{Path: path, ACL: acl, Flags: flags, TTL: 1000}}
		})
	}
	create("create", messages.OpCreate, 0)
	create("create2", messages.OpCreate2, 0)
	create("ephemeral", messages.OpCreate, stage.FlagEphemeral)
	create("sequential", messages.OpCreate, stage.FlagSequential)
	create("container", messages.OpCreateContainer, stage.FlagContainer)
	create("TTL", messages.OpCreateTTL, stage.FlagTTL)
	create("createIfNotExists", messages.OpCreateIfNotExists, 0)
	both("set", false, func(path string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Version: -1}}
	})
	both("delete", false, func(path string) jute.MultiOp { return anyVersion(messages.OpDelete, path) })
	both("tryRemove", false, func(path string) jute.MultiOp { return anyVersion(messages.OpTryRemove, path) })
	both("removeRecursive", false, removal)
	return append(forms,
		writeForm{"setACL", false, func(d *kit, path string) messages.ErrCode { return d.replaceACL(path, policy.Private("red")) }},
		writeForm{"deleteContainer", false, func(d *kit, path string) messages.ErrCode {
			return d.code(messages.OpDeleteContainer, jute.AppendString(nil, path))
		}})
}

// newOpenKit returns a kit whose root and quota node are open, with the stored admin ann. The stages have the nodes /schemas and /limits.
func newOpenKit(t *testing.T, storedUsers bool) *kit {
	t.Helper()
	o := stage.PrepOptions{ExtendedTypes: true, Keeper: stage.NewKeeper(true)}
	d := newKit(t, o)
	if storedUsers {
		d = newSubtreeKit(t, o).as(messages.UserStore())
		table := new(users.Table).With(users.User{Name: "ann", ID: "1", Role: users.Admin, Password: mustPassword(t)})
		text, _ := table.Encode()
		own := []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}
		d.wantAll(messages.ErrOK, d.createWith(messages.UsersTablePath, string(text), own),
			d.replaceACL("/", actortest.OpenACL()), d.replaceACL(messages.QuotaPath, actortest.OpenACL()))
		d.prep.auth.SASL().Users = &users.Directory{}
		d.prep.auth.SASL().Users.Set(table)
		d.apply()
	} else {
		d.prep.auth = newSubtreeKit(t, o).prep.auth
	}
	d.prep.stageNodes = []policy.StageNode{{Path: "/schemas", Subtree: true}, {Path: "/limits"}}
	return d.as(superuser)
}

func mustPassword(t *testing.T) users.Password {
	p, err := users.NewPassword("ann", "secret")
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// prepare creates the missing ancestors of path with the ACL parents, and the node itself unless acl is nil.
func (d *kit) prepare(path string, parents, acl []messages.ACL) {
	if _, exists := d.tree.LookupString(path); exists {
		return
	}
	d.prepare(messages.ParentPath(path), parents, parents)
	if acl != nil {
		d.wantAll(messages.ErrOK, d.createWith(path, "", acl))
		d.apply()
	}
}

// protectedCase is a node whose creation and change are tried in every form.
type protectedCase struct {
	path, user     string
	parents, acl   []messages.ACL
	noUsers        bool
	create, change messages.ErrCode
	fixedName      bool // a sequential create makes another node
}

func (c protectedCase) run(t *testing.T) {
	for _, form := range writeForms(actortest.OpenACL()) {
		d := newOpenKit(t, !c.noUsers)
		acl := c.acl
		want := c.change
		if form.creates {
			acl = nil
			want = c.create
		}
		if c.fixedName && (form.name == "sequential" || form.name == "sequential in a multi") {
			continue
		}
		d.prepare(c.path, c.parents, acl)
		if got := form.send(d.as(identityOf(c.user)), c.path); got != want {
			t.Errorf("%s of %+v: got %v, want %v", form.name, c, got, want)
		}
	}
}

func TestOnlyAdminsChangeTheQuotaOfASubtree(t *testing.T) {
	const denied = messages.ErrNoAuth
	open := actortest.OpenACL()
	for root, want := range map[string]messages.ErrCode{
		"/red": denied, "/red/below": denied, "/open": denied, "/open/red": denied, "/redder": messages.ErrOK, "/open/other": messages.ErrOK,
	} {
		for _, name := range []string{messages.QuotaLimitNode, messages.QuotaStatNode} {
			path := messages.QuotaPath + root + "/" + name
			for _, acl := range [][]messages.ACL{open, policy.Private("red")} { // a user may have created the nodes before its subtree
				protectedCase{path: path, user: "red", parents: acl, acl: acl, create: want, change: want, fixedName: root == "/open"}.run(t)
				if want == denied {
					protectedCase{path: path, user: "ann", parents: acl, acl: acl, fixedName: true}.run(t)
				}
			}
			protectedCase{path: path, user: "red", parents: open, acl: open, noUsers: true}.run(t)
		}
	}
	protectedCase{path: messages.QuotaPath + "/red", user: "red", acl: open, create: denied, change: denied, fixedName: true}.run(t)
	protectedCase{path: messages.QuotaPath + "/open", user: "red", acl: open}.run(t) // other quotas need this ancestor

	d := newOpenKit(t, true)
	d.prepare(messages.QuotaPath+"/open/red/"+messages.QuotaLimitNode, open, open)
	d.as(identityOf("red")).want(denied, removal(messages.QuotaPath+"/open"))
	d.wantAll(denied, d.replaceACL(messages.QuotaPath, policy.Private("red")))
	d.wantInMulti(messages.ErrOK, anyVersion(messages.OpCheck, messages.QuotaPath+"/open/red"))
	d.prep.auth.SkipACL(true)
	d.want(messages.ErrOK, removal(messages.QuotaPath+"/open"))
}

func TestQuotaNeedsARightToChangeItsNode(t *testing.T) {
	const limits = messages.QuotaPath + "/app/" + messages.QuotaLimitNode
	open := actortest.OpenACL()
	reds := slices.Concat(policy.Private("red"), messages.WorldACL(messages.PermRead))
	for _, c := range []struct {
		user          string
		acl, quotaACL []messages.ACL
		enforced      bool
		want          messages.ErrCode
	}{
		{"blue", reds, open, true, messages.ErrNoAuth},
		{"red", reds, open, true, messages.ErrOK},
		{"blue", open, open, true, messages.ErrOK},
		{"blue", reds, policy.Private("blue"), true, messages.ErrOK},
		{"blue", reds, open, false, messages.ErrOK},
	} {
		for _, form := range writeForms(open) {
			if strings.HasPrefix(form.name, "sequential") || (!form.creates && form.name != "set" && form.name != "set in a multi") {
				continue
			}
			d := newOpenKit(t, false)
			d.prep.opts.EnforceQuota = c.enforced
			d.prepare("/app", open, c.acl)
			d.prepare(limits, open, map[bool][]messages.ACL{false: open}[form.creates])
			d.wantAll(messages.ErrOK, d.replaceACL(messages.QuotaPath, c.quotaACL))
			d.apply()
			if got := form.send(d.as(identityOf(c.user)), limits); got != c.want {
				t.Errorf("%s of %+v: got %v", form.name, c, got)
			}
		}
	}
}

func TestOnlyAdminsChangeTheOpenNodesOfAStage(t *testing.T) {
	const denied = messages.ErrNoAuth
	open := actortest.OpenACL()
	reds := policy.Private("red")
	mixed := slices.Concat(messages.WorldACL(messages.PermAll&^messages.PermAdmin), reds)
	for _, path := range []string{"/limits", "/schemas", "/schemas/a"} {
		top := path != "/schemas/a"
		byName := messages.ErrOK
		if top { // a missing node has no explicit ACL, and any client can change the ACL of an open parent
			byName = denied
		}
		for _, c := range []protectedCase{
			{user: "red", parents: open, acl: open, create: denied, change: denied},
			{user: "ann", parents: open, acl: open},
			{user: "red", parents: open, acl: open, noUsers: true},
			{user: "red", parents: reds, acl: reds, create: byName},
			{user: "red", parents: mixed, acl: mixed, create: byName},
			{user: "red", parents: reds, acl: open, create: byName, change: byName},
			{user: "blue", parents: mixed, acl: mixed, create: denied, change: denied},
			{user: "blue", parents: open, acl: reds, create: denied, change: denied},
		} {
			c.path = path
			c.fixedName = top
			c.run(t)
		}
	}
	for _, path := range []string{"/limits/child", "/schemas-old"} {
		protectedCase{path: path, user: "red", parents: open, acl: open}.run(t)
	}

	d := newOpenKit(t, true)
	d.prep.stageNodes = []policy.StageNode{{Path: "/open/limits0000000001"}, {Path: "/redder/a/limits"}}
	d.prepare("/redder/a/limits", open, open)
	d.as(identityOf("red")).wantAll(denied, d.create("/open/limits", stage.FlagSequential))
	d.want(denied, removal("/redder"))
}

func TestNodeWithoutACLInheritsThatOfItsParent(t *testing.T) {
	readable := slices.Concat(messages.WorldACL(messages.PermRead), amyOnly)
	fenced := []messages.ACL{{Perms: messages.PermRead, ID: identityOf("red")}}
	for _, parent := range []string{"/parent", "/red/parent"} {
		for _, acl := range [][]messages.ACL{readable, fenced} {
			for _, form := range writeForms(messages.InheritedACL()) {
				if !form.creates {
					continue
				}
				d := newOpenKit(t, true)
				d.wantAll(messages.ErrOK, d.create(parent, 0), d.replaceACL(parent, acl), form.send(d, parent+"/a"))
				if form.name == "sequential" || form.name == "sequential in a multi" {
					d.wantACL(acl, parent+"/a0000000000")
				} else {
					d.wantACL(acl, parent+"/a")
				}
			}
		}
	}
	d := newOpenKit(t, true)
	d.wantAll(messages.ErrOK, d.delete("/red", -1), d.createWith("/red", "", messages.InheritedACL()))
	d.wantACL(policy.Private("red"), "/red")
}

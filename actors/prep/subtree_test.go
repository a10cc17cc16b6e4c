package prep

import (
	"fmt"
	"slices"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/auth"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

var superuser = messages.Identity{Scheme: messages.SchemeSuper}

func identityOf(user string) messages.Identity { return policy.Private(user)[0].ID }

func (d *kit) as(ids ...messages.Identity) *kit {
	d.ids = ids
	return d
}

func (d *kit) createWith(path, data string, acl []messages.ACL) messages.ErrCode {
	q := jute.CreateRequest{Path: path, Data: []byte(data), ACL: acl}
	return d.code(messages.OpCreate, q.Append(nil, messages.OpCreate))
}

func (d *kit) replaceACL(path string, acl []messages.ACL) messages.ErrCode {
	q := jute.SetACLRequest{Path: path, ACL: acl, Version: -1}
	return d.code(messages.OpSetACL, q.Append(nil))
}

func (d *kit) wantAll(want messages.ErrCode, codes ...messages.ErrCode) {
	d.t.Helper()
	for i, code := range codes {
		if code != want {
			d.t.Errorf("request %d: %v, want %v", i+1, code, want)
		}
	}
}

func (d *kit) wantACL(want []messages.ACL, paths ...string) {
	d.t.Helper()
	d.apply()
	for _, path := range paths {
		if n, ok := d.tree.LookupString(path); !ok {
			d.t.Errorf("%s does not exist", path)
		} else if !slices.Equal(n.ACL(), want) {
			d.t.Errorf("%s has the ACL %v, want %v", path, n.ACL(), want)
		}
	}
}

// newSubtreeKit returns a kit with a closed root, in which red owns /red and /open/red. The client is red.
func newSubtreeKit(t *testing.T, o stage.PrepOptions) *kit {
	t.Helper()
	d := newKit(t, o)
	var err error
	if d.prep.auth, err = auth.NewRegistry(&auth.SASL{}, &auth.Digest{}); err != nil {
		t.Fatal(err)
	}
	own := []messages.ACL{{Perms: messages.PermAll, ID: messages.UserStore()}}
	d.as(messages.UserStore()).wantAll(messages.ErrOK, d.replaceACL("/", amyOnly), d.replaceACL(messages.QuotaPath, amyOnly),
		d.createWith(messages.UsersPath, "", own), d.createWith(messages.SubtreesPath, `{"/red":{"user":"red"},"/open/red":{"user":"red"}}`, own))
	d.apply()
	d.mustCreate("/red", "/redder", "/open", "/open/red")
	return d.as(identityOf("red"))
}

func TestEveryFormOfCreateInheritsInASubtree(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{ExtendedTypes: true, Keeper: stage.NewKeeper(true)})
	open := actortest.OpenACL()
	ttl := jute.CreateRequest{Path: "/red/ttl", ACL: open, Flags: stage.FlagTTL, TTL: 1000}
	keeper := jute.CreateRequest{Path: "/red/keeper"}
	d.wantAll(messages.ErrOK,
		d.create("/red/", stage.FlagSequential),
		d.create("/red/lock", stage.FlagEphemeral),
		d.createSized(messages.OpCreate2, "/red/two", 0, 0),
		d.createSized(messages.OpCreateContainer, "/red/container", 0, stage.FlagContainer),
		d.code(messages.OpCreateTTL, ttl.Append(nil, messages.OpCreateTTL)),
		d.code(messages.OpCreateIfNotExists, keeper.Append(nil, messages.OpCreateIfNotExists)),
		d.createWith("/red/twice", "", slices.Concat(open, open)),
		d.code(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{
			{Op: messages.OpCreate, Record: sizedCreate("/red/m", 0, 0)}, {Op: messages.OpCreate, Record: sizedCreate("/red/m/n", 0, 0)},
		})))
	for _, put := range []jute.PutRequest{{Path: "/red/put", Mode: jute.PutNew}, {Path: "/red", Mode: jute.PutChange}} {
		put.ACL = open
		d.as(superuser).wantAll(messages.ErrOK, d.code(messages.OpPut, put.Append(nil)))
	}
	d.wantACL(policy.Private("red"), "/red", "/open/red", "/red/0000000000", "/red/lock", "/red/two", "/red/container", "/red/ttl",
		"/red/keeper", "/red/twice", "/red/m", "/red/m/n", "/red/put")
	d.wantACL(open, "/redder", "/open")
}

// A client of ZooKeeper can create a node at the table's path, but not with the ACL of the user store.
func TestSubtreeTableOfAClientHasNoEffect(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{})
	d.as(messages.UserStore()).wantAll(messages.ErrOK, d.replaceACL(messages.SubtreesPath, policy.Private("red")))
	d.apply()
	d.as(identityOf("red")).mustCreate("/red/a")
	d.wantACL(actortest.OpenACL(), "/red/a")
	d.wantAll(messages.ErrOK, d.delete("/red/a", -1))
	d.wantAll(messages.ErrNoAuth, d.delete("/red", -1))
}

func TestOwnerSharesNodes(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{})
	both := slices.Concat(policy.Private("red"), policy.Private("blue"))
	d.wantAll(messages.ErrOK, d.createWith("/red/both", "", both), d.create("/red/all", 0), d.replaceACL("/red/all", actortest.OpenACL()))
	d.as(identityOf("blue")).mustCreate("/red/both/a")
	d.wantACL(both, "/red/both/a")
	d.wantACL(policy.Private("red"), "/red/all")
}

func TestCreatorACLAdmitsOnlyUsersOfTheWholeSubtree(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{})
	both := slices.Concat(policy.Private("red"), policy.Private("blue"))
	readers := append(messages.WorldACL(messages.PermRead), messages.ACL{Perms: messages.PermRead, ID: identityOf("green")})
	creator := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}}}
	d.wantAll(messages.ErrOK, d.createWith("/red/both", "", both), d.createWith("/red/both/secret", "", creator),
		d.replaceACL("/red", slices.Concat(both, readers)), d.createWith("/red/a", "", creator))
	d.wantACL(policy.Private("red"), "/red/both/secret")
	d.wantACL(both, "/red/a")
}

func TestRootOfASubtreeBelongsToItsOwner(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{})
	d.wantAll(messages.ErrNodeExists, d.create("/red", 0), d.create("/open", 0))
	d.wantAll(messages.ErrNoAuth, d.create("/redder", 0), d.create("/red", stage.FlagSequential), d.delete("/redder", -1))
	d.as(identityOf("blue"))
	d.wantAll(messages.ErrNoAuth, d.create("/red", 0), d.delete("/open/red", -1),
		d.code(messages.OpDeleteContainer, jute.AppendString(nil, "/open/red")))
	d.wantAll(messages.ErrNodeExists, d.create("/open/red", 0))
	d.as(identityOf("red")).wantAll(messages.ErrOK, d.delete("/red", -1), d.delete("/open/red", -1))
	d.as(identityOf("blue")).wantAll(messages.ErrNoAuth, d.create("/open/red", 0))
	d.as(identityOf("red")).mustCreate("/red", "/open/red")
	d.wantACL(policy.Private("red"), "/red", "/open/red")
}

// createsOf returns the result of each form of create whose path is not changed by a sequence number.
func (d *kit) createsOf(path string) []messages.ErrCode {
	ttl := jute.CreateRequest{Path: path, ACL: actortest.OpenACL(), Flags: stage.FlagTTL, TTL: 1000}
	keeper := jute.CreateRequest{Path: path}
	unlessExists := d.code(messages.OpCreateIfNotExists, keeper.Append(nil, messages.OpCreateIfNotExists))
	if unlessExists == messages.ErrOK {
		unlessExists = messages.ErrNodeExists
	}
	return []messages.ErrCode{
		d.create(path, 0), d.create(path, stage.FlagEphemeral), d.createSized(messages.OpCreate2, path, 0, 0),
		d.createSized(messages.OpCreateContainer, path, 0, stage.FlagContainer),
		d.code(messages.OpCreateTTL, ttl.Append(nil, messages.OpCreateTTL)), unlessExists,
		d.code(messages.OpMulti, jute.AppendMulti(nil, []jute.MultiOp{{Op: messages.OpCreate, Record: sizedCreate(path, 0, 0)}})),
	}
}

func TestReaderGetsNodeExistsOnlyForTopNodes(t *testing.T) {
	reader := messages.Identity{Scheme: messages.SchemeDigest, ID: "app:hash"}
	readable := append(slices.Clone(amyOnly), messages.ACL{Perms: messages.PermRead, ID: reader})
	for name, c := range map[string]struct {
		configured, root []messages.ACL
		belowRoot        messages.ErrCode
	}{
		"closed by init":         {amyOnly, amyOnly, messages.ErrNodeExists},
		"and opened for reading": {amyOnly, readable, messages.ErrNodeExists},
		"closed by a client":     {nil, amyOnly, messages.ErrNoAuth},
		"replaced by a client":   {amyOnly, policy.Private("blue"), messages.ErrNoAuth},
	} {
		t.Run(name, func(t *testing.T) {
			d := newSubtreeKit(t, stage.PrepOptions{RootACL: c.configured, ExtendedTypes: true, Keeper: stage.NewKeeper(true)})
			d.as(superuser).wantAll(messages.ErrOK, d.replaceACL("/", c.root), d.replaceACL("/open", readable),
				d.createWith("/open/fenced", "", readable), d.createWith("/private", "", amyOnly),
				d.replaceACL("/open/red", readable), d.createWith("/open/red/fenced", "", readable))
			d.as(reader)
			for path, want := range map[string]messages.ErrCode{
				"/open": c.belowRoot, "/open/red": messages.ErrNodeExists,
				"/": messages.ErrNoAuth, "/absent": messages.ErrNoAuth, "/private": messages.ErrNoAuth, "/red": messages.ErrNoAuth,
				"/open/fenced": messages.ErrNoAuth, "/open/red/fenced": messages.ErrNoAuth,
			} {
				if got := d.createsOf(path); slices.ContainsFunc(got, func(code messages.ErrCode) bool { return code != want }) {
					t.Errorf("%s: %v, want %v", path, got, want)
				}
			}
			d.wantAll(messages.ErrNoAuth, d.create("/open", stage.FlagSequential), d.create("/open/red", stage.FlagSequential))
		})
	}
}

func TestCreatorACLInASubtreeOmitsThePassword(t *testing.T) {
	digest := messages.Identity{Scheme: messages.SchemeDigest, ID: "red:hash"}
	d := newSubtreeKit(t, stage.PrepOptions{}).as(identityOf("red"), digest)
	creator := []messages.ACL{{Perms: messages.PermAll, ID: messages.Identity{Scheme: messages.SchemeAuth}}}
	d.wantAll(messages.ErrOK, d.createWith("/red/a", "", creator), d.createWith("/open/a", "", creator))
	d.wantACL(policy.Private("red"), "/red/a")
	d.wantACL(append(policy.Private("red"), messages.ACL{Perms: messages.PermAll, ID: digest}), "/open/a")
}

func TestOnlyAdminsChangeAProtectedQuota(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{EnforceQuota: true, MemoryLimit: func() int64 { return testMemoryLimit }})
	d.fillMemory(messages.OpCreate, "/red/n", 0)
	const top = messages.QuotaPath + "/red"
	const limits = top + "/" + messages.QuotaLimitNode
	d.as(superuser).mustCreate(top, limits, top+"/"+messages.QuotaStatNode)
	d.wantAll(messages.ErrOK, d.set(limits, "byteHardLimit=10", -1))
	d.apply()
	d.as(identityOf("red"))
	d.wantAll(messages.ErrNoAuth, d.set(limits, "", -1), d.delete(limits, -1), d.create(top+"/more", 0),
		d.replaceACL(limits, policy.Private("red")))
	d.wantAll(messages.ErrOK, d.set("/red/n000", "shorter", -1), d.delete("/red/n001", -1), d.delete("/red/n002", -1))
	d.wantAll(messages.ErrQuotaExceeded, d.set("/red/n000", "longer again", -1))
}

func TestOneSessionLeavesTheReserveToOthers(t *testing.T) {
	for _, filler := range []int32{stage.FlagPersistent, stage.FlagEphemeral} {
		d := newKit(t, stage.PrepOptions{MemoryLimit: func() int64 { return 1 << 20 }})
		d.fillMemory(messages.OpCreate, "/n", filler)
		d.fillMemory(messages.OpCreate, "/leak", stage.FlagEphemeral)
		d.openSession(kitSession + 1)
		d.wantAll(messages.ErrOK, d.createSized(messages.OpCreateContainer, "/locks", 0, stage.FlagContainer))
		for i := range 20 {
			body := actortest.CreateRequest(fmt.Sprint("/locks/", i), actortest.OpenACL(), stage.FlagEphemeral)
			if _, rejection := d.validate(messages.Request{Conn: 2, Session: kitSession + 1, Op: messages.OpCreate, Body: body}); rejection != nil {
				t.Fatalf("lock %d of another session: %v", i, rejection.Err)
			}
		}
	}
}

// The sweeper may have selected the node before it became a root.
func TestSweeperCannotDeleteTheRootOfASubtree(t *testing.T) {
	for op, flags := range map[messages.OpCode]int32{messages.OpCreateContainer: stage.FlagContainer, messages.OpCreateTTL: stage.FlagTTL} {
		d := newSubtreeKit(t, stage.PrepOptions{ExtendedTypes: true})
		root := jute.CreateRequest{Path: "/red", ACL: actortest.OpenACL(), Flags: flags, TTL: 1}
		d.wantAll(messages.ErrOK, d.delete("/red", -1), d.code(op, root.Append(nil, op)), d.create("/red/a", 0), d.delete("/red/a", -1))
		if proposal, _ := d.validate(messages.Request{Op: messages.OpDeleteContainer, Body: jute.AppendString(nil, "/red")}); proposal != nil {
			t.Errorf("the root was deleted after %v", op)
		}
	}
}

package prep

import (
	"math"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/policy"
	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// codeOf is like code, for a request from any sender.
func (d *kit) codeOf(r messages.Request) messages.ErrCode {
	d.t.Helper()
	if _, rejection := d.validate(r); rejection != nil {
		return rejection.Err
	}
	return messages.ErrOK
}

func TestOnlyTheServerSkipsACLs(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{}).as(identityOf("blue"))
	body := (&jute.PathVersion{Path: "/red", Version: -1}).Append(nil)
	d.wantAll(messages.ErrNoAuth, d.codeOf(messages.Request{Session: kitSession, Op: messages.OpDelete, Body: body}))
	d.wantAll(messages.ErrOK, d.codeOf(messages.Request{Op: messages.OpDelete, Body: body}))
	if fromServer(&messages.Request{Conn: 1}) {
		t.Error("a connection without a session counts as the server")
	}
}

func TestShareGrantsOnlyItsPermissions(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{}).as(messages.UserStore())
	d.wantAll(messages.ErrOK, d.set(messages.SubtreesPath, `{"/red":{"user":"red","shares":{"blue":3}}}`, -1))
	d.apply()
	d.as(identityOf("blue")).wantAll(messages.ErrOK, d.set("/red", "", -1))
	d.wantAll(messages.ErrNoAuth, d.replaceACL("/red", policy.Private("blue")), d.delete("/red", -1))
}

func TestStoredAdminCreatesOnlyBelowTheRootAndQuotas(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{})
	directory := &users.Directory{}
	directory.Set(new(users.Table).With(users.User{Name: "ann", Role: users.Admin}))
	d.prep.auth.SASL().Users = directory
	d.as(identityOf("amy")).mustCreate(messages.QuotaPath + "/amy")
	d.wantAll(messages.ErrOK, d.createWith("/amy", "", amyOnly))
	d.as(identityOf("ann")).mustCreate("/new", messages.QuotaPath+"/amy/a")
	d.wantAll(messages.ErrNoAuth, d.create("/amy/a", 0))
}

func TestQuotaNodesKeepTheirOwnACLAndStayReadable(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{}).as(superuser)
	const open, private = messages.QuotaPath + "/open", messages.QuotaPath + "/private"
	d.wantAll(messages.ErrOK, d.create(open, 0), d.createWith(private, "", policy.Private("blue")),
		d.replaceACL(messages.QuotaPath, policy.Private("amy")))
	d.as(identityOf("amy")).wantAll(messages.ErrNoAuth, d.set(private, "", -1))
	d.as(identityOf("blue")).wantInMulti(messages.ErrOK, anyVersion(messages.OpCheck, open))
}

func TestSequentialNodeIsNotTheRootOfASubtree(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{}).as(identityOf("blue"))
	d.wantAll(messages.ErrOK, d.create("/open/red", stage.FlagSequential))
}

func TestImportRevealsTheOwnerOnlyToTheOwnerAndAdmins(t *testing.T) {
	d := newSubtreeKit(t, stage.PrepOptions{})
	red, blue, open := identityOf("red"), identityOf("blue"), actortest.OpenACL()
	const probe = math.MaxInt64
	for _, c := range []struct {
		client    messages.Identity
		path      string
		acl       []messages.ACL
		czxid     messages.Zxid
		code      messages.ErrCode
		explained bool
	}{
		{red, "/red", open, 1, messages.ErrInvalidACL, true},
		{superuser, "/red", open, 1, messages.ErrInvalidACL, true},
		{blue, "/red", open, 1, messages.ErrInvalidACL, false},
		{superuser, "/red", policy.Private("red"), probe, messages.ErrBadVersion, false},
		{red, "/open", open, probe, messages.ErrBadVersion, true},
		{red, "/open", open, 1, messages.ErrBadVersion, false},
		{superuser, "/open", open, probe, messages.ErrBadVersion, true},
		{blue, "/open", open, probe, messages.ErrBadVersion, false},
		{superuser, "/redder", open, probe, messages.ErrBadVersion, false},
	} {
		q, guard := jute.SetACLRequest{Path: c.path, ACL: c.acl, Version: jute.GuardedVersion}, jute.Guard{Czxid: c.czxid}
		_, got := d.as(c.client).validate(messages.Request{Conn: 1, Op: messages.OpSetACL, Body: guard.Append(q.Append(nil))})
		if got == nil || got.Err != c.code || (got.Rejection != nil) != c.explained {
			t.Errorf("%+v: the result is %+v", c, got)
		}
	}
}

func TestSystemNodesAreProtectedFromPutAndDeleteContainer(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	for _, path := range []string{messages.UsersPath, messages.LimitsPath, messages.CodecsPath} {
		d.wantAll(messages.ErrNoAuth, d.put(jute.PutRequest{Path: path}))
	}
	d.wantAll(messages.ErrBadArguments, d.put(jute.PutRequest{Path: messages.QuotaPath}),
		d.code(messages.OpDeleteContainer, jute.AppendString(nil, messages.QuotaPath)),
		d.code(messages.OpDeleteContainer, jute.AppendString(nil, "a")))
	d.wantAll(messages.ErrOK, d.put(jute.PutRequest{Path: "/", Mode: jute.PutChange}),
		d.put(jute.PutRequest{Path: "/", Mode: jute.PutCreates, Creates: 9}))
}

func TestOnlyTheServerReconfiguresWithoutTheSetting(t *testing.T) {
	d := newLeaderKit(t, false)
	d.super()
	q := jute.ReconfigRequest{Leaving: "3", ConfigID: -1}
	own := messages.Request{Op: messages.OpReconfig, Body: reconfigBody(q)}
	d.wantAll(messages.ErrUnimplemented, newKit(t, stage.PrepOptions{}).codeOf(own))
	d.wantAll(messages.ErrReconfigDisabled, d.reconfig(q))
	d.wantAll(messages.ErrMarshalling, d.code(messages.OpReconfig, nil))
	d.wantAll(messages.ErrOK, d.codeOf(own))
	d.prep.Applied(d.prep.last - 1)
	d.wantAll(messages.ErrReconfigInProgress, d.codeOf(own))
}

func TestRestrictionOfTheRootResumesOnlyInAnUntouchedDatabase(t *testing.T) {
	for name, change := range map[string]func(*kit) messages.ErrCode{
		"a second quota ACL": func(d *kit) messages.ErrCode { return d.replaceACL(messages.QuotaPath, amyOnly) },
		"the root's ACL":     func(d *kit) messages.ErrCode { return d.replaceACL("/", amyOnly) },
		"the root's data":    func(d *kit) messages.ErrCode { return d.set("/", "x", -1) },
		"a child":            func(d *kit) messages.ErrCode { return d.create("/a", 0) },
	} {
		d := newKit(t, stage.PrepOptions{}).as(superuser)
		d.prep.auth = newSubtreeKit(t, stage.PrepOptions{}).prep.auth
		d.wantAll(messages.ErrOK, d.replaceACL(messages.QuotaPath, amyOnly))
		d.apply()
		if !partlyRestricted(d.tree, amyOnly) || partlyRestricted(d.tree, policy.Private("red")) {
			t.Fatal("the restriction must resume with the same ACL, and with no other")
		}
		d.wantAll(messages.ErrOK, change(d))
		d.apply()
		if partlyRestricted(d.tree, amyOnly) {
			t.Errorf("the restriction resumes despite %s", name)
		}
	}
}

func TestOnlyAdminsAndTheUserStoreExceedTheMemoryLimit(t *testing.T) {
	d, limit := newMemoryKit(t)
	*limit = 1
	if d.create(messages.QuotaPath+"/a", 0) == messages.ErrOK {
		t.Error("any client can fill the memory below an open quota node")
	}
	d.as(superuser).mustCreate(messages.QuotaPath + "/b")
	d.as(messages.UserStore()).mustCreate("/c")
}

func TestPrepActorRestrictsTheRootOnlyWithTheSetting(t *testing.T) {
	for want, acl := range map[int][]messages.ACL{0: nil, len(rootPaths): amyOnly} {
		a := newPrepActor(&stage.Env{
			Runtime: &engine.Runtime{World: engine.World{Clock: &manualClock{}}, Metrics: &engine.Metrics{}},
			Options: &stage.Options{Prep: stage.PrepOptions{RootACL: acl}}, Auth: actortest.Auth(t), Tree: tree.NewShared(tree.New()),
		})
		a.restrictRoot()
		if got := a.core.Outstanding(); got != want {
			t.Errorf("%d nodes get the ACL %v, want %d", got, acl, want)
		}
	}
}

func TestRejectionByAStageKeepsItsReason(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	r := messages.Request{Conn: 1, Op: messages.OpCreate, Body: actortest.CreateRequest("/a", actortest.OpenACL(), 0)}
	_, got := d.validate(stage.RejectedBy(&r, messages.ErrNoAuth, messages.NewRejection("stage", "reason")))
	if got == nil || got.Err != messages.ErrNoAuth || got.Rejection == nil {
		t.Errorf("the result is %+v", got)
	}
}

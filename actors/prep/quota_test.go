package prep

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// quotaKit has the node /a, whose subtree may have so many nodes and bytes, itself counted.
func quotaKit(t *testing.T, nodes, bytes int) *kit {
	t.Helper()
	d := newKit(t, stage.PrepOptions{EnforceQuota: true})
	limits := fmt.Sprintf("count=-1,bytes=-1=;byteHardLimit=%d;countHardLimit=%d", bytes, nodes)
	for _, n := range [][2]string{
		{"/a", ""}, {messages.QuotaPath + "/a", ""},
		{messages.QuotaPath + "/a/" + messages.QuotaLimitNode, limits},
		{messages.QuotaPath + "/a/" + messages.QuotaStatNode, "count=0,bytes=0"},
	} {
		body := jute.CreateRequest{Path: n[0], Data: []byte(n[1]), ACL: actortest.OpenACL()}
		if code := d.code(messages.OpCreate, body.Append(nil, messages.OpCreate)); code != messages.ErrOK {
			t.Fatalf("create %s: %v", n[0], code)
		}
		d.apply()
	}
	return d
}

func TestQuotaDoesNotApplyToSystemNodes(t *testing.T) {
	d := newKit(t, stage.PrepOptions{EnforceQuota: true})
	const root = messages.SystemPath + "/stages"
	for _, n := range [][2]string{
		{root, ""}, {messages.QuotaPath + messages.SystemPath, ""}, {messages.QuotaPath + root, ""},
		{messages.QuotaPath + root + "/" + messages.QuotaLimitNode, "count=-1,bytes=-1=;byteHardLimit=1;countHardLimit=1"},
		{messages.QuotaPath + root + "/" + messages.QuotaStatNode, "count=0,bytes=0"},
		{root + "/a", "state"},
	} {
		body := jute.CreateRequest{Path: n[0], Data: []byte(n[1]), ACL: actortest.OpenACL()}
		if code := d.code(messages.OpCreate, body.Append(nil, messages.OpCreate)); code != messages.ErrOK {
			t.Fatalf("create %s: %v", n[0], code)
		}
		d.apply()
	}
}

// A write that follows a change of its quota is checked against the new limit, even if the tree has not applied that change yet.
func TestWriteWaitsForAChangeOfItsQuota(t *testing.T) {
	d := quotaKit(t, 5, -1)
	limits := messages.QuotaPath + "/a/" + messages.QuotaLimitNode
	if code := d.set(limits, "count=-1,bytes=-1=;countHardLimit=1", -1); code != messages.ErrOK {
		t.Fatal(code)
	}
	d.mustCreate("/unrelated", messages.QuotaPath+"/unrelated") // they do not wait
	body := actortest.CreateRequest("/a/x", actortest.OpenACL(), 0)
	write := []messages.Request{{Conn: 1, Session: kitSession, Op: messages.OpCreate, Body: body}}
	if d.prep.Validate(d.tree, write, d.now) != 0 || !d.prep.Crowded() {
		t.Fatal("a write is validated against the old limit")
	}
	d.apply()
	if code := d.create("/a/x", 0); code != messages.ErrQuotaExceeded {
		t.Errorf("a create above the new limit: %v", code)
	}
	failing := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpDelete, Record: jute.PathVersion{Path: limits, Version: -1}},
		{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/missing", Version: -1}},
	})
	if proposal, _ := d.validate(messages.Request{Conn: 1, Op: messages.OpMulti, Body: failing}); proposal != nil {
		t.Fatal("the multi succeeded")
	}
	if d.prep.Validate(d.tree, write, d.now) != 1 {
		t.Error("a write waits for a change that has failed")
	}
}

// A client that was told of a delete may use the room that it makes, however far the leader's own tree has got.
func TestPrepQuotaRoomOfADelete(t *testing.T) {
	d := quotaKit(t, 2, -1)
	deleted := (&jute.PathVersion{Path: "/a/x", Version: -1}).Append(nil)
	if code := d.create("/a/x", 0); code != messages.ErrOK {
		t.Fatal(code)
	}
	if code := d.create("/a/y", 0); code != messages.ErrQuotaExceeded {
		t.Errorf("a node too many: %v", code)
	}
	if code := d.code(messages.OpDelete, deleted); code != messages.ErrOK {
		t.Fatal(code)
	}
	if code := d.create("/a/y", 0); code != messages.ErrOK {
		t.Errorf("a node in the room of one whose deletion is proposed: %v", code)
	}
	if code := d.create("/a/z", 0); code != messages.ErrQuotaExceeded {
		t.Errorf("the room is used twice: %v", code)
	}
	if got := d.prep.beyondQuota; !slices.Equal(got, []string{"/a/y", "/a/z"}) {
		t.Errorf("rejected writes are counted at %v", got)
	}
	d.apply()
	multi := jute.AppendMulti(nil, []jute.MultiOp{
		{Op: messages.OpDelete, Record: jute.PathVersion{Path: "/a/y", Version: -1}},
		{Op: messages.OpCreate, Record: jute.CreateRequest{Path: "/a/z", ACL: actortest.OpenACL()}},
	})
	if code := d.code(messages.OpMulti, multi); code != messages.ErrQuotaExceeded {
		t.Errorf("room that the same multi makes: %v", code)
	}
	if code := d.create("/a/z", 0); code != messages.ErrQuotaExceeded {
		t.Errorf("room that a failed multi would have made: %v", code)
	}
}

// The quota is checked between other checks, and a multi has the result of the first operation that fails. That is why no
// stage before or behind prep could check it. The expected results are those of ZooKeeper 3.8.
func TestPrepQuotaAmongOtherChecks(t *testing.T) {
	d := quotaKit(t, 2, 5)
	if code := d.create("/a/x", 0); code != messages.ErrOK {
		t.Fatal(code)
	}
	d.apply()
	create := func(path, data string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path, Data: []byte(data), ACL: actortest.OpenACL()}}
	}
	over := (&jute.SetDataRequest{Path: "/a/x", Data: []byte("123456"), Version: 7}).Append(nil)
	if code := d.code(messages.OpSetData, over); code != messages.ErrQuotaExceeded {
		t.Errorf("over the quota, and not the version that is expected: %v", code)
	}
	if code := d.create("/a/none/y", 0); code != messages.ErrNoNode {
		t.Errorf("over the quota, and below a node that isn't there: %v", code)
	}
	for _, c := range []struct {
		ops  []jute.MultiOp
		want string
	}{
		{[]jute.MultiOp{create("/b", ""), create("/a/y", ""), create("/none/z", ""), create("/c", "")}, "[0 -125 -2 -2]"},
		{[]jute.MultiOp{create("/b", ""), create("/none/z", ""), create("/a/y", "")}, "[0 -101 -2]"},
	} {
		_, rejection := d.validate(messages.Request{Conn: 1, Session: kitSession, Op: messages.OpMulti, Body: jute.AppendMulti(nil, c.ops)})
		if rejection == nil {
			t.Fatal("a multi that goes beyond the quota is not rejected")
		}
		codes := make([]int32, len(rejection.Results))
		for i, code := range rejection.Results {
			codes[i] = int32(code)
		}
		if got := fmt.Sprint(codes); got != c.want {
			t.Errorf("results %s, want %s", got, c.want)
		}
	}
}

// As TestPrepLagProperty, with quotas.
func TestPrepQuotaLagProperty(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		prompt, lagging := quotaKit(t, 3, 10), quotaKit(t, 3, 10)
		for i := range rapid.IntRange(1, 60).Draw(rt, "writes") {
			if rapid.IntRange(0, 3).Draw(rt, "catch up") == 0 {
				lagging.apply()
			}
			r := drawQuotaWrite(rt)
			_, r1 := prompt.validate(r)
			prompt.apply()
			_, r2 := lagging.validate(r)
			if (r1 == nil) != (r2 == nil) || (r1 != nil && (r1.Err != r2.Err || fmt.Sprint(r1.Results) != fmt.Sprint(r2.Results))) {
				rt.Fatalf("write %d (%v): up to date says %+v, lagging says %+v", i, r.Op, r1, r2)
			}
		}
		lagging.apply()
		if prompt.tree.Digest() != lagging.tree.Digest() {
			rt.Fatal("the trees differ in the end")
		}
		if left := snapshotOf(lagging.prep).Quotas; len(left) != 0 {
			rt.Fatalf("the accounts are not even although everything is applied: %v", left)
		}
	})
}

func drawQuotaWrite(t *rapid.T) messages.Request {
	path := rapid.SampledFrom([]string{"/a/x", "/a/y", "/a/x/z", "/a/w"})
	data := rapid.SliceOfN(rapid.Byte(), 0, 6)
	r := messages.Request{Conn: 1, Session: kitSession}
	switch rapid.IntRange(0, 4).Draw(t, "op") {
	case 0:
		r.Op, r.Body = messages.OpDelete, (&jute.PathVersion{Path: path.Draw(t, "path"), Version: -1}).Append(nil)
	case 1:
		r.Op = messages.OpSetData
		r.Body = (&jute.SetDataRequest{Path: path.Draw(t, "path"), Data: data.Draw(t, "data"), Version: -1}).Append(nil)
	case 2:
		r.Op = messages.OpMulti
		r.Body = jute.AppendMulti(nil, []jute.MultiOp{
			{Op: messages.OpDelete, Record: jute.PathVersion{Path: path.Draw(t, "path"), Version: -1}},
			{Op: messages.OpCreate, Record: jute.CreateRequest{Path: path.Draw(t, "path"), Data: data.Draw(t, "data"), ACL: actortest.OpenACL()}},
		})
	default:
		create := jute.CreateRequest{Path: path.Draw(t, "path"), Data: data.Draw(t, "data"), ACL: actortest.OpenACL()}
		r.Op, r.Body = messages.OpCreate, create.Append(nil, messages.OpCreate)
	}
	return r
}

func TestQuotaThatIsNotEnforcedOnlyWarns(t *testing.T) {
	d := quotaKit(t, 1, 1)
	d.prep.opts.EnforceQuota = false
	open := actortest.OpenACL()
	limits := messages.QuotaPath + "/a/" + messages.QuotaLimitNode
	d.wantAll(messages.ErrOK, d.set(limits, "count=2,bytes=2=;byteHardLimit=1;countHardLimit=1", -1), d.createWith("/a/b", "xx", open))
	d.apply()
	d.wantAll(messages.ErrOK, d.set("/a/b", "xxx", -1), d.delete("/a/b", -1))
	var warnings []string
	d.prep.overQuota = func(_, what string, used, _ int64) { warnings = append(warnings, fmt.Sprint(what, used)) }
	d.wantAll(messages.ErrOK, d.createWith("/a/b", "xx", open), d.createWith("/a/c", "x", open))
	if !slices.Equal(warnings, []string{"count3", "bytes3"}) {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestQuotaCountsTheGrowthOfAMultiButNotItsSavings(t *testing.T) {
	set := func(path, data string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path, Data: []byte(data), Version: -1}}
	}
	create := func(path string) jute.MultiOp { return creation(messages.OpCreate, path, 0) }
	d := quotaKit(t, 2, 1)
	d.wantInMulti(messages.ErrQuotaExceeded, create("/a/b"), create("/a/c"))
	d.wantInMulti(messages.ErrOK, create("/a/b"))
	d.wantInMulti(messages.ErrQuotaExceeded, set("/a", "x"), set("/a/b", "x"))
	d.wantInMulti(messages.ErrQuotaExceeded, anyVersion(messages.OpDelete, "/a/b"), create("/a/c"))
	d.wantInMulti(messages.ErrOK, set("/a", "x"))
	d.wantInMulti(messages.ErrQuotaExceeded, set("/a", ""), set("/a/b", "x"))
}

func TestQuotaOfZeroBlocksOnlyGrowth(t *testing.T) {
	d := quotaKit(t, 0, 1)
	d.wantAll(messages.ErrQuotaExceeded, d.create("/a/b", 0))
	d.wantAll(messages.ErrOK, d.set("/a", "x", -1))
}

func TestOnlyWritesThatAQuotaMayCountWaitForItsChange(t *testing.T) {
	d := quotaKit(t, 1, 1)
	d.wantAll(messages.ErrOK, d.delete(messages.QuotaPath+"/a/"+messages.QuotaStatNode, -1))
	for op, want := range map[messages.OpCode]bool{
		messages.OpMulti: true, messages.OpCloseSession: true,
		messages.OpDelete: false, messages.OpSync: false, messages.OpCreateSession: false, messages.OpReconfig: false,
	} {
		if got := d.prep.waitsForQuota(&messages.Request{Op: op, Body: jute.AppendString(nil, "/other")}); got != want {
			t.Errorf("%v waits: %v", op, got)
		}
	}
}

func TestQuotaCountsEachWriteOnceWhileTheTreeIsAhead(t *testing.T) {
	d := quotaKit(t, 4, 100)
	d.mustCreate("/a/b", "/a/c")
	d.waiting = d.waiting[:1]
	applyUnnoticed(d)
	d.mustCreate("/a/d")
	d.wantAll(messages.ErrQuotaExceeded, d.create("/a/e", 0))
}

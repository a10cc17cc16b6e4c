package prep

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

func keeperKit(t *testing.T) *kit { return newKit(t, stage.PrepOptions{Keeper: stage.NewKeeper(true)}) }

func removal(path string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpRemoveRecursive, Record: jute.RemoveRecursiveRequest{Path: path, Limit: math.MaxUint32}}
}

func creation(op messages.OpCode, path string, flags int32) jute.MultiOp {
	return jute.MultiOp{Op: op, Record: jute.CreateRequest{Path: path, ACL: actortest.OpenACL(), Flags: flags}}
}

func anyVersion(op messages.OpCode, path string) jute.MultiOp {
	return jute.MultiOp{Op: op, Record: jute.PathVersion{Path: path, Version: -1}}
}

// keeperWrites returns one of each of Keeper's writes.
func keeperWrites(path string) []jute.MultiOp {
	return []jute.MultiOp{
		anyVersion(messages.OpCheckNotExists, path), creation(messages.OpCreateIfNotExists, path, 0), removal(path),
		{Op: messages.OpCheckStat, Record: jute.CheckStatRequest{Path: path}}, anyVersion(messages.OpTryRemove, path),
	}
}

func (d *kit) want(want messages.ErrCode, op jute.MultiOp) {
	d.t.Helper()
	if got := d.code(op.Op, actortest.RecordOf(op)); got != want {
		d.t.Errorf("%v %+v: got %v, want %v", op.Op, op.Record, got, want)
	}
}

func (d *kit) wantInMulti(want messages.ErrCode, ops ...jute.MultiOp) {
	d.t.Helper()
	if got := d.code(messages.OpMulti, jute.AppendMulti(nil, ops)); got != want {
		d.t.Errorf("multi %+v: got %v, want %v", ops, got, want)
	}
}

// All readers of the log depend on this.
func TestKeeperWritesAreRecordedAsZooKeeperOperations(t *testing.T) {
	d := keeperKit(t)
	for _, c := range []struct {
		op   jute.MultiOp
		want string
	}{
		{anyVersion(messages.OpCheckNotExists, "/a"), "multi, check"},
		{creation(messages.OpCreateIfNotExists, "/a", stage.FlagContainer), "createContainer"},
		{creation(messages.OpCreateIfNotExists, "/a", 0), "multi, check"},
		{creation(messages.OpCreateIfNotExists, "/a/b", 0), "create"},
		{creation(messages.OpCreateIfNotExists, "/a/c", stage.FlagEphemeral), "create"},
		{anyVersion(messages.OpTryRemove, "/a"), "multi, check"},
		{anyVersion(messages.OpTryRemove, "/a/b"), "delete"},
		{removal("/a"), "multi, delete /a/c, delete /a"},
		{removal("/a"), "multi, check"},
	} {
		d.want(messages.ErrOK, c.op)
		last := d.all[len(d.all)-1]
		got := last.Header.Op.String()
		if m, ok := last.Body.(*messages.MultiTxn); ok {
			for _, op := range m.Ops {
				got += strings.TrimSpace(fmt.Sprintf(", %v %s", op.Op, messages.TxnPath(op.Body)))
			}
		}
		if got != c.want {
			t.Errorf("%v %+v became %q, want %q", c.op.Op, c.op.Record, got, c.want)
		}
	}
	d.apply()
}

func TestKeeperWritesNeedAllMembers(t *testing.T) {
	without, mixed := newKit(t, stage.PrepOptions{}), keeperKit(t)
	mixed.prep.opts.Keeper.SetMembers(false)
	for _, op := range keeperWrites("/a") {
		without.want(messages.ErrUnimplemented, op)
		without.wantInMulti(messages.ErrMarshalling, op)
		mixed.want(messages.ErrUnimplemented, op)
		mixed.wantInMulti(messages.ErrUnimplemented, op)
	}
}

func TestKeeperWritesRejectBadRequests(t *testing.T) {
	d := keeperKit(t)
	d.mustCreate("/a")
	for _, op := range keeperWrites("/a/") {
		d.want(messages.ErrBadArguments, op)
		if body := actortest.RecordOf(op); d.code(op.Op, body[:len(body)-1]) != messages.ErrMarshalling {
			t.Errorf("a truncated %v is not reported as malformed", op.Op)
		}
	}
	for _, path := range []string{"/", messages.SystemPath, messages.QuotaPath, messages.ConfigPath, "", "a"} {
		d.want(messages.ErrBadArguments, removal(path))
		d.want(messages.ErrBadArguments, anyVersion(messages.OpTryRemove, path))
	}
	for _, flags := range []int32{-1, 2, 3, 5, 6, 7} {
		d.want(messages.ErrBadArguments, creation(messages.OpCreateIfNotExists, "/a", flags))
		d.wantInMulti(messages.ErrBadArguments, creation(messages.OpCreateIfNotExists, "/a", flags))
	}
	ephemeral := actortest.RecordOf(creation(messages.OpCreateIfNotExists, "/e", stage.FlagEphemeral))
	_, rejection := d.validate(messages.Request{Conn: 1, Local: true, Op: messages.OpCreateIfNotExists, Body: ephemeral})
	if rejection == nil || rejection.Err != messages.ErrEphemeralOnLocalSession {
		t.Errorf("an ephemeral node of a local session: %+v", rejection)
	}
	_ = d.code(messages.OpCloseSession, nil)
	for _, op := range keeperWrites("/missing") {
		d.want(messages.ErrSessionExpired, op)
	}
}

func TestKeeperPathIsReserved(t *testing.T) {
	d := keeperKit(t)
	for _, path := range []string{"/keeper", "/keeper/feature_flags", "/keeper/x/y"} {
		set := jute.MultiOp{Op: messages.OpSetData, Record: jute.SetDataRequest{Path: path}}
		for _, op := range append(keeperWrites(path), creation(messages.OpCreate, path, 0), anyVersion(messages.OpDelete, path), set) {
			d.want(messages.ErrBadArguments, op)
			d.wantInMulti(messages.ErrBadArguments, op)
		}
		d.wantInMulti(messages.ErrBadArguments, anyVersion(messages.OpCheck, path))
		acl := jute.SetACLRequest{Path: path, ACL: actortest.OpenACL()}
		if code := d.code(messages.OpSetACL, acl.Append(nil)); code != messages.ErrBadArguments {
			t.Errorf("setACL %s: %v", path, code)
		}
	}
	d.want(messages.ErrOK, creation(messages.OpCreate, "/keeperx", 0))
	d.want(messages.ErrOK, creation(messages.OpCreate, "/keeper", stage.FlagSequential))
	d.want(messages.ErrBadArguments, creation(messages.OpCreate, "/keeper/", stage.FlagSequential))
}

func TestStoredKeeperNodeIsWritableUntilDeleted(t *testing.T) {
	d := newKit(t, stage.PrepOptions{})
	d.mustCreate("/keeper", "/keeper/a")
	d.apply()
	d.prep = New(stage.PrepOptions{Keeper: stage.NewKeeper(true)}, actortest.Auth(t), d.tree.LastZxid(), nil)
	var logged error
	d.prep.OnLimit(func(_ *messages.Request, err error) { logged = err })
	d.mustCreate("/keeper/b")
	d.want(messages.ErrOK, removal("/keeper"))
	d.want(messages.ErrBadArguments, creation(messages.OpCreate, "/keeper", 0))
	if logged == nil || !strings.Contains(logged.Error(), "keeper.compatible") {
		t.Errorf("the log does not name the setting: %v", logged)
	}
	d.apply()
}

// A removal and the end of a session must not both delete an ephemeral node, whichever is proposed first.
func TestRemovalAndPendingCloseSession(t *testing.T) {
	const other = kitSession + 1
	for _, applied := range []bool{false, true} {
		for _, closeFirst := range []bool{false, true} {
			d := keeperKit(t)
			d.openSession(other)
			d.mustCreate("/a")
			d.validate(messages.Request{
				Conn: 2, Session: other, Op: messages.OpCreate, Body: actortest.CreateRequest("/a/e", actortest.OpenACL(), stage.FlagEphemeral),
			})
			if applied {
				d.apply()
			}
			steps := []func(){
				func() { d.want(messages.ErrOK, removal("/a")) },
				func() { d.validate(messages.Request{Conn: 2, Session: other, Op: messages.OpCloseSession}) },
			}
			if closeFirst {
				slices.Reverse(steps)
			}
			steps[0]()
			steps[1]()
			d.apply()
			if _, exists := d.tree.LookupString("/a"); exists || len(d.prep.pending.newChildren)+len(d.prep.pending.owning) > 0 {
				t.Errorf("applied %v, close first %v: /a exists: %v, overlay: %+v", applied, closeFirst, exists, d.prep.pending)
			}
		}
	}
}

func TestRemovalBeyondTheTransactionLimit(t *testing.T) {
	d := newKit(t, stage.PrepOptions{Keeper: stage.NewKeeper(true), MaxTxn: 1000})
	var logged error
	d.prep.OnLimit(func(_ *messages.Request, err error) { logged = err })
	d.mustCreate("/r", "/r/a", "/r/b")
	for i := range 8 {
		d.mustCreate(fmt.Sprint("/r/a/", i), fmt.Sprint("/r/b/", i))
	}
	d.apply()
	d.want(messages.ErrNotEmpty, removal("/r"))
	if logged == nil || !strings.Contains(logged.Error(), "smaller parts") {
		t.Errorf("the log names no remedy: %v", logged)
	}
	d.wantInMulti(messages.ErrNotEmpty, removal("/r/a"), removal("/r/b"))
	for _, path := range []string{"/r/a", "/r/b", "/r"} {
		d.want(messages.ErrOK, removal(path))
	}
	d.apply()
}

func TestRemovalFreesQuota(t *testing.T) {
	d := quotaKit(t, 3, -1)
	d.prep = New(stage.PrepOptions{EnforceQuota: true, Keeper: stage.NewKeeper(true)}, actortest.Auth(t), d.tree.LastZxid(), nil)
	d.mustCreate("/a/x", "/a/x/y")
	d.want(messages.ErrOK, creation(messages.OpCreateIfNotExists, "/a/x", 0))
	d.want(messages.ErrQuotaExceeded, creation(messages.OpCreateIfNotExists, "/a/z", 0))
	d.want(messages.ErrOK, removal("/a/x"))
	d.mustCreate("/a/1", "/a/2")
	d.want(messages.ErrQuotaExceeded, creation(messages.OpCreateIfNotExists, "/a/z", 0))
}

// Keeper's clients see /keeper as one more child of the root, so they must be able to check the Stat that they have read.
func TestCheckStatOfTheRoot(t *testing.T) {
	d := keeperKit(t)
	root, _ := d.tree.LookupString("/")
	q := jute.CheckStatRequest{Path: "/", Version: -1, Stat: root.Stat()}
	q.Stat.NumChildren++
	d.want(messages.ErrOK, jute.MultiOp{Op: messages.OpCheckStat, Record: q})
}

package prep

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

const testMemoryLimit = 200 << 10

func newMemoryKit(t *testing.T) (*kit, *int64) {
	limit := int64(testMemoryLimit)
	return newKit(t, stage.PrepOptions{MemoryLimit: func() int64 { return limit }, Keeper: stage.NewKeeper(true)}), &limit
}

func sizedCreate(path string, size int, flags int32) jute.CreateRequest {
	return jute.CreateRequest{Path: path, Data: make([]byte, size), ACL: actortest.OpenACL(), Flags: flags}
}

func (d *kit) createSized(op messages.OpCode, path string, size int, flags int32) messages.ErrCode {
	d.t.Helper()
	q := sizedCreate(path, size, flags)
	return d.code(op, q.Append(nil, op))
}

// fillMemory creates nodes of 1000 bytes until one is rejected, without applying them, and returns how many were accepted.
func (d *kit) fillMemory(op messages.OpCode, prefix string, flags int32) int {
	d.t.Helper()
	for n := range 1000 {
		switch code := d.createSized(op, fmt.Sprintf("%s%03d", prefix, n), 1000, flags); code {
		case messages.ErrOK:
		case messages.ErrQuotaExceeded:
			return n
		default:
			d.t.Fatal(code)
		}
	}
	d.t.Fatal("no create was rejected")
	return 0
}

func TestMemoryLimitCountsEachProposalOnce(t *testing.T) {
	d, _ := newMemoryKit(t)
	d.fillMemory(messages.OpCreate, "/n", 0)
	d.apply()
	if size := d.tree.MemorySize(); size < testMemoryLimit || size > testMemoryLimit+3000 {
		t.Errorf("the tree takes %d bytes with a limit of %d", size, testMemoryLimit)
	}
	for i := range 10 {
		_ = d.delete(fmt.Sprintf("/n%03d", i), -1)
	}
	// The tree applies the deletes before prep is notified.
	applyUnnoticed(d)
	if n := d.fillMemory(messages.OpCreate, "/m", 0); n < 9 || n > 10 {
		t.Errorf("10 deletes made room for %d nodes", n)
	}
}

func applyUnnoticed(d *kit) {
	original := d.prep
	d.prep = New(stage.PrepOptions{}, original.auth, 0, nil)
	d.applyWaiting()
	d.prep = original
}

func TestWritesAtTheMemoryLimit(t *testing.T) {
	const full, ok = messages.ErrQuotaExceeded, messages.ErrOK
	d, limit := newMemoryKit(t)
	d.fillMemory(messages.OpCreate, "/n", 0)
	d.apply()
	setACL := func(acl []messages.ACL) messages.ErrCode {
		q := jute.SetACLRequest{Path: "/n001", ACL: acl, Version: -1}
		return d.code(messages.OpSetACL, q.Append(nil))
	}
	put := jute.PutRequest{Path: "/put", ACL: actortest.OpenACL(), Mode: jute.PutNew}
	_, putResult := d.validate(messages.Request{
		Conn: 1, Op: messages.OpPut, Body: put.Append(nil), Identities: []messages.Identity{{Scheme: messages.SchemeSuper}},
	})
	own := sizedCreate("/own", 10, 0)
	_, ownResult := d.validate(messages.Request{Op: messages.OpCreate, Body: own.Append(nil, messages.OpCreate)})
	if putResult == nil || putResult.Err != full || ownResult != nil {
		t.Errorf("a put: %v; the server's own write: %v", putResult, ownResult)
	}
	d.openSession(kitSession + 1)
	for _, c := range []struct {
		name      string
		got, want messages.ErrCode
	}{
		{"create", d.create("/new", 0), full},
		{"create an existing node", d.create("/n000", 0), messages.ErrNodeExists},
		{"createIfNotExists", d.createSized(messages.OpCreateIfNotExists, "/new", 0, 0), full},
		{"createIfNotExists of an existing node", d.createSized(messages.OpCreateIfNotExists, "/n000", 0, 0), ok},
		{"larger value", d.set("/n000", strings.Repeat("x", 1001), -1), full},
		{"value of the same size", d.set("/n000", strings.Repeat("x", 1000), 0), ok},
		{"smaller value", d.set("/n000", strings.Repeat("x", 999), 1), ok},
		{"new ACL", setACL(messages.WorldACL(messages.PermAdmin)), full},
		{"ACL of another node", setACL(messages.WorldACL(messages.PermRead)), ok},
		{"large ephemeral", d.createSized(messages.OpCreate, "/large", 5000, stage.FlagEphemeral), full},
		{"small ephemeral", d.create("/lock", stage.FlagEphemeral), ok},
		{"container", d.createSized(messages.OpCreateContainer, "/locks", 0, stage.FlagContainer), ok},
		{"delete", d.delete("/n002", -1), ok},
		{"another delete", d.delete("/n003", -1), ok},
		{"create after the deletes", d.create("/new", 0), ok},
		{"value far above the limit", d.set("/new", strings.Repeat("x", 20_000), -1), full},
	} {
		if c.got != c.want {
			t.Errorf("%s: %v, want %v", c.name, c.got, c.want)
		}
	}
	*limit = 0
	if code := d.set("/new", strings.Repeat("x", 20_000), -1); code != ok {
		t.Errorf("without a limit: %v", code)
	}
}

func TestMultiIsLimitedByItsNetGrowth(t *testing.T) {
	d, _ := newMemoryKit(t)
	d.fillMemory(messages.OpCreate, "/n", 0)
	multi := func(size int) *messages.Completion {
		_, rejection := d.validate(messages.Request{Conn: 1, Op: messages.OpMulti, Body: jute.AppendMulti(nil, []jute.MultiOp{
			{Op: messages.OpCheck, Record: jute.PathVersion{Path: "/n000", Version: -1}},
			{Op: messages.OpCreate, Record: sizedCreate("/m000", size, 0)},
			{Op: messages.OpDelete, Record: jute.PathVersion{Path: "/n000", Version: -1}},
		})})
		return rejection
	}
	c := multi(1100)
	if c == nil || !slices.Equal(c.Results, []messages.ErrCode{0, messages.ErrQuotaExceeded, messages.ErrRuntimeInconsistency}) {
		t.Fatalf("a multi that grows the tree: %+v", c)
	}
	if keeper, ok := stage.RejectedForMemory(c); !ok || keeper.Err != messages.ErrOutOfMemory || keeper.Results[1] != messages.ErrOutOfMemory {
		t.Errorf("the result for ClickHouse: %+v", keeper)
	}
	if c := multi(1000); c != nil {
		t.Errorf("a multi that replaces a node: %+v", c)
	}
}

func TestReserveForEphemeralsIsBounded(t *testing.T) {
	d, limit := newMemoryKit(t)
	d.fillMemory(messages.OpCreate, "/n", 0)
	containers := d.fillMemory(messages.OpCreateContainer, "/c", stage.FlagContainer)
	ephemerals := d.fillMemory(messages.OpCreate, "/e", stage.FlagEphemeral)
	d.apply()
	if size := d.tree.MemorySize(); containers == 0 || ephemerals == 0 || size > testMemoryLimit*106/100 {
		t.Errorf("%d containers and %d ephemerals, %d bytes", containers, ephemerals, size)
	}
	_ = d.code(messages.OpCloseSession, nil)
	d.apply()
	d.openSession(kitSession)
	*limit /= 2
	if n := d.fillMemory(messages.OpCreate, "/e", stage.FlagEphemeral); n == 0 || n > 5 {
		t.Errorf("%d ephemerals in a tree of twice the limit", n)
	}
}

func TestWithdrawnProposalsTakeNoMemory(t *testing.T) {
	d, _ := newMemoryKit(t)
	before := d.prep.speculate()
	first := d.fillMemory(messages.OpCreate, "/n", 0)
	d.prep.withdraw(before)
	if second := d.fillMemory(messages.OpCreate, "/n", 0); second != first {
		t.Errorf("%d nodes fit after %d were withdrawn", second, first)
	}
}

func TestSessionsOfOneUserShareTheReserve(t *testing.T) {
	d, _ := newMemoryKit(t)
	d.fillMemory(messages.OpCreate, "/n", 0)
	session := kitSession
	leak := func(user string) (made int) {
		session++
		d.as(identityOf(user)).openSession(session)
		for ; ; made++ {
			body := actortest.CreateRequest(fmt.Sprintf("/%d-%d", session, made), actortest.OpenACL(), stage.FlagEphemeral)
			if _, rejection := d.validate(messages.Request{Conn: 1, Session: session, Op: messages.OpCreate, Body: body}); rejection != nil {
				return made
			}
		}
	}
	first := leak("red")
	if first == 0 || leak("red") == 0 {
		t.Error("one session has taken the share of its user")
	}
	for range 8 {
		leak("red")
	}
	if red, blue := leak("red"), leak("blue"); red != 0 || blue < 3 {
		t.Errorf("%d more locks for the user that leaks, and %d for another", red, blue)
	}
	d.validate(messages.Request{Conn: 1, Session: kitSession + 1, Op: messages.OpCloseSession})
	d.apply()
	if leak("red") == 0 {
		t.Error("a closed session still counts")
	}
}

func TestNamesWithinAQuotaLeaveMemoryForNeighbors(t *testing.T) {
	for _, flags := range []int32{0, stage.FlagEphemeral} {
		for _, length := range []int{1, 700, 5000} {
			if flags != 0 && length <= maxUsualName {
				continue // these may be locks
			}
			d := quotaKit(t, -1, 1000)
			d.prep.opts.MemoryLimit = func() int64 { return testMemoryLimit }
			for i := 0; d.createSized(messages.OpCreate, fmt.Sprintf("/a/%0*d", length, i), 0, flags) == messages.ErrOK; i++ {
				d.apply()
			}
			if n := d.fillMemory(messages.OpCreate, "/n", 0); n < 10 || n > 25 {
				t.Errorf("flags %d, names of %d bytes: %d nodes of a neighbor fit", flags, length, n)
			}
		}
	}
}

func TestShortNamesAfterLongOnes(t *testing.T) {
	d := quotaKit(t, -1, 1000)
	d.prep.opts.MemoryLimit = func() int64 { return testMemoryLimit }
	var logged error
	d.prep.overLimit = func(_ *messages.Request, err error) { logged = err }
	for i := range 100 {
		_ = d.createSized(messages.OpCreate, fmt.Sprintf("/a/%03000d", i), 0, 0)
	}
	for _, state := range []string{"proposed", "applied"} {
		if d.createSized(messages.OpCreate, "/a/"+state, 0, 0) == messages.ErrOK || !strings.Contains(fmt.Sprint(logged), "byte quota") {
			t.Errorf("the long names are %s: accepted, or logged as %v", state, logged)
		}
		d.apply()
	}
}

func TestSubtreeOfEmptyNodesKeepsItsLocks(t *testing.T) {
	d := quotaKit(t, -1, 1000)
	d.prep.opts.MemoryLimit = func() int64 { return testMemoryLimit }
	for i := range 400 {
		_ = d.createSized(messages.OpCreate, fmt.Sprintf("/a/%d", i), 0, 0)
	}
	d.fillMemory(messages.OpCreate, "/n", 0)
	d.wantAll(messages.ErrOK, d.createSized(messages.OpCreateContainer, "/a/locks", 0, stage.FlagContainer),
		d.createSized(messages.OpCreate, "/a/locks/1", 0, stage.FlagEphemeral))
}

func TestLoansCountOnlyWhatWasBorrowed(t *testing.T) {
	d, limit := newMemoryKit(t)
	d.as(identityOf("red"))
	for i := range 20 {
		_ = d.create(fmt.Sprintf("/e%d", i), stage.FlagEphemeral)
	}
	d.fillMemory(messages.OpCreate, "/n", 0)
	d.wantAll(messages.ErrOK, d.create("/lock", stage.FlagEphemeral))
	if held := d.prep.memory.borrowers.totals["red"]; held.count != 1 || held.bytes > 200 {
		t.Errorf("one lock counts as %+v", held)
	}
	*limit *= 2
	d.mustCreate("/later")
	if len(d.prep.memory.borrowers.loans) != 0 {
		t.Error("the loans outlive the shortage")
	}
}

func TestFewLoansAreCheckedAtOnce(t *testing.T) {
	d, _ := newMemoryKit(t)
	d.prep.pending.tree = d.tree
	b := &borrowers{}
	for closed := range messages.SessionID(2 * loansPerCheck) {
		b.add("red", closed+1, 100, &holder{nodeBytes: 100})
	}
	for _, left := range []int64{loansPerCheck, 0} {
		if held := b.others("red", 0, d.prep.pending); held != (usage{left, 100 * left, 0}) || len(b.loans) != int(left) {
			t.Errorf("%+v in %d loans, want %d", held, len(b.loans), left)
		}
	}
}

package tests_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// eachItem returns a function stage that calls f for each item.
func eachItem(id string, place custom.Place, f func(*custom.Item)) custom.Spec {
	return custom.Spec{ID: id, Place: place, Subtrees: true, New: func(*custom.Env) (custom.Stage, error) {
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				f(&batch[i])
			}
			return batch
		}), nil
	}}
}

// wrapValues encloses each value of a write in name( and ).
func wrapValues(name string) func(*custom.Item) {
	return func(item *custom.Item) {
		for k, c := range item.Changes() {
			if c.Op == messages.OpCreate || c.Op == messages.OpSetData {
				item.ReplaceData(k, []byte(name+"("+string(c.Data)+")"))
			}
		}
	}
}

func expectValue(t *testing.T, c *stagetest.Client, path, want string) {
	t.Helper()
	if got, code := c.Get(path); got != want || code != messages.ErrOK {
		t.Errorf("%s: got %.80q (%v), want %.80q", path, got, code, want)
	}
}

func expectCode(t *testing.T, what string, got, want messages.ErrCode) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func mustDo(t *testing.T, c *stagetest.Client, op messages.OpCode, body []byte) *jute.Decoder {
	t.Helper()
	reply, ok := c.Do(op, body)
	if !ok || reply.Err != messages.ErrOK {
		t.Fatalf("%v: answered %v, %v, %v", op, ok, reply.Err, reply.Rejection)
	}
	return new(jute.NewDecoder(reply.Body))
}

func createOf(op messages.OpCode, path, data string, flags int32) jute.MultiOp {
	r := jute.CreateRequest{Path: path, Data: []byte(data), ACL: messages.WorldACL(messages.PermAll), Flags: flags}
	return jute.MultiOp{Op: op, Record: r}
}

// bodyOf encodes an operation as a request of its own.
func bodyOf(op jute.MultiOp) []byte {
	const headerSize = 9
	multi := jute.AppendMulti(nil, []jute.MultiOp{op})
	return multi[headerSize : len(multi)-headerSize]
}

func TestReplaceDataInEveryFormOfWrite(t *testing.T) {
	for _, first := range []custom.Place{custom.BeforeRequest, custom.BeforePrep} {
		e := stagetest.NewEnsemble(t, stagetest.Options{KeeperCompatible: true},
			eachItem("a", first, wrapValues("a")), eachItem("b", custom.BeforePrep, wrapValues("b")))
		c := e.Followers()[0].Connect()
		for path, op := range map[string]jute.MultiOp{
			"/create":    createOf(messages.OpCreate, "/create", "v", 0),
			"/ephemeral": createOf(messages.OpCreate2, "/ephemeral", "v", stage.FlagEphemeral),
			"/container": createOf(messages.OpCreateContainer, "/container", "v", stage.FlagContainer),
			"/absent":    createOf(messages.OpCreateIfNotExists, "/absent", "v", 0),
		} {
			mustDo(t, c, op.Op, bodyOf(op))
			expectValue(t, c, path, "b(a(v))")
		}
		path, _ := c.CreateSequential("/create/n", "sequential")
		expectValue(t, c, path, "b(a(sequential))")
		expectCode(t, "set", c.Set("/create", "set"), messages.ErrOK)
		expectValue(t, c, "/create", "b(a(set))")

		expectCode(t, "multi", c.Multi(
			stagetest.CheckOp("/create", 1), stagetest.CreateOp("/m", "1"), stagetest.DeleteOp(path),
			keeperWrite(messages.OpRemoveRecursive, "/absent"), createOf(messages.OpCreateIfNotExists, "/n", "2", 0),
			keeperWrite(messages.OpCheckNotExists, "/x"), stagetest.SetOp("/create", "3"),
		), messages.ErrOK)
		expectValue(t, c, "/m", "b(a(1))")
		expectValue(t, c, "/n", "b(a(2))")
		expectValue(t, c, "/create", "b(a(3))")

		d := mustDo(t, c, messages.OpExists, (&jute.PathWatch{Path: []byte("/m")}).Append(nil))
		guard := jute.Guard{Czxid: jute.DecodeStat(d).Czxid, Aversion: -1, Creates: -1}
		set := jute.SetDataRequest{Path: "/m", Data: []byte("guarded"), Version: jute.GuardedVersion}
		if stat := jute.DecodeStat(mustDo(t, c, messages.OpSetData, guard.Append(set.Append(nil)))); stat.DataLength != 13 {
			t.Errorf("got dataLength %d, want the length of the stored value", stat.DataLength)
		}
		expectValue(t, c, "/m", "b(a(guarded))")

		expectCode(t, "a reserved node", c.Create("/zookeeper/quota/m", "count=1"), messages.ErrOK)
		expectValue(t, c, "/zookeeper/quota/m", "count=1")
	}
}

func TestWriteIsReplacedOnceAfterAPanic(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{}, eachItem("a", custom.BeforePrep, func(item *custom.Item) {
		if wrapValues("a")(item); item.Path() == "/poison" {
			panic("poison")
		}
	}))
	c := s.Connect()
	startCreates(s, c, "/first", "/poison", "/last")
	expectReplies(t, s, c, messages.ErrOK, messages.ErrSystemError, messages.ErrOK)
	for _, path := range []string{"/first", "/last"} {
		if got, _ := c.Get(path); strings.Count(got, "a(") != 1 {
			t.Errorf("%s: got %q, want one replacement", path, got)
		}
	}
}

func TestInvalidReplacementRejectsTheWrite(t *testing.T) {
	spec := eachItem("a", custom.BeforePrep, func(item *custom.Item) {
		for k, c := range item.Changes() {
			switch messages.BaseName(c.Path) {
			case "index":
				item.ReplaceData(k+1, nil)
			case "huge":
				item.ReplaceData(k, make([]byte, jute.DefaultFrameLimit))
			case "large", "deleted":
				item.ReplaceData(k, bytes.Repeat([]byte("x"), 900_000))
			}
		}
	})
	spec.Policy = custom.PassOn
	c := stagetest.New(t, stagetest.Options{}, spec).Connect()
	expectCode(t, "a large value", c.Create("/large", ""), messages.ErrOK)
	set := stagetest.SetOp("/large", "")
	for reason, test := range map[string]struct {
		ops  []jute.MultiOp
		code messages.ErrCode
	}{
		"at index 1":              {[]jute.MultiOp{stagetest.CreateOp("/index", "")}, messages.ErrSystemError},
		"which has none":          {[]jute.MultiOp{stagetest.DeleteOp("/deleted")}, messages.ErrSystemError},
		"value has 1048575 bytes": {[]jute.MultiOp{stagetest.CreateOp("/huge", "")}, messages.ErrBadArguments},
		"request has":             {[]jute.MultiOp{set, set, set}, messages.ErrBadArguments},
	} {
		expectCode(t, reason, c.Multi(test.ops...), test.code)
		if got := c.Rejection(); got == nil || !strings.Contains(got.Reason, reason) {
			t.Errorf("got the rejection %v, want %q", got, reason)
		}
	}
}

func TestReplaceDataAfterValidationFailsTheStage(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{}, eachItem("a", custom.BeforeProposal, wrapValues("a")))
	expectCode(t, "create", s.Connect().Create("/n", "v"), messages.ErrSystemError)
	if status, _ := s.Status("a"); !strings.Contains(status.LastFailure, "use the hook point BeforePrep") {
		t.Errorf("got the failure %q", status.LastFailure)
	}
}

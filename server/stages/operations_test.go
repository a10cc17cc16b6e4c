package stages_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

// The tests in this file send a sample of every operation through a server. Each failure names the code that must handle the operation.

// forEachSample runs a subtest for each operation. It omits the handshake, pings and authentication, which need no sample.
func forEachSample(t *testing.T, test func(t *testing.T, op messages.OpCode, s sample)) {
	t.Helper()
	samples := operationSamples()
	for _, op := range messages.OpCodes() {
		if s, ok := samples[op]; ok {
			t.Run(op.String(), func(t *testing.T) { test(t, op, s) })
		} else if !slices.Contains([]messages.OpCode{messages.OpCreateSession, messages.OpPing, messages.OpAuth, messages.OpSASL}, op) {
			t.Errorf("%v has no sample in server/stages/operation_samples_test.go", op)
		}
	}
}

// prepare creates the nodes and the watch that the samples expect.
func prepare(t *testing.T, s *stagetest.Server) *stagetest.Client {
	t.Helper()
	c := s.Connect()
	container := jute.CreateRequest{Path: sampleContainer, ACL: messages.WorldACL(messages.PermAll), Flags: stage.FlagContainer}
	code := c.Multi(
		stagetest.CreateOp("/tenant", ""), stagetest.CreateOp(sampleNode, ""), jute.MultiOp{Op: messages.OpCreateContainer, Record: container})
	if code != messages.ErrOK {
		t.Fatalf("cannot create the sample nodes: %v", code)
	}
	send(t, c, messages.OpGetData, (&jute.PathWatch{Path: []byte(sampleNode), Watch: true}).Append(nil))
	return c
}

func send(t *testing.T, c *stagetest.Client, op messages.OpCode, body []byte) stagetest.Reply {
	t.Helper()
	r, ok := c.Do(op, body)
	if !ok {
		t.Fatalf("%v got no reply; see actors/connection/connection.go and actors/request/processor.go", op)
	}
	return r
}

func keeperOptions(settings map[string]string) stagetest.Options {
	return stagetest.Options{KeeperCompatible: true, Settings: settings}
}

// The request goes to a follower, so a write also has to pass the encodings between servers.
func TestEveryOperationIsExecuted(t *testing.T) {
	forEachSample(t, func(t *testing.T, op messages.OpCode, s sample) {
		executor, encoder := "actors/final/read.go", "actors/final/read.go"
		if op.IsWrite() {
			executor, encoder = "actors/prep/processor.go", "actors/final/write.go"
		}
		r := send(t, prepare(t, stagetest.NewEnsemble(t, keeperOptions(nil)).Followers()[0]), op, s.body)
		if r.Err != s.code {
			t.Fatalf("the result of %v is %q, want %q; see %s", op, r.Err, s.code, executor)
		}
		d := jute.NewDecoder(r.Body)
		if r.Err == messages.ErrOK && s.reply != nil {
			s.reply(&d)
		}
		if d.Err() != nil || len(d.Rest()) > 0 {
			t.Errorf("the reply to %v is malformed: %x; see %s", op, r.Body, encoder)
		}
	})
}

func TestEveryOperationInAMulti(t *testing.T) {
	forEachSample(t, func(t *testing.T, op messages.OpCode, s sample) {
		body, multi := multiOf(op, s.body), messages.OpMulti
		d := jute.NewDecoder(body)
		var parts []jute.MultiOp
		if op.IsWrite() {
			parts = jute.DecodeMulti(&d, false)
		} else {
			parts, multi = jute.DecodeKeeperMultiRead(&d), messages.OpMultiRead
		}
		if accepted := d.Err() == nil; accepted != s.inMulti {
			t.Fatalf("a %v accepts %v: %v, want %v; see messages/jute/multi.go and messages/jute/keeper_read.go", multi, op, accepted, s.inMulti)
		}
		if !s.inMulti {
			return
		}
		if !bytes.Equal(jute.AppendMulti(nil, parts), body) {
			t.Errorf("AppendMulti in messages/jute/multi.go does not encode %v", op)
		}
		c := prepare(t, stagetest.New(t, keeperOptions(nil)))
		// This operation identifies a client of Keeper, whose multiReads may contain more than ZooKeeper's.
		send(t, c, messages.OpFilteredList, operationSamples()[messages.OpFilteredList].body)
		r := send(t, c, multi, body)
		d = jute.NewDecoder(r.Body)
		var codes []messages.ErrCode
		if op.IsWrite() {
			for _, result := range jute.DecodeMultiResults(&d) {
				codes = append(codes, result.Err)
			}
		} else {
			for _, result := range jute.DecodeKeeperReadResults(&d) {
				codes = append(codes, result.Err)
			}
		}
		if op == messages.OpCheck {
			s.code = messages.ErrOK
		}
		if d.Err() != nil || !slices.Equal(codes, []messages.ErrCode{s.code}) {
			t.Errorf("a %v with %v has the results %q (%v, %v); see actors/prep/multi.go and actors/final", multi, op, codes, r.Err, d.Err())
		}
	})
}

// A stage that guards a subtree must receive every request for that subtree, in a form that it can inspect and reject.
func TestEveryOperationIsVisibleToStages(t *testing.T) {
	forEachSample(t, func(t *testing.T, op messages.OpCode, s sample) {
		if s.path == "" {
			return
		}
		var armed bool
		var seen []custom.Item
		guard := custom.Spec{
			ID: "guard", Help: "Rejects requests.", Place: custom.BeforeRequest, Policy: custom.PassOn, Subtrees: true,
			Filter: func(custom.Settings) custom.Filter {
				return custom.Filter{Ops: []messages.OpCode{op}, Paths: []string{"/tenant"}}
			},
			New: func(*custom.Env) (custom.Stage, error) {
				return custom.StageFunc(func(batch []custom.Item) []custom.Item {
					for i := 0; armed && i < len(batch); i++ {
						batch[i].Reject(messages.ErrQuotaExceeded, "guarded")
						seen = append(seen, batch[i])
					}
					return batch
				}), nil
			},
		}
		c := prepare(t, stagetest.New(t, keeperOptions(nil), guard))
		armed = true
		r := send(t, c, op, s.body)
		if len(seen) != 1 {
			t.Fatalf("a Filter for %v selected %d items, want 1; see actors/custom/filter.go", op, len(seen))
		}
		item := &seen[0]
		if item.Op().IsKeeper() {
			t.Errorf("%v reaches the stage untranslated; see actors/custom/keeper.go", op)
		}
		if item.Path() != s.path {
			t.Errorf("Item.Path of %v is %q, want %q; see actors/custom/item_changes.go", op, item.Path(), s.path)
		}
		if !slices.ContainsFunc(item.Accesses(), func(a custom.Access) bool { return a.Path == s.path }) {
			t.Errorf("Item.Accesses of %v is %v; see actors/custom/item_access.go", op, item.Accesses())
		}
		if changes := item.Changes(); (len(changes) > 0) != op.IsWrite() {
			t.Errorf("Item.Changes of %v is %v; see requestChanges in actors/custom/item_changes.go", op, changes)
		}
		if r.Err != messages.ErrQuotaExceeded && op != messages.OpCheck {
			t.Errorf("the result of a rejected %v is %q; see rejectable in actors/custom/item.go", op, r.Err)
		}
	})
}

func TestEveryOperationIsRateLimited(t *testing.T) {
	forEachSample(t, func(t *testing.T, op messages.OpCode, s sample) {
		if s.path == "" || op == messages.OpCheck { // a check outside a multi closes the connection
			return
		}
		// The two requests of prepare use up the burst.
		c := prepare(t, stagetest.New(t, keeperOptions(map[string]string{"rate": "1", "burst": "2", "wait": "0"}), stages.RateLimit()))
		if r := send(t, c, op, s.body); r.Err != messages.ErrThrottledOp {
			t.Errorf("%v does not count toward its tenant's rate: the result is %q; see tenants in server/stages/ratelimit.go", op, r.Err)
		}
	})
}

func TestEveryOperationIsAudited(t *testing.T) {
	forEachSample(t, func(t *testing.T, op messages.OpCode, s sample) {
		file := filepath.Join(t.TempDir(), "audit.log")
		lines := func() int {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			return bytes.Count(text, []byte("\n"))
		}
		c := prepare(t, stagetest.New(t, keeperOptions(map[string]string{"file": file}), stages.Audit()))
		before := lines()
		send(t, c, op, s.body)
		// A check changes nothing, and AuditSessions logs the end of a session.
		want := op.IsWrite() && op.Equivalent() != messages.OpCheck && op != messages.OpCloseSession
		if logged := lines() > before; logged != want {
			t.Errorf("%v is in the audit log: %v, want %v; see server/stages/audit.go", op, logged, want)
		}
	})
}

func TestRateLimitCountsEveryTenantOfAMulti(t *testing.T) {
	settings := map[string]string{"prefix": "/t", "rate": "1", "wait": "0"}
	c := stagetest.New(t, stagetest.Options{Settings: settings}, stages.RateLimit()).Connect()
	c.Get("/t/z")
	read := func(path string) jute.MultiOp {
		return jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}}
	}
	body := jute.AppendMulti(nil, []jute.MultiOp{read("/"), read("/t/z")})
	if r := send(t, c, messages.OpMultiRead, body); r.Err != messages.ErrThrottledOp {
		t.Errorf("multiRead: %v", r.Err)
	}
	if code := c.Multi(stagetest.SetOp("/t/a", ""), stagetest.SetOp("/t/z", "")); code != messages.ErrThrottledOp {
		t.Errorf("multi: %v", code)
	}
	if _, code := c.Get("/t/a"); code != messages.ErrNoNode {
		t.Errorf("the rejected multi has cost its other tenant a token: %v", code)
	}
	watches := jute.SetWatches{Data: []string{"/t/z"}, Exist: []string{}, Child: []string{}}
	if r := send(t, c, messages.OpSetWatches, watches.Append(nil, messages.OpSetWatches)); r.Err != messages.ErrOK {
		t.Errorf("restoring watches: %v", r.Err)
	}
}

func TestRateLimitCountsRequestsThatCoverAllTenants(t *testing.T) {
	for _, root := range []string{"/", "/t"} {
		settings := map[string]string{"prefix": "/t", "rate": "1", "wait": "0"}
		c := stagetest.New(t, stagetest.Options{Settings: settings}, stages.RateLimit()).Connect()
		c.Create("/t", "")
		for _, want := range []messages.ErrCode{messages.ErrOK, messages.ErrThrottledOp} {
			if r := send(t, c, messages.OpWalk, (&jute.WalkRequest{Path: root, Data: true}).Append(nil)); r.Err != want {
				t.Errorf("walk of %s: %v, want %v", root, r.Err, want)
			}
		}
		if _, code := c.Get("/t"); code != messages.ErrOK {
			t.Errorf("a plain read of the prefix: %v", code)
		}
	}
}

func TestRateLimitTellsDigestPasswordsApart(t *testing.T) {
	settings := map[string]string{"by": "identity", "rate": "1", "wait": "0"}
	s := stagetest.New(t, stagetest.Options{Settings: settings}, stages.RateLimit())
	for _, step := range []struct {
		passwords []string
		want      messages.ErrCode
	}{
		{[]string{"wrong"}, messages.ErrOK}, {[]string{"wrong"}, messages.ErrThrottledOp},
		{[]string{"right"}, messages.ErrOK}, {[]string{"other", "right"}, messages.ErrThrottledOp},
	} {
		c := s.Connect()
		for _, password := range step.passwords {
			if code := c.Login("alice", password); code != messages.ErrOK {
				t.Fatal(code)
			}
		}
		if _, code := c.Get("/"); code != step.want {
			t.Errorf("with the passwords %v: %v, want %v", step.passwords, code, step.want)
		}
		if by := c.Rejection(); by != nil && !strings.HasPrefix(by.Reason, `tenant "digest:alice" `) {
			t.Errorf("the reason is %q", by.Reason)
		}
	}
}

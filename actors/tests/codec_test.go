package tests_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// prefixCodec stores the values below /app with a prefix, and fails on a value that lacks it.
func prefixCodec(id, prefix string) custom.Spec {
	encode := func(_ string, data []byte) ([]byte, error) {
		if string(data) == "forbidden" {
			return nil, fmt.Errorf("not allowed: %w", messages.ErrNoAuth)
		}
		return append([]byte(prefix), data...), nil
	}
	decode := func(_ string, data []byte) ([]byte, error) {
		plain, ok := bytes.CutPrefix(data, []byte(prefix))
		if !ok || string(plain) == "corrupt" {
			return nil, errors.New("cannot decode")
		}
		if string(plain) == "panic" {
			panic("decoding failed")
		}
		plain = bytes.Clone(plain)
		clear(data) // must not reach the tree
		return plain, nil
	}
	return custom.Codec{ID: id, Path: "/app", New: func(*custom.Env) (_, _ custom.Transform, _ error) { return encode, decode, nil }}.Spec()
}

// redactor hides the values below /app from all clients but the user ann.
func redactor() custom.Spec {
	spec := eachItem("redact", custom.BeforeReply, func(item *custom.Item) {
		if slices.ContainsFunc(item.Identities(), func(id messages.Identity) bool { return strings.HasPrefix(id.ID, "ann:") }) {
			return
		}
		for k, v := range item.Values() {
			item.ReplaceValue(k, fmt.Appendf(nil, "%s has %d bytes", v.Path, len(v.Data)))
		}
	})
	spec.Values = true
	spec.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/app"}} }
	return spec
}

func getOf(path string) jute.MultiOp {
	return jute.MultiOp{Op: messages.OpGetData, Record: jute.PathWatch{Path: []byte(path)}}
}

// sampleValues are on both sides of the size from which replies share the tree's memory.
var sampleValues = map[string]string{
	"/app": "root", "/app/a": "small", "/app/b": strings.Repeat("b", 40_000), "/app/c": "", "/app/c/d": strings.Repeat("d", 16<<10-2),
	"/other": "outside", "/other/large": strings.Repeat("o", 20_000),
}

var samplePaths = []string{"/app", "/other", "/app/a", "/app/b", "/other/large", "/app/c", "/app/c/d"}

func createSamples(t *testing.T, c *stagetest.Client) {
	t.Helper()
	for _, path := range samplePaths {
		expectCode(t, path, c.Create(path, sampleValues[path]), messages.ErrOK)
	}
}

// expectReads reads the samples with every request that returns values. Afterward the server treats the client as ClickHouse.
func expectReads(t *testing.T, c *stagetest.Client, want func(path string) string) {
	t.Helper()
	check := func(form, path string, data []byte, stat *messages.Stat) {
		t.Helper()
		if _, ok := sampleValues[path]; ok && (string(data) != want(path) || stat != nil && int(stat.DataLength) != len(data)) {
			t.Errorf("%s of %s: got %.40q (%d bytes, %+v), want %.40q", form, path, data, len(data), stat, want(path))
		}
	}
	var reads []jute.MultiOp
	for _, path := range samplePaths {
		reply := jute.DecodeDataReply(mustDo(t, c, messages.OpGetData, bodyOf(getOf(path))))
		check("getData", path, reply.Data, &reply.Stat)
		reads = append(reads, getOf(path), getOf("/app/missing"))
	}
	results := jute.DecodeMultiResults(mustDo(t, c, messages.OpMultiRead, jute.AppendMulti(nil, reads)))
	for k, path := range samplePaths {
		check("multiRead", path, results[2*k].Data, &results[2*k].Stat)
	}
	walked := 0
	for q := (jute.WalkRequest{Path: "/", Data: true, ACL: true}); walked == 0 || q.Cursor != 0; {
		reply := jute.DecodeWalkReply(mustDo(t, c, messages.OpWalk, q.Append(nil)))
		for _, n := range reply.Nodes {
			check("walk", n.Path, n.Data, &n.Stat)
		}
		q.Cursor, walked = reply.Cursor, walked+max(len(reply.Nodes), 1)
	}
	if walked < len(samplePaths) {
		t.Errorf("the walk returned %d nodes", walked)
	}
	for _, withStat := range []bool{false, true} {
		list := listingOf(messages.OpListWithOptions, "/", jute.ListRequest{Recursive: true, WithData: true, WithStat: withStat})
		reply := jute.DecodeListReply(mustDo(t, c, list.op, list.body), list.op)
		for k, name := range reply.Names {
			var stat *messages.Stat
			if withStat {
				stat = &reply.Stats[k]
			}
			check("listWithOptions", "/"+name, reply.Data[k], stat)
		}
		if len(reply.Data) < len(samplePaths) {
			t.Errorf("the listing returned %d values", len(reply.Data))
		}
	}
	list := listingOf(messages.OpFilteredListWithStats, "/app", jute.ListRequest{WithData: true, WithStat: true})
	both := jute.AppendMulti(nil, []jute.MultiOp{getOf("/app/b"), {
		Op: list.op, Record: jute.ListRequest{Path: []byte("/app"), WithData: true, WithStat: true},
	}, getOf("/app/a")})
	parts := jute.DecodeKeeperReadResults(mustDo(t, c, messages.OpMultiRead, both))
	check("Keeper's multiRead", "/app/b", parts[0].Value, &parts[0].Stat)
	check("Keeper's multiRead", "/app/a", parts[2].Value, &parts[2].Stat)
	for k, name := range parts[1].Names {
		check("Keeper's multiRead", "/app/"+name, parts[1].Data[k], &parts[1].Stats[k])
	}
}

func sampleValue(path string) string { return sampleValues[path] }

func TestCodecsDecodeEveryReplyInReverseOrder(t *testing.T) {
	var stored []string
	observer := eachItem("observer", custom.BeforeProposal, func(item *custom.Item) {
		if item.Path() == "/app/a" {
			stored = append(stored, string(item.Changes()[0].Data))
		}
	})
	last := eachItem("last", custom.BeforeReply, func(*custom.Item) {})
	last.Filter = func(custom.Settings) custom.Filter { return custom.Filter{Paths: []string{"/other"}} }
	e := stagetest.NewEnsemble(t, stagetest.Options{KeeperCompatible: true, Seed: 1},
		last, prefixCodec("inner", "inner:"), prefixCodec("outer", "outer:"), observer)
	c := e.Followers()[0].Connect()
	createSamples(t, c)
	if !slices.Equal(stored, []string{"outer:inner:small"}) {
		t.Errorf("got the stored values %q", stored)
	}
	expectReads(t, c, sampleValue)
	e.TransferLeadership(e.Followers()[0])
	expectReads(t, e.Leader().Connect(), sampleValue)
}

func TestReplacedValueReachesOnlyItsClient(t *testing.T) {
	s := stagetest.New(t, stagetest.Options{KeeperCompatible: true}, redactor(), prefixCodec("codec", "stored:"))
	ann, other := s.Connect(), s.Connect()
	expectCode(t, "login", ann.Login("ann", "secret"), messages.ErrOK)
	createSamples(t, ann)
	redacted := func(path string) string {
		if messages.HasPathPrefix(path, "/app") {
			return fmt.Sprintf("%s has %d bytes", path, len(sampleValues[path]))
		}
		return sampleValues[path]
	}
	expectReads(t, other, redacted)
	expectReads(t, ann, sampleValue)
	expectReads(t, s.Connect(), redacted)

	search := jute.WalkRequest{Path: "/", Find: messages.Find{Value: []byte("small")}}
	if reply := jute.DecodeWalkReply(mustDo(t, other, messages.OpWalk, search.Append(nil))); !reply.Lost || len(reply.Nodes) > 0 {
		t.Errorf("a search in the stored values returned %+v", reply)
	}
	search.Path, search.Find.Value = "/other", []byte("outside")
	if reply := jute.DecodeWalkReply(mustDo(t, other, messages.OpWalk, search.Append(nil))); len(reply.Nodes) != 1 {
		t.Errorf("a search outside the stage's subtree returned %+v", reply)
	}
}

func TestFailedDecodingFailsOnlyItsRead(t *testing.T) {
	for seed := range uint64(4) {
		s := stagetest.New(t, stagetest.Options{Seed: seed}, prefixCodec("codec", "stored:"))
		c := s.Connect()
		createSamples(t, c)
		expectCode(t, "create", c.Multi(stagetest.CreateOp("/app/x", "corrupt"), stagetest.CreateOp("/app/y", "panic")), messages.ErrOK)
		expectCode(t, "a value that cannot be encoded", c.Set("/app/a", "forbidden"), messages.ErrNoAuth)
		paths := []string{"/other/large", "/app/x", "/app/b", "/app/y", "/other/large", "/app/a"}
		c.Ask(messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{getOf("/app/b"), getOf("/other/large"), getOf("/app/x")}))
		for _, path := range paths {
			c.Ask(messages.OpGetData, bodyOf(getOf(path)))
		}
		var replies []stagetest.Reply
		s.Await("all replies", func() bool { replies = append(replies, c.Take()...); return len(replies) > len(paths) })
		if r := replies[0]; r.Err != messages.ErrSystemError || r.Rejection == nil || r.Rejection.Reason != "/app/x: cannot decode" {
			t.Errorf("multiRead: got %v, %v", r.Err, r.Rejection)
		}
		for k, path := range paths {
			r, d := replies[k+1], jute.NewDecoder(replies[k+1].Body)
			if want, ok := sampleValues[path]; ok && string(d.Buffer()) != want || !ok && r.Err != messages.ErrSystemError {
				t.Errorf("seed %d, %s: got %v, %.40q", seed, path, r.Err, r.Body)
			}
		}
	}
}

func TestCodecEncodesOnlyItsSubtree(t *testing.T) {
	c := stagetest.New(t, stagetest.Options{}, prefixCodec("codec", "stored:")).Connect()
	expectCode(t, "multi", c.Multi(stagetest.CreateOp("/app", "in"), stagetest.CreateOp("/apps", "out")), messages.ErrOK)
	inside, _ := c.CreateSequential("/app/", "in")
	outside, _ := c.CreateSequential("/app", "out")
	for path, want := range map[string]string{"/app": "in", "/apps": "out", inside: "in", outside: "out"} {
		expectValue(t, c, path, want)
	}

	c = stagetest.New(t, stagetest.Options{Settings: map[string]string{"path": "/n0000000000"}}, prefixCodec("codec", "stored:")).Connect()
	_, code := c.CreateSequential("/n", "v")
	expectCode(t, "a sequential node that could be the root", code, messages.ErrBadArguments)
}

func TestReplacementNeedsAValidSpec(t *testing.T) {
	misplaced := redactor()
	misplaced.Place = custom.AfterCommit
	if err := misplaced.Check(); err == nil || !strings.Contains(err.Error(), "cannot be replaced at the hook point after-commit") {
		t.Errorf("Check returned %v", err)
	}
	pass := map[string]string{"policy": "pass"}
	for _, spec := range []custom.Spec{redactor(), prefixCodec("codec", "")} {
		if _, err := spec.Configure(pass); !errors.As(err, new(*custom.SettingError)) {
			t.Errorf("%s with the policy pass: got %v", spec.ID, err)
		}
	}
	undeclared := redactor()
	undeclared.Values = false
	s := stagetest.New(t, stagetest.Options{}, undeclared)
	s.Connect().Do(messages.OpGetData, bodyOf(getOf("/app")))
	if status, _ := s.Status("redact"); !strings.Contains(status.LastFailure, "set Spec.Values") {
		t.Errorf("got the failure %q", status.LastFailure)
	}
}

func TestStageReadsDecodedValuesInItsOwnSession(t *testing.T) {
	for _, place := range []custom.Place{custom.BeforeRequest, custom.BeforeReply} {
		var got []byte
		reader := custom.Spec{ID: "reader", Place: place, New: func(env *custom.Env) (custom.Stage, error) {
			env.Create("/app", []byte("own"), 0, nil)
			env.Submit(messages.OpGetData, bodyOf(getOf("/app")), func(a custom.Answer) []custom.Item {
				got = new(jute.NewDecoder(a.Body)).Buffer()
				return nil
			})
			return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
		}}
		s := stagetest.New(t, stagetest.Options{}, reader, prefixCodec("codec", "stored:"))
		if s.Await("the answer", func() bool { return got != nil }); string(got) != "own" {
			t.Errorf("%v: got %q", place, got)
		}
	}
}

func TestCodecKeepsEmptyValuesApartFromNull(t *testing.T) {
	clone := func(_ string, data []byte) ([]byte, error) { return append([]byte(nil), data...), nil }
	spec := custom.Codec{ID: "clone", New: func(*custom.Env) (_, _ custom.Transform, _ error) { return clone, clone, nil }}.Spec()
	c := stagetest.New(t, stagetest.Options{}, spec).Connect()
	c.Create("/app", "x")
	for _, data := range [][]byte{{}, nil} {
		c.Do(messages.OpSetData, (&jute.SetDataRequest{Path: "/app", Data: data, Version: -1}).Append(nil))
		r, _ := c.Do(messages.OpGetData, (&jute.PathWatch{Path: []byte("/app")}).Append(nil))
		d := jute.NewDecoder(r.Body)
		if got := d.Buffer(); r.Err != messages.ErrOK || len(got) != 0 || (got == nil) != (data == nil) {
			t.Errorf("wrote %#v, read %#v: %v", data, got, r.Err)
		}
	}
}

package stages_test

import (
	"fmt"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

const (
	schemaDir  = "/json-schemas"
	schemaNode = schemaDir + "/s"
	accepted   = messages.ErrOK
	invalid    = messages.ErrBadArguments
)

func typeRule(path, jsonType string) string {
	return fmt.Sprintf(`{"path":%q,"schema":{"type":%q}}`, path, jsonType)
}

func wantCode(t *testing.T, got, want messages.ErrCode) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

// withIntegerRule creates /a, and a schema that requires it to be an integer.
func withIntegerRule(t *testing.T, c *stagetest.Client) *stagetest.Client {
	t.Helper()
	wantCode(t, c.Multi(stagetest.CreateOp(schemaDir, ""), stagetest.CreateOp("/a", "1"),
		stagetest.CreateOp(schemaNode, typeRule("/a", "integer"))), accepted)
	return c
}

func TestSchemaBinding(t *testing.T) {
	c := stagetest.New(t, stagetest.Options{}, stages.Schema()).Connect()
	wantCode(t, c.Create(schemaDir, ""), accepted)
	wantCode(t, c.Create("/old", "not JSON"), accepted)
	wantCode(t, c.Create(schemaNode, typeRule("/**", "integer")), accepted)
	wantCode(t, c.Create(schemaDir+"/jobs", `{"path":"/q/job-*","schema":{"minimum":5}}`), accepted)

	wantCode(t, c.Create("/q", ""), accepted) // a parent in a subtree
	wantCode(t, c.Set("/q", ""), invalid)
	wantCode(t, c.Create("/q/job-a", ""), invalid)
	wantCode(t, c.Create("/q/job-a", `"x"`), invalid)
	_, code := c.CreateSequential("/q/job-", "4")
	wantCode(t, code, invalid)
	want := `schema /json-schemas/jobs rejects /q/job-0000000000: the value violates "minimum"`
	if r := c.Rejection(); r == nil || r.Reason != want {
		t.Errorf("rejection %+v, want the reason %s", r, want)
	}
	_, code = c.CreateSequential("/q/job-", "5")
	wantCode(t, code, accepted)

	wantCode(t, c.Set("/old", "not JSON"), invalid)
	wantCode(t, c.Delete("/old"), accepted)
	wantCode(t, c.Create("/zookeeper/own", "not JSON"), accepted)
	wantCode(t, c.Set(schemaNode, `{"path":"/**","schema":false,"allowEmpty":false}`), accepted)
	wantCode(t, c.Create("/r", ""), invalid)
	wantCode(t, c.Delete(schemaNode), accepted)
	wantCode(t, c.Create("/r", "not JSON"), accepted)
}

func TestSchemaNodesAreValidated(t *testing.T) {
	o := stagetest.Options{Settings: map[string]string{"root": "/a"}}
	c := withIntegerRule(t, stagetest.New(t, o, stages.Schema()).Connect())
	wantCode(t, c.Set(schemaNode, typeRule("/a", "text")), invalid)
	wantCode(t, c.Set(schemaNode, typeRule("/b", "string")), invalid)
	wantCode(t, c.Set(schemaNode, `{"type":"string"}`), invalid)
	wantCode(t, c.Set(schemaNode, ""), invalid)
	wantCode(t, c.Create(schemaNode+"/child", typeRule("/a", "string")), invalid)
	wantCode(t, c.CreateEphemeral(schemaDir+"/e", typeRule("/a", "string")), invalid)
	wantCode(t, c.Set("/a", "2"), accepted)
}

func TestSchemaAppliesToTheWholeMulti(t *testing.T) {
	c := withIntegerRule(t, stagetest.New(t, stagetest.Options{}, stages.Schema()).Connect())
	toString, toNull := stagetest.SetOp(schemaNode, typeRule("/a", "string")), stagetest.SetOp(schemaNode, typeRule("/a", "null"))
	wantCode(t, c.Multi(stagetest.SetOp("/a", "2"), toString), invalid)
	wantCode(t, c.Multi(toString, stagetest.CheckOp("/a", 9)), messages.ErrBadVersion)
	wantCode(t, c.Set("/a", "3"), accepted)
	wantCode(t, c.Multi(stagetest.SetOp("/a", `"x"`), toString), accepted)
	wantCode(t, c.Multi(toNull, stagetest.SetOp("/a", "null")), accepted)
	wantCode(t, c.Set("/a", `"x"`), invalid)
	wantCode(t, c.Multi(stagetest.DeleteOp(schemaNode), stagetest.SetOp("/a", "{")), accepted)
}

// schemaVeto is another stage, which rejects the schemas that mention the type boolean.
var schemaVeto = custom.Spec{ID: "veto", Place: custom.BeforeProposal, New: func(*custom.Env) (custom.Stage, error) {
	return custom.StageFunc(func(batch []custom.Item) []custom.Item {
		for i := range batch {
			if slices.ContainsFunc(batch[i].Changes(), func(c custom.Change) bool { return strings.Contains(string(c.Data), "boolean") }) {
				batch[i].Refuse(messages.ErrNoAuth)
			}
		}
		return batch
	}), nil
}}

func TestSchemaAppliesToPipelinedWritesOnlyIfItsOwnWriteSucceeds(t *testing.T) {
	writes := []struct {
		path, data string
		version    int32
		want       messages.ErrCode
	}{
		{schemaNode, typeRule("/a", "string"), 0, accepted},
		{"/a", "2", -1, invalid},
		{"/a", `"x"`, -1, accepted},
		{schemaNode, typeRule("/a", "null"), 0, messages.ErrBadVersion},
		{"/a", `"y"`, -1, accepted},
		{schemaNode, typeRule("/a", "boolean"), 1, messages.ErrNoAuth},
		{"/a", `"z"`, -1, accepted},
		{"/a", "true", -1, invalid},
		{schemaNode, "{", 1, invalid},
		{schemaNode, typeRule("/a", "null"), 2, messages.ErrBadVersion}, // would succeed after the previous write
		{"/a", "null", -1, invalid},
		{schemaNode, "{", 1, invalid},
		{schemaNode, typeRule("/a", "array"), 1, accepted}, // would fail after the previous write
		{"/a", "[]", -1, accepted},
		{"/a", `"x"`, -1, invalid},
	}
	for seed := range uint64(12) {
		specs := []custom.Spec{stages.Schema(), schemaVeto}
		if seed%2 == 1 {
			slices.Reverse(specs)
		}
		s := stagetest.New(t, stagetest.Options{Seed: seed / 2}, specs...)
		c := withIntegerRule(t, s.Connect())
		for _, w := range writes {
			c.Ask(messages.OpSetData, (&jute.SetDataRequest{Path: w.path, Data: []byte(w.data), Version: w.version}).Append(nil))
		}
		s.Settle()
		replies := c.Take()
		if len(replies) != len(writes) {
			t.Fatalf("seed %d: %d replies, want %d", seed, len(replies), len(writes))
		}
		for i, w := range writes {
			if replies[i].Err != w.want {
				t.Errorf("seed %d: write %d of %s to %s: %v, want %v", seed, i, w.data, w.path, replies[i].Err, w.want)
			}
		}
	}
}

func TestSchemaThatAnEarlierStageRejectsNeverApplies(t *testing.T) {
	for seed := range uint64(8) {
		s := stagetest.New(t, stagetest.Options{Seed: seed}, schemaVeto, stages.Schema())
		c := withIntegerRule(t, s.Connect())
		for _, batch := range [][][2]string{
			{{schemaNode, typeRule("/a", "string")}},
			{{schemaNode, typeRule("/a", "boolean")}, {"/a", `"x"`}},
			{{"/a", "true"}},
		} {
			for _, w := range batch {
				c.Ask(messages.OpSetData, (&jute.SetDataRequest{Path: w[0], Data: []byte(w[1]), Version: -1}).Append(nil))
			}
			s.Settle()
		}
		var got []messages.ErrCode
		for _, reply := range c.Take() {
			got = append(got, reply.Err)
		}
		if want := []messages.ErrCode{accepted, messages.ErrNoAuth, accepted, invalid}; !slices.Equal(got, want) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}

func TestSchemaRejectionsTakeLinearWork(t *testing.T) {
	const writes = 500
	s := stagetest.New(t, stagetest.Options{}, stages.Schema())
	c := withIntegerRule(t, s.Connect())
	for range writes {
		c.Ask(messages.OpSetData, (&jute.SetDataRequest{Path: "/a", Data: []byte("x"), Version: -1}).Append(nil))
	}
	s.Settle()
	_, stats := s.Status("schema")
	if stats.Refused.Load() != writes || stats.Shown.Load() > 5*writes {
		t.Errorf("the stage rejected %d of %d writes, and received %d items", stats.Refused.Load(), writes, stats.Shown.Load())
	}
}

func TestWritesOutsideAllSchemasBypassTheStage(t *testing.T) {
	for _, policy := range []string{"refuse", "pass"} {
		t.Run(policy, func(t *testing.T) {
			spec := stages.Schema()
			spec.New = func(env *custom.Env) (custom.Stage, error) {
				inner, err := stages.Schema().New(env)
				return custom.StageFunc(func(batch []custom.Item) []custom.Item {
					if batch[0].Path() == "/a/fail" {
						return append(batch, custom.Item{}) // unlike a panic, this fails the stage until it restarts
					}
					return inner.Handle(batch)
				}), err
			}
			s := stagetest.New(t, stagetest.Options{Settings: map[string]string{"policy": policy}}, spec)
			c := withIntegerRule(t, s.Connect())
			wantCode(t, c.Set("/a", "2"), accepted)
			_, stats := s.Status("schema")
			shown := stats.Shown.Load()
			wantCode(t, c.Create("/b", "text"), accepted)
			if stats.Shown.Load() != shown {
				t.Error("the stage received a write outside all schemas")
			}

			c.Create("/a/fail", "")
			wantCode(t, c.Set("/b", "while the stage has failed"), accepted)
			if policy == "refuse" {
				wantCode(t, c.Set("/a", "3"), messages.ErrSystemError)
				s.Pass(time.Second)
			}
			wantCode(t, c.Set(schemaNode, typeRule("/b", "null")), accepted)
			s.Pass(time.Second)
			wantCode(t, c.Set("/b", "text"), invalid)
		})
	}
}

func TestSchemaSurvivesLeaderChanges(t *testing.T) {
	e := stagetest.NewEnsemble(t, stagetest.Options{}, stages.Schema())
	first := e.Leader()
	withIntegerRule(t, e.Followers()[0].Connect())
	e.TransferLeadership(e.Followers()[0])
	c := first.Connect()
	wantCode(t, c.Set("/a", "null"), invalid)
	wantCode(t, c.Set(schemaNode, typeRule("/a", "null")), accepted)
	e.TransferLeadership(first)
	wantCode(t, c.Set("/a", "1"), invalid)
	e.Restart(first)
	c = first.Connect()
	wantCode(t, c.Set("/a", "1"), invalid)
	wantCode(t, c.Set("/a", "null"), accepted)
}

func TestSchemaThatWasStoredWithoutTheStageCanBeRepaired(t *testing.T) {
	enabled, spec := false, stages.Schema()
	spec.New = func(env *custom.Env) (custom.Stage, error) {
		if enabled {
			return stages.Schema().New(env)
		}
		return custom.StageFunc(func(batch []custom.Item) []custom.Item { return batch }), nil
	}
	s := stagetest.New(t, stagetest.Options{}, spec)
	c := withIntegerRule(t, s.Connect())
	wantCode(t, c.Set(schemaNode, typeRule("/a", "text")), accepted)
	wantCode(t, c.Create(schemaDir+"/junk", "{"), accepted)
	enabled = true
	if err := s.Rebuild(); err != nil {
		t.Fatal(err)
	}
	c = s.Connect()
	wantCode(t, c.Set("/a", "2"), invalid)
	wantCode(t, c.Create("/b", "other"), accepted)
	wantCode(t, c.Set(schemaNode, typeRule("/a", "integer")), accepted)
	wantCode(t, c.Set("/a", "2"), accepted)
}

func TestSchemaConformance(t *testing.T) { stagetest.Run(t, stagetest.Options{}, stages.Schema()) }

func TestSchemaUsesOnlyThePublicStageAPI(t *testing.T) {
	const module = `"github.com/troupekeeper/troupe/`
	files, err := filepath.Glob("schema*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no source files found: %v", err)
	}
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range file.Imports {
			if path, ours := strings.CutPrefix(spec.Path.Value, module); ours && path != `actors/custom"` && path != `messages"` {
				t.Errorf("%s imports %s, which is not part of the stage API", name, spec.Path.Value)
			}
		}
	}
}

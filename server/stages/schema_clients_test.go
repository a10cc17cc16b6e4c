package stages_test

import (
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

func TestSchemaLimitsTheWorkForEachClient(t *testing.T) {
	large := `"` + strings.Repeat("x", 16_000) + `"` // about 3,000 steps
	// untilLimited returns how many large values are validated before the client is over its limit.
	untilLimited := func(c *stagetest.Client, value string) (n int) {
		for ; n < 100; n++ {
			if c.Set("/a", value) != accepted && strings.Contains(c.Rejection().Reason, "clientSteps") {
				break
			}
		}
		return n
	}
	start := func(steps string) *stagetest.Server {
		s := stagetest.New(t, stagetest.Options{Settings: map[string]string{"clientSteps": steps}}, stages.Schema())
		wantCode(t, s.Connect().Multi(stagetest.CreateOp(schemaDir, ""), stagetest.CreateOp("/a", `""`),
			stagetest.CreateOp(schemaNode, typeRule("/a", "string"))), accepted)
		s.Pass(time.Second)
		return s
	}
	s := start("10000")
	first := s.Connect()
	if n := untilLimited(first, large); n != 15 { // the first compiles the schema and is free
		t.Errorf("a session has written %d valid values, want those of four seconds", n)
	}
	wantCode(t, first.Set("/a", `"small"`), accepted)
	wantCode(t, first.Set("/a", `1`), invalid)
	wantCode(t, s.Connect().Set("/a", large), accepted)
	total := 0
	for range 10 {
		total += untilLimited(s.Connect(), large)
	}
	if total < 20 || total > 30 {
		t.Errorf("new sessions at the same address have written %d values, want the rest of the address's share", total)
	}
	s.Pass(7 * time.Second)
	if n := untilLimited(first, "["+large+"]"); n != 4 {
		t.Errorf("%d invalid values were validated, want a quarter of the valid ones", n)
	}
	if n := untilLimited(start("0").Connect(), large); n != 100 {
		t.Errorf("without a limit, only %d values were validated", n)
	}
}

func TestSchemaMustNotExpire(t *testing.T) {
	for name, kind := range map[string]struct {
		op    messages.OpCode
		flags int32
	}{
		"ephemeral": {messages.OpCreate, stage.FlagEphemeral}, "container": {messages.OpCreateContainer, stage.FlagContainer},
		"TTL": {messages.OpCreateTTL, stage.FlagTTL},
	} {
		t.Run(name, func(t *testing.T) {
			create := func(c *stagetest.Client, path, data string) messages.ErrCode {
				r := jute.CreateRequest{Path: path, Data: []byte(data), ACL: messages.WorldACL(messages.PermAll), Flags: kind.flags, TTL: 3_600_000}
				reply, _ := c.Do(kind.op, r.Append(nil, kind.op))
				return reply.Err
			}
			c := stagetest.New(t, stagetest.Options{}, stages.Schema()).Connect()
			wantCode(t, create(c, schemaDir, ""), invalid)
			wantCode(t, c.Create(schemaDir, ""), accepted)
			wantCode(t, create(c, schemaNode, typeRule("/a", "null")), invalid)
			if name == "ephemeral" {
				return
			}
			spec := stages.Schema()
			spec.Roles = []custom.Role{custom.RoleFollower}
			s := stagetest.New(t, stagetest.Options{}, spec)
			c = s.Connect()
			wantCode(t, create(c, schemaDir, ""), accepted)
			wantCode(t, create(c, schemaNode, typeRule("/a", "null")), accepted)
			spec.Roles[0] = custom.RoleStandalone // enables the stage in the next pipeline
			if err := s.Rebuild(); err != nil {
				t.Fatal(err)
			}
			c = s.Connect()
			wantCode(t, c.Create("/a", "1"), invalid)
			wantCode(t, c.Set(schemaNode, typeRule("/a", "integer")), invalid)
			wantCode(t, c.Create(schemaDir+"/new", typeRule("/b", "null")), invalid)
			wantCode(t, c.Multi(stagetest.DeleteOp(schemaNode), stagetest.DeleteOp(schemaDir), stagetest.CreateOp(schemaDir, ""),
				stagetest.CreateOp(schemaNode, typeRule("/a", "integer"))), accepted)
			wantCode(t, c.Create("/a", "1"), accepted)
		})
	}
}

// slowClock advances by a tenth of a second with every reading.
type slowClock struct {
	engine.Clock
	us int64
}

func (c *slowClock) MonoUs() int64 { c.us += 100_000; return c.us }

func TestSchemaCountsTheTimeOfASlowValidation(t *testing.T) {
	spec := stages.Schema()
	spec.New = func(env *custom.Env) (custom.Stage, error) {
		env.Clock = &slowClock{Clock: env.Clock}
		return stages.Schema().New(env)
	}
	c := withIntegerRule(t, stagetest.New(t, stagetest.Options{}, spec).Connect())
	for range 6 { // each costs few steps, but 1.6 s of the session's share
		wantCode(t, c.Set("/a", `"`+strings.Repeat("x", 4000)+`"`), invalid)
	}
	if reason := c.Rejection().Reason; !strings.Contains(reason, "clientSteps") {
		t.Errorf("the reason is %q", reason)
	}
}

package stages_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/stages"
)

func TestSchemaDelaysOnlyABusyClient(t *testing.T) {
	const writes = 200
	large := `"` + strings.Repeat("x", 16_000) + `"` // an eighth of a batch
	s := stagetest.New(t, stagetest.Options{Settings: map[string]string{"clientSteps": "10000"}}, stages.Schema())
	busy := s.Connect()
	quiet := s.Connect()
	wantCode(t, busy.Multi(stagetest.CreateOp(schemaDir, ""), stagetest.CreateOp("/a", `""`),
		stagetest.CreateOp(schemaNode, typeRule("/a", "string"))), accepted)
	set := func(c *stagetest.Client, value string) {
		c.Ask(messages.OpSetData, (&jute.SetDataRequest{Path: "/a", Data: []byte(value), Version: -1}).Append(nil))
	}
	for range writes {
		set(busy, large)
	}
	set(quiet, `"small"`)
	s.Settle()
	replies := busy.Take()
	quietReply := quiet.Take()[0]
	wantCode(t, quietReply.Err, accepted)
	ahead := 0
	for _, r := range replies {
		wantCode(t, r.Err, accepted)
		if r.Zxid < quietReply.Zxid {
			ahead++
		}
	}
	if len(replies) != writes || ahead > writes/4 {
		t.Errorf("%d of %d writes have a reply, and the quiet client has waited for %d of them", len(replies), writes, ahead)
	}
	if status, _ := s.Status("schema"); status.Counters["validated"] != writes+2 {
		t.Errorf("%d values were validated, want each of the %d once", status.Counters["validated"], writes+2)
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

func TestChangingASchemaDoesNotReadTheOthers(t *testing.T) {
	const schemas = 300
	c := stagetest.New(t, stagetest.Options{}, stages.Schema()).Connect()
	wantCode(t, c.Create(schemaDir, ""), accepted)
	added := 0
	add := func() {
		added++
		wantCode(t, c.Create(fmt.Sprint(schemaDir, "/", added), typeRule(fmt.Sprint("/app", added), "null")), accepted)
	}
	first := testing.AllocsPerRun(10, add)
	for added < schemas {
		add()
	}
	if last := testing.AllocsPerRun(10, add); last > first+schemas {
		t.Errorf("adding a schema to %d takes %v allocations, and adding one of the first takes %v", schemas, last, first)
	}
	wantCode(t, c.Create("/app1", "1"), invalid)
	wantCode(t, c.Delete(schemaDir+"/1"), accepted)
	wantCode(t, c.Create("/app1", "1"), accepted)
	wantCode(t, c.Create("/app2", "1"), invalid)
}

package tests_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

var effectPlaces = []custom.Place{
	custom.BeforeRequest, custom.BeforePrep, custom.BeforeProposal, custom.AfterCommit, custom.BeforeReply, custom.Service,
}

// trial is one call by a stage while a client sets /x/a to "new".
type trial struct {
	env    *custom.Env
	item   *custom.Item
	client *stagetest.Client
	code   messages.ErrCode
	peer   *actor.PID // sets ok when it receives a string
	held   bool       // the call releases the item itself

	ok    bool        // the effect was observed
	later func() bool // observes the effect after the write
}

func (x *trial) fire() []custom.Item { x.ok = true; return nil }
func (x *trial) rejects() {
	x.later = func() bool { return x.code == messages.ErrNoAuth || x.client.Closed() }
}
func (x *trial) stores(path, want string) {
	x.later = func() bool { got, _ := x.client.Get(path); return got == want }
}

func valueIn(v custom.View) string { n, _ := v.Node("/x/a"); return string(n.Data) }

// methodEffects has a character for each of effectPlaces: + for an effect, ! for a failure, w for a warning, and . if the row does not
// apply there.
var methodEffects = []struct {
	name, want string
	call       func(x *trial)
}{
	{"Item.Accesses", "+++++.", func(x *trial) {
		a := x.item.Accesses()[0]
		x.ok = a.Touches("/x/") && a.Touches("x") && !a.Touches("/y/")
	}},
	{"Item.Changes", "+++++.", func(x *trial) { x.ok = string(x.item.Changes()[0].Data) == "new" }},
	{"Item.Changes overwritten", "++!++.", func(x *trial) {
		clear(x.item.Changes()[0].Data)
		x.ok = string(x.item.Changes()[0].Data) == "new"
	}},
	{"Item.Client", "+++w+.", func(x *trial) { x.ok = x.item.Client() != "" }},
	{"Item.Conn", "+++w+.", func(x *trial) { x.ok = x.item.Conn() != 0 }},
	{"Item.EndBatch", "!!+!!.", func(x *trial) { x.item.EndBatch(); x.stores("/x/a", "new") }},
	{"Item.HasIdentity", "+++w+.", func(x *trial) { x.ok = x.item.HasIdentity(messages.Identity{Scheme: "sasl", ID: "bob"}) }},
	{"Item.HasIdentity without a hash", "!!!!!.", func(x *trial) { x.item.HasIdentity(messages.Identity{Scheme: "digest", ID: "bob"}) }},
	{"Item.Identities", "+++w+.", func(x *trial) { x.ok = len(x.item.Identities()) > 0 }},
	{"Item.LatencyUs", "wwww+.", func(x *trial) { x.ok = x.item.LatencyUs() >= 0 }},
	{"Item.Op", "+++++.", func(x *trial) { x.ok = x.item.Op() == messages.OpSetData }},
	{"Item.Outcome", "www++.", func(x *trial) { x.ok = x.item.Outcome() == messages.ErrOK }},
	{"Item.Own", "+++++.", func(x *trial) { x.ok = !x.item.Own() }},
	{"Item.Part", "+++++.", func(x *trial) { x.ok = !x.item.Part() }},
	{"Item.Path", "+++++.", func(x *trial) { x.ok = x.item.Path() == "/x/a" }},
	{"Item.Principals", "+++w+.", func(x *trial) { x.ok = len(x.item.Principals()) > 0 }},
	{"Item.Reason", "+++!+.", func(x *trial) { x.item.Reject(messages.ErrNoAuth, "no"); x.ok = x.item.Reason() == "no" }},
	{"Item.Refuse", "+++!+.", func(x *trial) { x.item.Refuse(messages.ErrNoAuth); x.rejects() }},
	{"Item.Refused", "+++!+.", func(x *trial) { x.item.Refuse(messages.ErrNoAuth); x.ok = x.item.Refused() == messages.ErrNoAuth }},
	{"Item.Reject", "+++!+.", func(x *trial) { x.item.Reject(messages.ErrNoAuth, "no"); x.rejects() }},
	{"Item.Reject with ErrOK", "!!!!!.", func(x *trial) { x.item.Reject(messages.ErrOK, "no") }},
	{"Item.Reject too late", "!!!!!.", func(x *trial) { x.later = func() bool { x.item.Refuse(messages.ErrNoAuth); return false } }},
	{"Item.ReplaceData", "++!!!.", func(x *trial) { x.item.ReplaceData(0, []byte("other")); x.stores("/x/a", "other") }},
	{"Item.ReplaceData out of range", "!!!!!.", func(x *trial) { x.item.ReplaceData(1, nil) }},
	{"Item.ReplaceValue", "!!!!+.", func(x *trial) { x.item.ReplaceValue(0, []byte("other")); x.stores("/x/a", "other") }},
	{"Item.ReplaceValue without Spec.Values", "!!!!!.", func(x *trial) { x.item.ReplaceValue(0, nil) }},
	{"Item.Request", "+++!+.", func(x *trial) { x.ok = x.item.Request().Op == messages.OpSetData }},
	{"Item.Request edited", "!!!.!.", func(x *trial) { clear(x.item.Request().Body) }},
	{"Item.Request of a copy", "+++++.", func(x *trial) { c := *x.item; x.ok = c.Request() == x.item.Request() && c.Txn() == x.item.Txn() }},
	{"Item.RequestKey", "+++++.", func(x *trial) { x.ok = x.item.RequestKey() != "" }},
	{"Item.Session", "+++++.", func(x *trial) { x.ok = x.item.Session() != 0 }},
	{"Item.Txn", "!!+++.", func(x *trial) { x.ok = x.item.Txn().Header.Zxid != 0 }},
	{"Item.Txn edited", "..!!!.", func(x *trial) { clear(custom.TxnChanges(x.item.Txn())[0].Data) }},
	{"Item.Values", "!!!!+.", func(x *trial) { x.ok = string(x.item.Values()[0].Data) == "new" }},
	{"Item.Zxid", "ww+++.", func(x *trial) { x.ok = x.item.Zxid() != 0 }},

	{"Env.After", "++++++", func(x *trial) { x.env.After(time.Millisecond, x.fire) }},
	{"Env.CatchUp", "++++++", func(x *trial) { x.ok = x.env.CatchUp(x.env.Lifetime()) == nil }},
	{"Env.Children", "++++++", func(x *trial) { x.ok = len(x.env.Children("/x/")) == 1 }},
	{"Env.Committed", "++++++", func(x *trial) { v := x.env.Committed(); x.ok = v.NumChildren("/x/") == 1 && v.NumDescendants("x") == 1 }},
	{"Env.Context", "+++++.", func(x *trial) { ctx, cancel := x.env.Context(*x.item); x.ok = ctx.Err() == nil; cancel() }},
	{"Env.Counter", "++++++", func(x *trial) { x.env.Counter("n").Inc(); x.ok = x.env.Counter("n").Load() == 1 }},
	{"Env.Create", "++++++", func(x *trial) { x.env.Create("/z", []byte("own"), 0, nil); x.stores("/z", "own") }},
	{"Env.Create again", "++++++", func(x *trial) { x.env.Create("/y", nil, 0, nil); x.stores("/y", "old") }},
	{"Env.Create without a parent", "!!!!!!", func(x *trial) { x.env.Create("/z/z", nil, 0, nil) }},
	{"Env.Delete", "++++++", func(x *trial) { x.env.Delete("/y", -1, nil); x.env.Delete("/y", -1, nil); x.stores("/y", "") }},
	{"Env.Delete with children", "!!!!!!", func(x *trial) { x.env.Delete("/x", -1, nil) }},
	{"Env.Dialer", "++++++", func(x *trial) { _, dial, _ := x.env.Dialer(true); x.ok = dial != nil }},
	{"Env.Fail", "!!!!!!", func(x *trial) { x.env.Fail(errors.New("planted")) }},
	{"Env.Gauge", "++++++", func(x *trial) { x.env.Gauge("g", "").Set(1); x.ok = x.env.Gauge("g", "").Value() == 1 }},
	{"Env.Gauge with an invalid name", "!!!!!!", func(x *trial) { x.env.Gauge("G-1", "") }},
	{"Env.Histogram", "++++++", func(x *trial) { h := x.env.Histogram("h", ""); x.ok = x.env.Histogram("h", "") == h }},
	{"Env.History", "++++++", func(x *trial) { _ = x.env.History(1, func(*messages.Proposal) bool { x.ok = true; return false }) }},
	{"Env.LastZxid", "++++++", func(x *trial) { x.ok = x.env.LastZxid() != 0 }},
	{"Env.Lifetime", "++++++", func(x *trial) { x.ok = x.env.Lifetime().Err() == nil }},
	{"Env.Narrow", "!!+!!!", func(x *trial) {
		x.env.Narrow("/y")
		x.later = func() bool { x.item = nil; x.client.Set("/x/a", ""); return x.item == nil }
	}},
	{"Env.Narrow to an invalid path", "!!!!!!", func(x *trial) { x.env.Narrow("/x/") }},
	{"Env.Plain", "++++++", func(x *trial) { data, _ := x.env.Plain("/y", []byte("v")); x.ok = string(data) == "v" }},
	{"Env.Read", "++++++", func(x *trial) { x.env.Read(func(t *tree.Tree) { _, x.ok = t.LookupString("/y") }) }},
	{"Env.Release", "+++++.", func(x *trial) { x.held = true; x.env.Release(*x.item); x.stores("/x/a", "new") }},
	{"Env.ReportFailure", "!!!!!!", func(x *trial) { x.env.ReportFailure(errors.New("planted")) }},
	{"Env.Request", "++++++", func(x *trial) { _ = x.env.Request("peer", "hello", x.peer) }},
	{"Env.Run", "++++++", func(x *trial) { x.env.Run(x.fire) }},
	{"Env.Send", "++++++", func(x *trial) { _ = x.env.Send("peer", "hello") }},
	{"Env.Send to an unknown stage", "wwwwww", func(x *trial) { _ = x.env.Send("pear", "hello") }},
	{"Env.SendAfter", "++++++", func(x *trial) { x.env.SendAfter(time.Millisecond, x.peer, "hello") }},
	{"Env.Set", "++++++", func(x *trial) { x.env.Set("/y", []byte("own"), -1, nil); x.stores("/y", "own") }},
	{"Env.Set of a missing node", "!!!!!!", func(x *trial) { x.env.Set("/z", nil, -1, nil) }},
	{"Env.Set with a callback", "++++++", func(x *trial) { x.env.Set("/z", nil, -1, func(custom.Answer) []custom.Item { return x.fire() }) }},
	{"Env.StatePath", "++++++", func(x *trial) { p := x.env.StatePath("n"); x.env.Create(p, []byte("own"), 0, nil); x.stores(p, "own") }},
	{"Env.Submit", "++++++", func(x *trial) {
		x.env.Submit(messages.OpDelete, (&jute.PathVersion{Path: "/y"}).Append(nil), nil)
		x.stores("/y", "")
	}},
	{"Env.TimeLeft", "+++++.", func(x *trial) { x.ok = x.env.TimeLeft(*x.item) == custom.DefaultLimit }},
	{"Env.Timelines", "++++++", func(x *trial) { x.ok = reflect.ValueOf(x.env.Timelines()).IsZero() }},
	{"Env.TreeAfter", "!!+!!.", func(x *trial) { x.ok = valueIn(x.env.TreeAfter(x.item)) == "new" }},
	{"Env.TreeBefore with a trailing slash", "!!+!!.", func(x *trial) { x.ok = x.env.TreeBefore(x.item).Exists("/x/") }},
	{"Env.TreeBefore", "!!+!!.", func(x *trial) { x.ok = valueIn(x.env.TreeBefore(x.item)) == "old" }},
}

func TestEveryMethodHasARowOfEffects(t *testing.T) {
	rows := map[string]bool{}
	for _, row := range methodEffects {
		rows[row.name] = true
	}
	for _, typ := range []reflect.Type{reflect.TypeFor[*custom.Item](), reflect.TypeFor[*custom.Env]()} {
		for i := range typ.NumMethod() {
			if name := typ.Elem().Name() + "." + typ.Method(i).Name; !rows[name] {
				t.Errorf("add %s to methodEffects", name)
			}
		}
	}
	if reflect.TypeFor[custom.Filter]().NumField() != 2 {
		t.Error("add the new field of Filter to TestEveryFilterHasItsEffectOrIsReported")
	}
}

func TestEveryMethodHasItsEffectOrIsReported(t *testing.T) {
	for _, row := range methodEffects {
		for k, place := range effectPlaces {
			if row.want[k] == '.' {
				continue
			}
			t.Run(row.name+"/"+place.String(), func(t *testing.T) {
				values := place == custom.BeforeReply && (row.name == "Item.Values" || row.name == "Item.ReplaceValue")
				if got := tryCall(t, custom.Spec{ID: "rule", Place: place, Values: values}, row.call); got != row.want[k] {
					t.Errorf("got %c, want %c", got, row.want[k])
				}
			})
		}
	}
}

// tryCall returns the character for methodEffects, or ? if the call has neither an effect nor a report.
func tryCall(t *testing.T, spec custom.Spec, call func(*trial)) byte {
	x := &trial{}
	spec.New = func(env *custom.Env) (custom.Stage, error) {
		x.env = env
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			x.held = false
			if item := &batch[0]; item.Path() == "/x/a" && (spec.Values || item.Op() == messages.OpSetData) {
				x.item = item
				call(x)
			}
			if x.held {
				return nil
			}
			return batch
		}), nil
	}
	peer := custom.Spec{ID: "peer", Place: custom.Service, Actor: func(*custom.Env) (actor.Actor, error) {
		return actor.ReceiveFunc(func(ctx actor.Context) {
			x.peer = ctx.Self()
			if _, ok := ctx.Message().(string); ok {
				x.ok = true
			}
		}), nil
	}}
	var log bytes.Buffer
	s := stagetest.New(t, stagetest.Options{Log: &log}, spec, peer)
	x.client = s.ConnectAs(messages.Identity{Scheme: "sasl", ID: "bob"})
	for _, path := range []string{"/x", "/x/a", "/y"} {
		x.client.Create(path, "old")
	}
	reply, _ := x.client.Do(messages.OpSetData, (&jute.SetDataRequest{Path: "/x/a", Data: []byte("new"), Version: -1}).Append(nil))
	x.code = reply.Err
	if spec.Values {
		x.client.Get("/x/a")
	} else if spec.Place == custom.Service {
		call(x)
	}
	s.Pass(10 * time.Millisecond)
	if x.later != nil {
		x.ok = x.later()
	}
	status, stats := s.Status("rule")
	logged := strings.Contains(log.String(), "stage rule failed") || strings.Contains(log.String(), "without effect")
	switch {
	case stats.Failures.Load() > 0 && status.LastFailure != "" && logged: // the suite accepts no failure
		return '!'
	case stats.Failures.Load() == 0 && status.LastFailureMs == 0 && strings.Contains(log.String(), "may have no effect"):
		return 'w'
	case stats.Failures.Load() == 0 && x.ok:
		return '+'
	}
	return '?'
}

func TestEveryFilterHasItsEffectOrIsReported(t *testing.T) {
	filters := []custom.Filter{{Paths: []string{"/x"}}, {Paths: []string{"/x/*"}}, {Ops: custom.WriteOps(), Paths: []string{"/x"}}}
	filters = append(filters, custom.Filter{Ops: []messages.OpCode{messages.OpPing}, Paths: []string{"/x/*"}}) // a warning hides no failure
	for _, op := range messages.OpCodes() {
		if op == op.Equivalent().Base() { // the others are variants of these
			filters = append(filters, custom.Filter{Ops: []messages.OpCode{op}}, custom.Filter{Ops: []messages.OpCode{op}, Paths: []string{"/x"}})
		}
	}
	for _, place := range effectPlaces[:5] { // a Service with a Filter is invalid
		var specs []custom.Spec
		for k, f := range filters {
			spec := eachItem(fmt.Sprint("s", k), place, func(*custom.Item) {})
			spec.Values, spec.Subtrees, spec.Filter = false, true, func(custom.Settings) custom.Filter { return f }
			if _, err := spec.Configure(nil); err == nil {
				specs = append(specs, spec)
			}
		}
		s := stagetest.New(t, stagetest.Options{}, specs...)
		sendEveryOperation(s)
		for _, spec := range specs {
			f := spec.Filter(custom.Settings{})
			if len(f.Ops) == 1 && f.Ops[0] == messages.OpReconfig { // a standalone server executes none
				continue
			}
			status, stats := s.Status(spec.ID)
			works := stats.Shown.Load() > 0
			if works == (status.LastMistakeMs != 0) {
				t.Errorf("%v with %v: %d items, and the report %q", place, f, stats.Shown.Load(), status.LastFailure)
			}
		}
	}
}

func sendEveryOperation(s *stagetest.Server) {
	c, open := s.ConnectAs(messages.Identity{Scheme: messages.SchemeSuper}), messages.WorldACL(messages.PermAll)
	c.Create("/x", "")
	c.Create("/x/*", "")
	_ = c.CreateEphemeral("/x/e", "")
	_ = c.Multi(stagetest.CheckOp("/x", -1), stagetest.SetOp("/x", ""))
	c.Do(messages.OpSetACL, (&jute.SetACLRequest{Path: "/x", ACL: open, Version: -1}).Append(nil))
	c.Do(messages.OpPut, (&jute.PutRequest{Path: "/x/p", Mode: jute.PutNew, ACL: open}).Append(nil))
	c.Do(messages.OpMultiRead, jute.AppendMulti(nil, []jute.MultiOp{getOf("/x")}))
	c.Close()
	for _, op := range messages.OpCodes() {
		if !op.IsWrite() {
			s.Connect().Do(op, append(jute.Path("/x").Append(nil), make([]byte, 100)...))
		}
	}
}

func TestAMistakeLeavesTheStageStable(t *testing.T) {
	never := eachItem("never", custom.BeforePrep, func(*custom.Item) {})
	never.Roles = []custom.Role{custom.RoleFollower}
	neither := never
	neither.ID, neither.Place, neither.Values = "neither", custom.BeforeProposal, false
	e := stagetest.NewEnsemble(t, stagetest.Options{}, never, neither, eachItem("often", custom.BeforePrep, (*custom.Item).EndBatch))
	s := e.Followers()[0]
	e.TransferLeadership(s)
	for _, path := range []string{"/a", "/b", "/c"} {
		expectCode(t, "create", s.Connect().Create(path, ""), messages.ErrOK)
	}
	for _, id := range []string{"never", "neither", "often"} {
		status, stats := s.Status(id)
		if status.LastMistakeMs == 0 || status.UnstableUntilMs != 0 || status.NeverStarted || stats.Failures.Load() != 1 {
			t.Errorf("got %+v and %d failures", status, stats.Failures.Load())
		}
	}
}

package tests_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/stagetest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/persistence/tree"
)

// wipe zeroes all memory that another package can reach from v, including the spare capacity of slices.
func wipe(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		wipe(v.Elem())
	case reflect.Slice:
		for _, element := range v.Slice(0, v.Cap()).Seq2() {
			wipe(element)
		}
	case reflect.Map:
		for _, element := range v.Seq2() {
			wipe(element)
		}
		v.Clear()
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() {
				wipe(value)
			}
		}
	}
	if v.CanSet() {
		v.SetZero()
	}
}

func dump(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// exposure is a call into a stage. The stage passes the memory that it can reach to use.
type exposure struct {
	env  *custom.Env
	item *custom.Item // nil for a Service
	use  func(...any)
}

func (x exposure) views(f func(custom.View)) {
	f(x.env.Committed())
	if x.env.Place == custom.BeforeProposal {
		f(x.env.TreeBefore(x.item))
		f(x.env.TreeAfter(x.item))
	}
}

func (x exposure) passes(data []byte, call func([]byte)) {
	call(data)
	x.use(data)
}

func (x exposure) answered(a custom.Answer) []custom.Item { x.use(a); return nil }

var exposures = map[string]func(x exposure){
	"Item.Accesses":   func(x exposure) { x.use(x.item.Accesses()) },
	"Item.Changes":    func(x exposure) { x.use(x.item.Changes(), custom.RequestChanges(x.item)) },
	"Item.Identities": func(x exposure) { x.use(x.item.Identities()) },
	"Item.Principals": func(x exposure) { x.use(x.item.Principals()) },
	"Item.Request":    func(x exposure) { x.use(x.item.Request()) },
	"Item.Txn":        func(x exposure) { x.use(x.item.Txn()) },
	"Item.Values": func(x exposure) {
		if x.env.ID == "values" {
			x.use(x.item.Values())
		}
	},
	"Item.ReplaceValue": func(x exposure) {
		if x.env.ID == "values" {
			x.passes([]byte("read"), func(b []byte) { x.item.ReplaceValue(0, b) })
		}
	},
	"Item.ReplaceData": func(x exposure) {
		if x.item.Op() == messages.OpSetData && x.item.Txn() == nil {
			x.passes([]byte("written"), func(b []byte) { x.item.ReplaceData(0, b) })
		}
	},
	"View.Children": func(x exposure) { x.views(func(v custom.View) { x.use(v.Children("/x")) }) },
	"View.Node":     func(x exposure) { x.views(func(v custom.View) { x.use(v.Node("/x/a")) }) },
	"Env.Children":  func(x exposure) { x.use(x.env.Children("/x")) },
	"Env.Create":    func(x exposure) { x.passes([]byte("own"), func(b []byte) { x.env.Create("/own", b, 0, x.answered) }) },
	"Env.Delete":    func(x exposure) { x.env.Delete("/own", -1, x.answered) },
	"Env.Set":       func(x exposure) { x.passes([]byte("own"), func(b []byte) { x.env.Set("/", b, -1, x.answered) }) },
	"Env.History": func(x exposure) {
		_ = x.env.History(x.env.LastZxid()-1, func(p *messages.Proposal) bool { x.use(p); return true })
	},
	"Env.Submit": func(x exposure) {
		x.passes((&jute.PathWatch{Path: []byte("/x")}).Append(nil), func(b []byte) { x.env.Submit(messages.OpGetData, b, x.answered) })
	},
	"Env.Histogram": func(x exposure) {
		bounds := []float64{1, 2}
		_, _, buckets := x.env.Histogram("h", "", bounds...).Values()
		x.use(bounds, fmt.Sprint(buckets))
	},
	"Env.Narrow": func(x exposure) {
		paths := []string{"/x"}
		x.env.Narrow(paths...)
		x.use(paths, custom.WriteOps())
	},
	"Env.Read": func(x exposure) { // package tree tests the other methods
		x.env.Read(func(t *tree.Tree) {
			if n, ok := t.LookupString("/x/a"); ok {
				x.use(n.Data(), n.ACL(), n.Name())
			}
		})
	},
}

// reachesMemory reports whether a value of the type can give another package a slice or a map.
func reachesMemory(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Slice, reflect.Map:
		return true
	case reflect.Pointer:
		return reachesMemory(t.Elem())
	case reflect.Func:
		return slices.ContainsFunc(slices.AppendSeq(slices.Collect(t.Ins()), t.Outs()), reachesMemory)
	case reflect.Struct:
		return slices.ContainsFunc(reflect.VisibleFields(t), func(f reflect.StructField) bool { return f.IsExported() && reachesMemory(f.Type) })
	}
	return false
}

func TestEveryMethodWithASliceOrMapHasAnExposure(t *testing.T) {
	testedBelow := []string{"Env.After", "Env.Run", "Env.Release", "Env.Plain"}
	for _, v := range []any{&custom.Item{}, &custom.Env{}, &custom.View{}, &custom.Settings{}, &custom.Timelines{}} {
		typ := reflect.TypeOf(v)
		for method := range typ.Methods() {
			name := typ.Elem().Name() + "." + method.Name
			if reachesMemory(method.Type) && exposures[name] == nil && !slices.Contains(testedBelow, name) {
				t.Errorf("add %s to exposures", name)
			}
		}
	}
}

func TestAStageAltersOnlyItsCopies(t *testing.T) {
	for name := range exposures {
		t.Run(name, func(t *testing.T) {
			want, got := exposeEverywhere(t, name, func(reflect.Value) {}), exposeEverywhere(t, name, wipe)
			for i := range min(len(got), len(want)) {
				if got[i] != want[i] {
					t.Fatalf("with edits: %s\nwithout: %s", got[i], want[i])
				}
			}
			if len(got) != len(want) {
				t.Errorf("%d observations with edits, and %d without", len(got), len(want))
			}
		})
	}
}

// exposeEverywhere runs an ensemble with two stages at each hook point, and returns all that the stages and the clients have observed.
func exposeEverywhere(t *testing.T, name string, edit func(reflect.Value)) (seen []string) {
	expose := func(env *custom.Env, item *custom.Item) {
		exposures[name](exposure{env, item, func(values ...any) {
			seen = append(seen, fmt.Sprint(env.Place, " ", dump(values)))
			edit(reflect.ValueOf(values))
		}})
	}
	var services []*custom.Env
	newStage := func(env *custom.Env) (custom.Stage, error) {
		if env.Place == custom.Service && !strings.HasPrefix(name, "Item.") {
			services = append(services, env)
		}
		return custom.StageFunc(func(batch []custom.Item) []custom.Item {
			for i := range batch {
				if item := &batch[i]; strings.HasPrefix(name, "Item.") || item.Path() == "/x/a" { // excludes the stages' own requests
					seen = append(seen, dump(item.Changes())) // a stage may see its own edits there
					expose(env, item)
					seen = append(seen, dump(item.Principals()))
				}
			}
			return batch
		}), nil
	}
	specs := []custom.Spec{{ID: "values", Place: custom.BeforeReply, Values: true, New: newStage}}
	for k, place := range slices.Repeat(effectPlaces, 2) {
		specs = append(specs, custom.Spec{ID: fmt.Sprint("s", k), Place: place, Subtrees: true, New: newStage})
	}
	e := stagetest.NewEnsemble(t, stagetest.Options{KeeperCompatible: true}, specs...)
	c := e.Leader().ConnectAs(messages.Identity{Scheme: "sasl", ID: "bob"})
	do := func(op messages.OpCode, body []byte) {
		reply, _ := c.Do(op, body)
		expectCode(t, op.String(), reply.Err, messages.ErrOK)
		seen = append(seen, dump(reply))
	}
	c.Create("/x", "parent")
	c.Create("/x/a", "old")
	c.Set("/x/a", "new")
	_ = c.CreateEphemeral("/x/e", "ephemeral")
	_ = c.Multi(stagetest.CheckOp("/x", -1), stagetest.SetOp("/x", "multi"), stagetest.CreateOp("/x/b", "b"), stagetest.CreateOp("/r", ""))
	do(messages.OpSetACL, (&jute.SetACLRequest{Path: "/x/a", ACL: messages.WorldACL(messages.PermRead), Version: -1}).Append(nil))
	do(messages.OpRemoveRecursive, jute.AppendInt(jute.Path("/r").Append(nil), 10))
	do(messages.OpWhoAmI, nil)
	c.Close()
	for _, env := range services {
		expose(env, nil)
	}
	for _, s := range e.Members() {
		c = s.Connect()
		for _, path := range []string{"/", "/x", "/x/a", "/x/b"} {
			do(messages.OpGetData, (&jute.PathWatch{Path: []byte(path)}).Append(nil))
			do(messages.OpGetACL, jute.Path(path).Append(nil))
		}
		own, _ := c.Get("/own")
		seen = append(seen, own)
	}
	return seen
}

func TestAStageMayReuseTheSliceThatItReleases(t *testing.T) {
	for _, place := range effectPlaces[:5] {
		for _, method := range []string{"Handle", "Run", "After", "Release"} {
			spec := custom.Spec{ID: "reuse", Place: place, New: func(env *custom.Env) (custom.Stage, error) {
				return custom.StageFunc(func(batch []custom.Item) []custom.Item {
					release := func() []custom.Item {
						env.Run(func() []custom.Item { clear(batch); return nil })
						return batch
					}
					switch method {
					case "Handle":
						return release()
					case "Run":
						env.Run(release)
					case "After":
						env.After(time.Millisecond, release)
					case "Release":
						env.Release(release()...)
					}
					return nil
				}), nil
			}}
			s := stagetest.New(t, stagetest.Options{}, spec)
			s.Connect().Create("/x", "")
			s.Pass(10 * time.Millisecond)
			if status, _ := s.Status(spec.ID); status.LastFailure != "" {
				t.Errorf("%s at %v: %s", method, place, status.LastFailure)
			}
		}
	}
}

func TestARetryRepeatsTheOriginalCommits(t *testing.T) {
	var seen []string
	spec := custom.Consumer{ID: "sink", Path: "/x", Process: func(_ context.Context, commits []custom.Commit) error {
		seen = append(seen, dump(commits))
		wipe(reflect.ValueOf(commits))
		return errors.New("planted")
	}}.Spec()
	s := stagetest.New(t, stagetest.Options{}, spec)
	retry := func(what string) {
		s.Await(what, func() bool { return len(seen) >= 2 })
		if seen[0] != seen[1] || !strings.Contains(seen[0], what) {
			t.Errorf("got %q, want the same commit with %s twice", seen, what)
		}
		seen = nil
	}
	s.Connect().Create("/x", "value")
	retry(`"/x"`)
	status, stats := s.Status(spec.ID)
	stats.SkipBatch(status.Consumer.FailingTo, func(error) {})
	retry(`"Gap":{`)
}

func TestACodecMayReuseItsBuffer(t *testing.T) {
	var env *custom.Env
	var buffer [1]byte
	transform := func(_ string, data []byte) ([]byte, error) {
		defer clear(data)
		return append(buffer[:0], data...), nil
	}
	spec := custom.Codec{ID: "reuse", Path: "/x", New: func(e *custom.Env) (_, _ custom.Transform, _ error) {
		if env == nil {
			env = e
		}
		return transform, transform, nil
	}}.Spec()
	c := stagetest.New(t, stagetest.Options{}, spec).Connect()
	_ = c.Multi(stagetest.CreateOp("/x", "a"), stagetest.CreateOp("/x/b", "b"))
	stored := []byte("c")
	plain, _ := env.Plain("/x", stored)
	if read, _ := c.Get("/x"); read != "a" || string(plain) != "c" || string(stored) != "c" {
		t.Errorf("a client reads %q, and Plain has turned %q into %q", read, stored, plain)
	}
}

func TestEditOfACopyIsAMistake(t *testing.T) {
	for name, edit := range map[string]func(*custom.Item){
		"none":        func(i *custom.Item) { _, _, _ = i.Changes(), i.Request(), i.Txn() },
		"Change.Data": func(i *custom.Item) { clear(i.Changes()[0].Data) },
		"Change.ACL":  func(i *custom.Item) { clear(i.Changes()[0].ACL) },
		"Request.Op":  func(i *custom.Item) { i.Request().Op++ },
		"Txn.Header":  func(i *custom.Item) { i.Txn().Header.Time++ },
		"Txn.Encoded": func(i *custom.Item) { clear(i.Txn().Encoded) },
	} {
		rule := custom.StageFunc(func(batch []custom.Item) []custom.Item {
			if batch[0].Path() == "/app" {
				edit(&batch[0])
			}
			return batch
		})
		spec := custom.Spec{ID: "rule", Place: custom.BeforeProposal, New: func(*custom.Env) (custom.Stage, error) { return rule, nil }}
		s := stagetest.New(t, stagetest.Options{}, spec)
		code := s.Connect().Create("/app", "secret")
		if status, _ := s.Status(spec.ID); code != messages.ErrOK || (status.LastMistakeMs == 0) != (name == "none") {
			t.Errorf("%s: got %v and %+v", name, code, status)
		}
	}
}

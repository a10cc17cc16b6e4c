package server_test

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

const (
	modulePath    = "github.com/troupekeeper/troupe/"
	handlesFile   = "testdata/handles.txt"
	handlesHeader = `# The message types that have handles with actors.encoding=msgpack, and the fields that are handles.
# "itself" means the whole message. A field of the type any is encoded like a message. All other types of messages are encoded
# completely. The types are those in the type switches and assertions of actors' packages, so some are never sent. To rewrite this, run
#
#     go test ./server -run TestEveryMessageType -update
#
# A new handle must be a value that exists only in this process. A new line "copies" names a pointer's target that the receiver gets a
# copy of, so no actor may compare such pointers or change their target. actors/internal/mailcodec/plan.go has the rules.

`
)

// TestEveryMessageType fills every field of every message type, and sends the message through a mailbox that holds msgpack.
func TestEveryMessageType(t *testing.T) {
	linked := linkedTypes()
	c := &messageCheck{t: t, linked: linked, deliver: encodingMailbox(), copied: map[string]bool{}}
	var lines []string
	names := messageTypeNames(t)
	for _, name := range names {
		typ := linked[strings.TrimPrefix(name, "*")]
		if typ == nil {
			t.Errorf("the type %s is not in the test binary: if no server uses its package, add that to withoutMessages", name)
			continue
		}
		if typ.Kind() == reflect.Interface {
			continue
		}
		if name[0] == '*' {
			typ = reflect.PointerTo(typ)
		}
		sent, received := reflect.New(typ).Elem(), reflect.New(typ).Elem()
		c.name, c.handles = name, map[string]bool{}
		c.fill(sent, nil)
		received.Set(reflect.ValueOf(c.deliver(sent.Interface())))
		c.compare("", sent, received)
		if len(c.handles) > 0 {
			lines = append(lines, name+": "+strings.Join(slices.Sorted(maps.Keys(c.handles)), ", "))
		}
	}
	t.Logf("%d types, of which %d have handles", len(names), len(lines))
	for _, name := range slices.Sorted(maps.Keys(c.copied)) {
		lines = append(lines, "copies "+name)
	}
	got := handlesHeader + strings.Join(lines, "\n") + "\n"
	if *updateBudgets {
		if err := os.WriteFile(handlesFile, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(handlesFile); err != nil || string(want) != got {
		t.Errorf("%s is outdated (error: %v); run this test with -update, and review the changes. It should be:\n%s", handlesFile, err, got)
	}
}

// encodingMailbox returns a function that sends a message to an actor, and returns what the actor has received.
func encodingMailbox() func(any) any {
	steps := actortest.NewSteps()
	rt := engine.NewRuntime(engine.World{Clock: actortest.NewClock(), Dispatchers: steps, EncodeMessages: true})
	var received []any
	pid := rt.System.Root.Spawn(rt.SharedProps("receiver", func() actor.Actor {
		return actor.ReceiveFunc(func(ctx actor.Context) { received = append(received, ctx.Message()) })
	}))
	steps.Settle()
	return func(message any) any {
		received = nil
		rt.System.Root.Send(pid, message)
		steps.Settle()
		return received[0] // engine.Drained follows
	}
}

// withoutMessages are directories that no server uses.
var withoutMessages = []string{"actors/actortest", "actors/stagetest", "cluster/clustertest", "cluster/guarantees", "cluster/link/linktest",
	"cluster/sim", "server/servertest"}

// messageTypeNames returns names such as "*cluster/zab.SaveEpoch". An actor can only use a message after a type switch or a type
// assertion, so the result has all types of this module that occur in one, in a package that has actors or that handles their messages.
// Some of those types are not messages, but leaving them out would need a list.
func messageTypeNames(t *testing.T) []string {
	byDir, hasActors := map[string][]string{}, map[string]bool{"cluster/internal/peer": true}
	aliases := map[string]string{}
	visit := func(file string, _ fs.DirEntry, err error) error {
		dir := path.Dir(file)
		if slices.Contains(withoutMessages, file) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") {
			return err
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), filepath.Join("..", file), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		imports := map[string]string{}
		for _, spec := range syntax.Imports {
			target := strings.Trim(spec.Path.Value, `"`)
			hasActors[dir] = hasActors[dir] || strings.HasSuffix(target, "protoactor-go/actor")
			name := path.Base(target)
			if spec.Name != nil {
				name = spec.Name.Name
			}
			if own, ok := strings.CutPrefix(target, modulePath); ok {
				imports[name] = own
			}
		}
		for node := range ast.Preorder(syntax) {
			if spec, ok := node.(*ast.TypeSpec); ok && spec.Assign.IsValid() {
				aliases[dir+"."+spec.Name.Name] = qualifiedName(spec.Type, dir, imports)
			}
		}
		for _, typ := range assertedTypes(syntax) {
			if name := qualifiedName(typ, dir, imports); name != "" {
				byDir[dir] = append(byDir[dir], name)
			}
		}
		return nil
	}
	for _, top := range []string{"actors", "cluster", "server"} {
		if err := fs.WalkDir(os.DirFS(".."), top, visit); err != nil {
			t.Fatal(err)
		}
	}
	var names []string
	for dir, found := range byDir {
		if hasActors[dir] {
			names = append(names, found...)
		}
	}
	for i, name := range names {
		if bare := strings.TrimPrefix(name, "*"); aliases[bare] != "" {
			names[i] = strings.TrimSuffix(name, bare) + aliases[bare]
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func assertedTypes(file *ast.File) (found []ast.Expr) {
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.TypeAssertExpr:
			found = append(found, n.Type)
		case *ast.TypeSwitchStmt:
			for _, clause := range n.Body.List {
				found = append(found, clause.(*ast.CaseClause).List...)
			}
		}
	}
	return found
}

// qualifiedName returns "" unless typ is a named type of this module, or a pointer to one.
func qualifiedName(typ ast.Expr, dir string, imports map[string]string) string {
	switch n := typ.(type) {
	case *ast.StarExpr:
		if name := qualifiedName(n.X, dir, imports); name != "" {
			return "*" + name
		}
	case *ast.SelectorExpr:
		if target := imports[n.X.(*ast.Ident).Name]; target != "" {
			return target + "." + n.Sel.Name
		}
	case *ast.Ident:
		if types.Universe.Lookup(n.Name) == nil && len(n.Name) > 1 { // a single letter is a type parameter
			return dir + "." + n.Name
		}
	}
	return ""
}

// typelinks returns the offsets of the binary's unnamed types, which include a pointer to each named type. There is no other way to
// reach the unexported types of other packages. Go keeps this function for libraries that link to it.
//
//go:linkname typelinks reflect.typelinks
func typelinks() (sections []unsafe.Pointer, offsets [][]int32)

// linkedTypes returns the named types of the binary, by names such as "io.Reader" and "cluster/zab.SaveEpoch".
func linkedTypes() map[string]reflect.Type {
	byName := map[string]reflect.Type{}
	sections, offsets := typelinks()
	for i, section := range sections {
		for _, offset := range offsets[i] {
			var value any
			*(*unsafe.Pointer)(unsafe.Pointer(&value)) = unsafe.Add(section, offset) // the first word of an interface is its type
			if typ := reflect.TypeOf(value); typ.Kind() == reflect.Pointer && typ.Elem().PkgPath() != "" {
				byName[strings.TrimPrefix(typ.Elem().PkgPath(), modulePath)+"."+typ.Elem().Name()] = typ.Elem()
			}
		}
	}
	return byName
}

// messageCheck knows nothing about the codec's rules. It recognizes a handle by its address.
type messageCheck struct {
	t       *testing.T
	linked  map[string]reflect.Type
	deliver func(any) any
	serial  int             // makes the values of fields differ
	copied  map[string]bool // the targets of pointers in fields

	name    string // of the current message
	handles map[string]bool
}

// exposed returns a field that can be read and set even if it is unexported.
func exposed(v reflect.Value, i int) reflect.Value {
	return reflect.NewAt(v.Field(i).Type(), v.Field(i).Addr().UnsafePointer()).Elem()
}

// isPoolMark reports whether a field marks a batch that comes from a pool. It describes the memory, and is not part of the message.
func isPoolMark(typ reflect.Type, i int) bool { return typ.Field(i).Name == "recycled" }

// fill gives every part of v a value other than zero. outer has the types of the values that contain v, and ends recursion.
func (c *messageCheck) fill(v reflect.Value, outer []reflect.Type) {
	typ := v.Type()
	if slices.Contains(outer, typ) {
		return
	}
	outer = append(outer, typ)
	c.serial++
	switch typ.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString(fmt.Sprint(c.serial))
	case reflect.Struct:
		for i := range v.NumField() {
			if !isPoolMark(typ, i) {
				c.fill(exposed(v, i), outer)
			}
		}
	case reflect.Slice, reflect.Array:
		if typ.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(typ, 2, 2))
		}
		for i := range v.Len() {
			c.fill(v.Index(i), outer)
		}
	case reflect.Pointer:
		v.Set(reflect.New(typ.Elem()))
		if c.deliver(v.Interface()) != v.Interface() { // the target of a handle can be a whole server
			c.fill(v.Elem(), outer)
		}
	case reflect.Interface:
		c.fillInterface(v, outer)
	case reflect.Map:
		v.Set(reflect.MakeMap(typ))
	case reflect.Chan:
		v.Set(reflect.MakeChan(reflect.ChanOf(reflect.BothDir, typ.Elem()), 0))
	case reflect.Func:
		v.Set(reflect.MakeFunc(typ, nil))
	default: // a number that uses its highest byte
		v.Set(reflect.ValueOf(int64(c.serial%100+1) << (typ.Bits() - 8)).Convert(typ))
	}
}

func (c *messageCheck) fillInterface(v reflect.Value, outer []reflect.Type) {
	candidates := []reflect.Type{
		reflect.TypeFor[*messages.Ack](), reflect.TypeFor[*messages.CreateTxn](), reflect.TypeOf(errors.New("")),
		reflect.TypeFor[*zerolog.BasicSampler](),
	}
	for _, name := range slices.Sorted(maps.Keys(c.linked)) {
		candidates = append(candidates, reflect.PointerTo(c.linked[name]))
	}
	i := slices.IndexFunc(candidates, func(typ reflect.Type) bool { return typ.Implements(v.Type()) && typ.Elem().Size() > 0 })
	if i < 0 {
		c.t.Fatalf("%s: no type implements %v: add one to the candidates", c.name, v.Type())
	}
	value := reflect.New(candidates[i]).Elem()
	c.fill(value, outer)
	v.Set(value)
}

// sameAddress reports whether two variables refer to the same memory, which is not empty.
func sameAddress(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Interface:
		return !a.IsNil() && a.Interface() == b.Interface() // fillInterface stores only pointers
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Chan, reflect.Func:
		if a.IsNil() || (a.Kind() == reflect.Pointer && a.Type().Elem().Size() == 0) {
			return false
		}
		if a.Kind() == reflect.Slice && a.Type().Elem().Kind() == reflect.Uint8 { // part of the encoding, which is read in place
			return false
		}
		return *(*unsafe.Pointer)(a.Addr().UnsafePointer()) == *(*unsafe.Pointer)(b.Addr().UnsafePointer())
	}
	return false
}

// compare fails the test for each field that differs, and records the handles.
func (c *messageCheck) compare(field string, sent, got reflect.Value) {
	kind := sent.Kind()
	switch {
	case sameAddress(sent, got):
		c.handles[cmp.Or(strings.TrimPrefix(field, "."), "itself")] = true
	case kind == reflect.Struct:
		for i := range sent.NumField() {
			if !isPoolMark(sent.Type(), i) {
				c.compare(field+"."+sent.Type().Field(i).Name, exposed(sent, i), exposed(got, i))
			}
		}
	case (kind == reflect.Slice || kind == reflect.Array) && sent.Len() == got.Len():
		for i := range sent.Len() {
			c.compare(field, sent.Index(i), got.Index(i))
		}
	case kind == reflect.Pointer && !sent.IsNil() && !got.IsNil():
		if field != "" {
			c.copied[sent.Type().String()] = true
		}
		c.compare(field, sent.Elem(), got.Elem())
	case !reflect.DeepEqual(sent.Interface(), got.Interface()):
		c.t.Errorf("%s%s: sent %v, received %v", c.name, field, sent, got)
	}
}

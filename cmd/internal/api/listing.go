package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// listing collects the lines of a module's API.
type listing struct {
	module string
	lines  []string
	listed map[*types.TypeName]bool
}

// listAPI returns the sorted lines that describe the API of the module in dir.
func listAPI(dir string) ([]string, error) {
	module, public, err := loadPublic(dir)
	if err != nil {
		return nil, err
	}
	l := &listing{module: module, listed: map[*types.TypeName]bool{}}
	for _, pkg := range public {
		p := printer{l, pkg}
		p.add("package %s", pkg.Name())
		for _, name := range pkg.Scope().Names() {
			if object := pkg.Scope().Lookup(name); object.Exported() {
				p.object(object)
			}
		}
	}
	slices.Sort(l.lines)
	return slices.Compact(l.lines), nil
}

// printer adds the lines of one package.
type printer struct {
	*listing
	pkg *types.Package
}

func (p printer) add(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	p.lines = append(p.lines, "pkg "+strings.TrimPrefix(p.pkg.Path(), p.module+"/")+", "+line)
}

func (p printer) object(object types.Object) {
	switch t := object.Type(); object.(type) {
	case *types.Const:
		p.add("const %s %s", object.Name(), p.text(t))
	case *types.Var:
		p.add("var %s %s", object.Name(), p.text(t))
	case *types.Func:
		p.add("func %s%s", object.Name(), p.signature(t))
	case *types.TypeName:
		if alias, ok := t.(*types.Alias); ok {
			p.add("type %s%s = %s", object.Name(), p.typeParams(alias.TypeParams()), p.text(t))
		} else {
			p.declare(t.(*types.Named))
		}
	}
}

// declare lists a type of this module with its fields and methods, unless it is already listed.
func (l *listing) declare(t *types.Named) {
	object := t.Obj()
	if object.Pkg() == nil || !strings.HasPrefix(object.Pkg().Path()+"/", l.module+"/") || l.listed[object] {
		return
	}
	l.listed[object] = true
	p := printer{l, object.Pkg()}
	head := "type " + object.Name() + p.typeParams(t.TypeParams())
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		p.add("%s struct", head)
		p.fields(head+" struct", underlying, nil)
	case *types.Interface:
		p.add("%s interface", head)
		for _, element := range p.elements(underlying) {
			p.add("%s interface, %s", head, element)
		}
	default:
		p.add("%s %s", head, p.text(underlying))
	}
	values := types.NewMethodSet(t)
	for selection := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		method, receiver := selection.Obj(), object.Name()
		if values.Lookup(method.Pkg(), method.Name()) == nil {
			receiver = "*" + receiver
		}
		if method.Exported() {
			p.add("method (%s) %s%s", receiver, method.Name(), p.signature(method.Type()))
		}
	}
}

// fields lists the exported fields of a struct, including those that an unexported embedded struct promotes. Outer holds the structs that
// embed this one.
func (p printer) fields(head string, s *types.Struct, outer []*types.Struct) {
	for field := range s.Fields() {
		switch t := field.Type(); {
		case field.Exported() && field.Embedded():
			p.add("%s, embedded %s %s", head, field.Name(), p.text(t))
		case field.Exported():
			p.add("%s, %s %s", head, field.Name(), p.text(t))
		case field.Embedded():
			if pointer, ok := t.(*types.Pointer); ok {
				t = pointer.Elem()
			}
			if inner, ok := t.Underlying().(*types.Struct); ok && !slices.Contains(outer, inner) {
				p.fields(head, inner, append(outer, s))
			}
		}
	}
}

// elements returns the methods of an interface, and the embedded types that restrict its type set.
func (p printer) elements(t *types.Interface) (texts []string) {
	for method := range t.Methods() {
		if method.Exported() {
			texts = append(texts, method.Name()+p.signature(method.Type()))
		} else {
			texts = append(texts, "unexported methods")
		}
	}
	if !t.IsMethodSet() {
		for embedded := range t.EmbeddedTypes() {
			texts = append(texts, p.text(embedded))
		}
	}
	return texts
}

// text formats a type without parameter names and aliases, and lists the types that it refers to.
func (p printer) text(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		p.declare(t.Origin())
		name, arguments := t.Obj().Name(), []string(nil)
		if qualifier := p.qualifier(t.Obj().Pkg()); qualifier != "" {
			name = qualifier + "." + name
		}
		for argument := range t.TypeArgs().Types() {
			arguments = append(arguments, p.text(argument))
		}
		return name + bracketed(arguments)
	case *types.Pointer:
		return "*" + p.text(t.Elem())
	case *types.Slice:
		return "[]" + p.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), p.text(t.Elem()))
	case *types.Map:
		return "map[" + p.text(t.Key()) + "]" + p.text(t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + p.text(t.Elem())
	case *types.Signature:
		return "func" + p.signature(t)
	case *types.Struct:
		var fields []string
		for field := range t.Fields() {
			fields = append(fields, field.Name()+" "+p.text(field.Type()))
		}
		return "struct{" + strings.Join(fields, "; ") + "}"
	case *types.Interface:
		if t.Empty() {
			return "any"
		}
		return "interface{" + strings.Join(p.elements(t), "; ") + "}"
	default:
		return types.TypeString(t, p.qualifier)
	}
}

func (p printer) qualifier(pkg *types.Package) string {
	if pkg == nil || pkg == p.pkg {
		return ""
	}
	return strings.TrimPrefix(pkg.Path(), p.module+"/")
}

func (p printer) signature(t types.Type) string {
	s := t.(*types.Signature)
	params, results := p.tuple(s.Params()), p.tuple(s.Results())
	if last := len(params) - 1; s.Variadic() {
		params[last] = "..." + strings.TrimPrefix(params[last], "[]")
	}
	text := p.typeParams(s.TypeParams()) + "(" + strings.Join(params, ", ") + ")"
	if len(results) > 1 {
		return text + " (" + strings.Join(results, ", ") + ")"
	}
	return strings.Join(append([]string{text}, results...), " ")
}

func (p printer) tuple(t *types.Tuple) (texts []string) {
	for variable := range t.Variables() {
		texts = append(texts, p.text(variable.Type()))
	}
	return texts
}

func (p printer) typeParams(list *types.TypeParamList) string {
	var texts []string
	for param := range list.TypeParams() {
		texts = append(texts, param.Obj().Name()+" "+p.text(param.Constraint()))
	}
	return bracketed(texts)
}

func bracketed(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	return "[" + strings.Join(texts, ", ") + "]"
}

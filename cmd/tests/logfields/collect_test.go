package logfields

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// The types of fields. A time differs from other text, because stores detect it and then accept only times.
const (
	text    = "text"
	number  = "number"
	boolean = "boolean"
	instant = "time"
	listOf  = "list of "
)

// methodTypes has the type of the field that each of zerolog's methods writes.
var methodTypes = map[string]string{
	"Str": text, "Stringer": text, "Bytes": text, "Hex": text, "AnErr": text, "Type": text, "Bool": boolean, "Time": instant,
	"Int": number, "Int8": number, "Int16": number, "Int32": number, "Int64": number, "Float32": number, "Float64": number,
	"Uint": number, "Uint8": number, "Uint16": number, "Uint32": number, "Uint64": number, "Dur": number,
	"Strs": listOf + text, "Stringers": listOf + text, "Ints": listOf + number, "Ints64": listOf + number,
}

// forwarders are the functions that write fields which are collected elsewhere.
var forwarders = []string{
	module + "cluster.writeLog", peerPath + ".log", // the pairs of a peer.Log
	module + "server.Run", // the time of each line
}

// collector finds the fields that packages log.
type collector struct {
	files    *token.FileSet
	info     *types.Info
	uses     map[string]map[string][]string // the positions by a field's name and type
	problems []string
}

func newCollector(files *token.FileSet) *collector {
	return &collector{files: files, uses: map[string]map[string][]string{}}
}

func (c *collector) addPackage(path string, files []*ast.File, info *types.Info) {
	c.info = info
	for _, file := range files {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				return !slices.Contains(forwarders, path+"."+n.Name.Name)
			case *ast.CallExpr:
				c.call(path, n)
			case *ast.KeyValueExpr:
				c.peerFields(n)
			}
			return true
		})
	}
}

func (c *collector) call(path string, call *ast.CallExpr) {
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return
	}
	f, ok := c.info.Uses[selector.Sel].(*types.Func)
	if !ok || f.Pkg() == nil {
		return
	}
	from := f.Pkg().Path()
	hasKey := f.Signature().Params().Len() > 1 && f.Signature().Params().At(0).Name() == "key"
	switch {
	case from == zerologPath && f.Name() == "Str" && types.ExprString(call.Args[0]) == "zerolog.LevelFieldName":
		// A logger that serves as an io.Writer adds no level by itself.
	case from == zerologPath && (hasKey || f.Name() == "Fields" || f.Name() == "EmbedObject"):
		c.add(call.Args[0], methodTypes[f.Name()])
	case from == "log/slog" && path == actorLibrary && hasKey:
		if name := c.name(call.Args[0]); name != "message" && name != "id" { // NewSlogBridge renames these
			c.add(call.Args[0], map[string]string{"Any": text, "String": text, "Int64": number}[f.Name()])
		}
	case from == peerPath && f.Name() == "log":
		c.pairs(call.Args[2:])
	}
}

// peerFields collects the fields of a peer.Log literal.
func (c *collector) peerFields(pair *ast.KeyValueExpr) {
	key, ok := pair.Key.(*ast.Ident)
	if !ok || key.Name != "Fields" || c.info.Uses[key].Pkg().Path() != peerPath {
		return
	}
	if list, ok := pair.Value.(*ast.CompositeLit); ok {
		c.pairs(list.Elts)
	} else {
		c.problem(pair, "list the names and values of the fields here")
	}
}

func (c *collector) pairs(list []ast.Expr) {
	if len(list)%2 != 0 {
		c.problem(list[0], "list the names and values of the fields here")
		return
	}
	for pair := range slices.Chunk(list, 2) {
		c.add(pair[0], valueType(c.info.TypeOf(pair[1])))
	}
}

// valueType returns the type of the field that the peer's actor writes for a value, or "" if that is not certain.
func valueType(t types.Type) string {
	methods := types.NewMethodSet(t)
	if methods.Lookup(nil, "String") != nil || methods.Lookup(nil, "Error") != nil {
		return text
	}
	if methods.Lookup(nil, "MarshalText") != nil || methods.Lookup(nil, "MarshalJSON") != nil {
		return ""
	}
	switch t := t.Underlying().(type) {
	case *types.Basic:
		kinds := map[types.BasicInfo]string{types.IsString: text, types.IsBoolean: boolean, types.IsInteger: number, types.IsFloat: number}
		return kinds[t.Info()&^(types.IsUnsigned|types.IsUntyped)]
	case *types.Slice:
		if element, ok := t.Elem().(*types.Basic); ok && element.Kind() != types.Uint8 {
			return listOf + valueType(element)
		}
	}
	return ""
}

// name returns the value of a constant string, or "".
func (c *collector) name(key ast.Expr) string {
	if value := c.info.Types[key].Value; value != nil && value.Kind() == constant.String {
		return constant.StringVal(value)
	}
	return ""
}

func (c *collector) add(key ast.Expr, typ string) {
	name := c.name(key)
	switch {
	case name == "":
		c.problem(key, "the name of a field must be a constant")
	case typ == "":
		c.problem(key, "the type of the field "+name+" is unknown; log it as text, a number, a boolean or a list")
	case name == "level", name == "time", name == "message":
		c.problem(key, "every line already has the field "+name)
	case strings.Contains(name, "."):
		c.problem(key, "stores read the dot in "+name+" as an object")
	case name == "error" && typ != text:
		c.problem(key, "the field error is text")
	default:
		if c.uses[name] == nil {
			c.uses[name] = map[string][]string{}
		}
		c.uses[name][typ] = append(c.uses[name][typ], c.files.Position(key.Pos()).String())
	}
}

func (c *collector) problem(at ast.Node, description string) {
	c.problems = append(c.problems, fmt.Sprintf("%s: %s", c.files.Position(at.Pos()), description))
}

// report returns all problems, including each field that has several types.
func (c *collector) report() []string {
	problems := slices.Clone(c.problems)
	for _, name := range slices.Sorted(maps.Keys(c.uses)) {
		if len(c.uses[name]) == 1 {
			continue
		}
		description := "the field " + name + " has several types; give the new meaning another name"
		for _, typ := range slices.Sorted(maps.Keys(c.uses[name])) {
			description += "\n  " + typ + ":\n    " + strings.Join(c.uses[name][typ], "\n    ")
		}
		problems = append(problems, description)
	}
	return problems
}

package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
)

var (
	// goTest matches a command up to the end of its code span, string or shell command.
	goTest       = regexp.MustCompile("\\bgo test((?: +(?:'[^']*'|[^\\s`\"'|;#\\\\]+))+)")
	commandWord  = regexp.MustCompile(`'[^']*'|\S+`)
	capitals     = regexp.MustCompile(`^[A-Z]+$`)
	testFunction = regexp.MustCompile(`^(Test|Example|Fuzz|Benchmark)`)
)

// testCommand is a command line of go test.
type testCommand struct {
	packages []string
	flags    map[string]string // the word that follows each flag, which is its value unless the flag is a bool
}

// checkTestCommands requires each go test command in a document, comment, message or workflow to run a test for each of its package
// arguments, because go test also succeeds if it runs none. It does not know the names of subtests.
func checkTestCommands(t *Tree, _ *Policy) (found []Finding) {
	for _, f := range t.Files {
		if f.IsTest() && path.Dir(f.Path) == "cmd/tools/tidy" { // these commands are the input of tests
			continue
		}
		for i, line := range f.Lines {
			if !strings.Contains(line, "go test ") {
				continue
			}
			for _, match := range goTest.FindAllStringSubmatch(line, -1) {
				command := parseTestCommand(match[1])
				for _, pattern := range command.packages {
					if problem := command.problem(t, pattern); problem != "" {
						found = append(found, Finding{f.Path, i + 1, "test-command", problem})
					}
				}
			}
		}
	}
	return found
}

func parseTestCommand(arguments string) testCommand {
	command := testCommand{flags: map[string]string{}}
	words := commandWord.FindAllString(arguments, -1)
	for i, word := range words {
		if name, ok := strings.CutPrefix(word, "-"); ok {
			name, value, hasValue := strings.Cut(name, "=")
			if !hasValue && i+1 < len(words) {
				value = words[i+1]
			}
			command.flags[name] = strings.Trim(value, "'")
		} else if strings.HasPrefix(word, "./") || (word == "." && command.flags["C"] != "") {
			command.packages = append(command.packages, strings.TrimRight(word, ",:)"))
		}
	}
	return command
}

// problem returns why the command runs no test in the packages of a pattern, or "" if it runs one.
func (c testCommand) problem(t *Tree, pattern string) string {
	if capitals.MatchString(path.Base(pattern)) {
		if c.hasTag("full") {
			return ""
		}
		return "a command for any package needs -tags full, because some packages have no test without it."
	}
	dir, recursive := strings.CutSuffix(pattern, "/...")
	dir = path.Join(c.flags["C"], dir)
	for _, f := range t.Files {
		inside := path.Dir(f.Path) == dir || (recursive && (dir == "." || strings.HasPrefix(f.Path, dir+"/")))
		if !inside || !f.IsTest() || f.Syntax == nil || !c.builds(f) {
			continue
		}
		for _, declaration := range f.Syntax.Decls {
			if test, ok := declaration.(*ast.FuncDecl); ok && c.selects(test) && !c.skips(test, testFlags(t, path.Dir(f.Path))) {
				return ""
			}
		}
	}
	return fmt.Sprintf("the command runs no test in %s; correct its pattern, or add the build tag or the flag that the test needs.", pattern)
}

func (c testCommand) hasTag(tag string) bool {
	return slices.Contains(strings.Split(c.flags["tags"], ","), tag)
}

// builds reports whether the command compiles a file on Linux.
func (c testCommand) builds(f *File) bool {
	condition, err := constraint.Parse(f.Lines[0])
	return err != nil || condition.Eval(func(tag string) bool { return tag == "linux" || tag == "unix" || c.hasTag(tag) })
}

// selects reports whether a function is one that the command is meant to run: with -bench or -fuzz, other tests do not count.
func (c testCommand) selects(test *ast.FuncDecl) bool {
	name := test.Name.Name
	kind := testFunction.FindString(name)
	if kind == "" || test.Recv != nil || name == "TestMain" {
		return false
	}
	if (kind == "Benchmark") != (c.flags["bench"] != "") || (kind != "Fuzz" && c.flags["fuzz"] != "") {
		return false
	}
	pattern, _, _ := strings.Cut(cmp.Or(c.flags["bench"], c.flags["fuzz"], c.flags["run"]), "/")
	matches, err := regexp.MatchString(pattern, name)
	return capitals.MatchString(pattern) || (err == nil && matches)
}

// skips reports whether a test has a statement such as `if !*long { t.Skip() }` for a flag that the command lacks.
func (c testCommand) skips(test *ast.FuncDecl, flags map[string]string) bool {
	return slices.ContainsFunc(test.Body.List, func(statement ast.Stmt) bool {
		guard, ok := statement.(*ast.IfStmt)
		if !ok || len(guard.Body.List) == 0 {
			return false
		}
		call, ok := guard.Body.List[0].(*ast.ExprStmt)
		return ok && strings.Contains(types.ExprString(call.X), ".Skip") && c.lacksFlag(guard.Cond, flags)
	})
}

// lacksFlag reports whether a condition is true because the command does not set a flag.
func (c testCommand) lacksFlag(condition ast.Expr, flags map[string]string) bool {
	unset := func(e ast.Expr) bool {
		name, isFlag := flags[types.ExprString(e)]
		_, isSet := c.flags[name]
		return isFlag && !isSet
	}
	switch e := condition.(type) {
	case *ast.UnaryExpr:
		return e.Op == token.NOT && unset(e.X)
	case *ast.BinaryExpr:
		switch e.Op {
		case token.LOR:
			return c.lacksFlag(e.X, flags) || c.lacksFlag(e.Y, flags)
		case token.LAND:
			return c.lacksFlag(e.X, flags) && c.lacksFlag(e.Y, flags)
		case token.EQL:
			return unset(e.X) && slices.Contains([]string{"0", `""`}, types.ExprString(e.Y))
		}
	}
	return false
}

var zeroFlag = regexp.MustCompile(`(\w+) += flag\.\w+\("([^"]+)", (?:false|0|""),`)

// testFlags returns the names of a package's test flags whose default is zero, by the expression that reads them.
func testFlags(t *Tree, dir string) map[string]string {
	flags := map[string]string{}
	for _, f := range t.Files {
		if f.IsTest() && path.Dir(f.Path) == dir && strings.Contains(f.Text, "= flag.") {
			for _, match := range zeroFlag.FindAllStringSubmatch(f.Text, -1) {
				flags["*"+match[1]] = match[2]
			}
		}
	}
	return flags
}

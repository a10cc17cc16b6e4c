package logfields

import (
	"go/ast"
	"go/parser"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

func TestEachLogFieldHasOneType(t *testing.T) {
	slowtest.Mark(t)
	p := loadProgram(t)
	c := newCollector(p.files)
	for _, l := range p.logging {
		files := p.parse(t, l)
		c.addPackage(l.ImportPath, files, p.check(t, l.ImportPath, files))
	}
	for _, problem := range c.report() {
		t.Error(problem)
	}
	for source, name := range map[string]string{"zerolog": "component", "the peer": "expect", "the actor library": "throttled"} {
		if c.uses[name] == nil {
			t.Errorf("the field %s was not found, so the fields of %s may be unchecked", name, source)
		}
	}
}

func TestMistakesAreFound(t *testing.T) {
	slowtest.Mark(t)
	p := loadProgram(t)
	for code, want := range map[string]string{
		`e.Str("to", name).Stringer("to", nil)`:    "",
		`e.Str("to", name); c.Int("to", 1)`:        "the field to has several types",
		`e.Str("to", name).Strs("to", nil)`:        "the field to has several types",
		`e.Str("to", name).Time("to", time.Now())`: "the field to has several types",
		`e.Str(name, name)`:                        "must be a constant",
		`e.Fields([]any{"to", 1})`:                 "must be a constant",
		`e.Any("to", name)`:                        "is unknown",
		`e.Int("level", 1)`:                        "already has",
		`e.Int("to.id", 1)`:                        "as an object",
		`e.Int("error", 1)`:                        "is text",
	} {
		source := `package p; import ("time"; "` + zerologPath + `"); func f(e *zerolog.Event, c zerolog.Context, name string, _ time.Time) {`
		file, err := parser.ParseFile(p.files, "p.go", source+code+"}", 0)
		if err != nil {
			t.Fatal(err)
		}
		files := []*ast.File{file}
		c := newCollector(p.files)
		c.addPackage("p", files, p.check(t, "p", files))
		if got := strings.Join(c.report(), "\n"); !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

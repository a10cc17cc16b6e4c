package main

import (
	"go/ast"
	"go/doc"
	"path"
	"slices"
	"strings"
)

// clientDirs hold the examples of the Go client and its recipes, which the documentation shows.
var clientDirs = []string{"server/client", "server/tests/client", "server/tests/recipes"}

// listing is a fenced block of Go code in a Markdown file.
type listing struct {
	line int      // the line of the opening fence
	code []string // normalized by codeLines
}

// checkListings requires each Go listing about the client to be consecutive lines of an example file that `go test` runs. This applies to
// all listings of the manual's go-*.md pages, and to the listings of other documents that use package recipes.
func checkListings(t *Tree, _ *Policy) (found []Finding) {
	var examples []string
	t.Go(func(f *File) {
		if ok, _ := path.Match("example*_test.go", path.Base(f.Path)); ok && within(f.Path, clientDirs) {
			examples = append(examples, joinLines(codeLines(runningLines(f))))
		}
	})
	occurs := func(code []string) bool {
		text := joinLines(code)
		return slices.ContainsFunc(examples, func(example string) bool { return strings.Contains(example, text) })
	}
	for _, f := range t.Files {
		if path.Ext(f.Path) != ".md" || f.InTestdata() {
			continue
		}
		clientPage := within(f.Path, []string{manualDir + "/go-*.md"})
		for _, l := range goListings(f) {
			if !clientPage && !strings.Contains(joinLines(l.code), "recipes.") || occurs(l.code) {
				continue
			}
			matching := 0
			for occurs(l.code[:matching+1]) {
				matching++
			}
			found = append(found, Finding{f.Path, l.line, "listing", "differs from the code that runs, starting at `" + l.code[matching] +
				"`: copy consecutive lines of an example*_test.go file under " + strings.Join(clientDirs, ", ") +
				". An Example runs only with an Output comment."})
		}
	}
	return found
}

// goListings returns the blocks of a Markdown file that are marked as Go and are not empty.
func goListings(f *File) (list []listing) {
	start := -1
	for i, line := range f.Lines {
		switch line = strings.TrimSpace(line); {
		case line == "```go":
			start = i
		case line == "```" && start >= 0:
			if code := codeLines(f.Lines[start+1 : i]); len(code) > 0 {
				list = append(list, listing{start + 1, code})
			}
			start = -1
		}
	}
	return list
}

// runningLines returns the lines of a test file. It blanks the Example functions without an Output comment, which are only compiled.
func runningLines(f *File) []string {
	runs := map[string]bool{}
	for _, example := range doc.Examples(f.Syntax) {
		runs["Example"+example.Name] = example.Output != "" || example.EmptyOutput
	}
	lines := slices.Clone(f.Lines)
	for _, decl := range f.Syntax.Decls {
		if fn, ok := decl.(*ast.FuncDecl); ok && strings.HasPrefix(fn.Name.Name, "Example") && !runs[fn.Name.Name] {
			clear(lines[f.Line(fn.Pos())-1 : f.Line(fn.End())])
		}
	}
	return lines
}

// codeLines drops blank lines, indentation and the spaces with which gofmt aligns comments.
func codeLines(lines []string) (code []string) {
	for _, line := range lines {
		if words := strings.Fields(line); len(words) > 0 {
			code = append(code, strings.Join(words, " "))
		}
	}
	return code
}

// joinLines puts a line break on both sides of each line, so that a substring search matches only whole lines.
func joinLines(lines []string) string { return "\n" + strings.Join(lines, "\n") + "\n" }

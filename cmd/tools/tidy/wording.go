package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// baselineList names the Go files that predate the linter. It is a file so that the rule works without git.
const baselineList = "cmd/tools/tidy/baseline.txt"

// standardTerms maps words that make text hard to read or to search to the terms that should replace them.
var standardTerms = map[string]string{
	"anew":          "again, or a verb such as reload or reopen",
	"anybody":       "a noun, such as any client",
	"everybody":     "a noun, such as all users",
	"folder":        "directory",
	"folders":       "directories",
	"for good":      "permanently",
	"goes on":       "continues",
	"in step":       "in sync",
	"key table":     "keytab",
	"nobody":        "a noun, such as no server",
	"patience":      "timeout",
	"runs alone":    "is standalone",
	"says whether":  "reports whether",
	"somebody":      "a noun, such as another client",
	"stranger":      "unauthenticated client, or unknown peer",
	"strangers":     "unauthenticated clients, or unknown peers",
	"tells whether": "reports whether",
	"under way":     "in progress",
	"whoever":       "a noun, such as the caller",
}

var (
	termList = slices.Sorted(maps.Keys(standardTerms))
	// nonstandardTerm matches a term as a whole word that is not part of a flag, a selector, a path or a numbered step.
	nonstandardTerm = regexp.MustCompile(`(?i)(?:^|[\s(])(` + strings.Join(termList, "|") + `)(?:$|[,.:;)']| \D)`)
	// nonstandardName matches the same habits in an identifier.
	nonstandardName = regexp.MustCompile(`[pP]atience|[fF]older|^(most|least)[A-Z]`)
	quotedText      = regexp.MustCompile("`[^`]*`|\"[^\"]*\"")
)

// checkWording reports nonstandard terms in Markdown prose, in the messages of all non-test Go files, and in the comments and unexported
// names of Go files that are not in baselineList.
func checkWording(t *Tree, _ *Policy) (found []Finding) {
	old := map[string]bool{}
	if list := t.byPath[baselineList]; list != nil {
		for _, line := range list.Lines {
			old[line] = true
		}
	}
	for _, f := range t.Files {
		check := func(line int, text string, in markup) {
			if term := findTerm(f, text); term != "" && in == plainText {
				found = append(found, Finding{f.Path, line, "wording", fmt.Sprintf("uses %q; write %s.", term, standardTerms[term])})
			}
		}
		switch {
		case strings.HasSuffix(f.Path, ".md") && !f.InTestdata():
			eachMarkdownRun(f, check)
		case f.Syntax == nil:
		case old[f.Path]:
			eachMessage(f, check)
		default:
			eachMessage(f, check)
			eachCommentLine(f, func(line int, text string, in markup) { check(line, quotedText.ReplaceAllString(text, " "), in) })
			found = append(found, checkNames(f)...)
		}
	}
	return found
}

// findTerm returns the first nonstandard term in a text from f, in lower case. It accepts the exported names that f uses, because released
// names cannot change.
func findTerm(f *File, text string) string {
	lower := strings.ToLower(text)
	if !slices.ContainsFunc(termList, func(term string) bool { return strings.Contains(lower, term) }) {
		return "" // the regular expression is too slow to run on every line
	}
	for _, m := range nonstandardTerm.FindAllStringSubmatch(text, -1) {
		if !usesExportedName(f, m[1]) {
			return strings.ToLower(m[1])
		}
	}
	return ""
}

func usesExportedName(f *File, name string) bool {
	if f.Syntax == nil || !ast.IsExported(name) {
		return false
	}
	for n := range ast.Preorder(f.Syntax) {
		if id, ok := n.(*ast.Ident); ok && id.Name == name {
			return true
		}
	}
	return false
}

// eachMessage calls visit for every string literal with several words, unless f is a test. A single word is usually a key or a flag.
func eachMessage(f *File, visit func(line int, text string, in markup)) {
	if f.IsTest() {
		return
	}
	ast.Inspect(f.Syntax, func(n ast.Node) bool {
		if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
			if text, err := strconv.Unquote(literal.Value); err == nil && strings.Contains(text, " ") {
				visit(f.Line(literal.Pos()), text, plainText)
			}
		}
		return true
	})
}

// checkNames reports the unexported functions, types, constants, variables, fields and parameters with a nonstandard name.
func checkNames(f *File) (found []Finding) {
	ast.Inspect(f.Syntax, func(n ast.Node) bool {
		var names []*ast.Ident
		switch n := n.(type) {
		case *ast.FuncDecl:
			names = append(names, n.Name)
		case *ast.TypeSpec:
			names = append(names, n.Name)
		case *ast.ValueSpec:
			names = n.Names
		case *ast.Field:
			names = n.Names
		}
		for _, id := range names {
			if !id.IsExported() && nonstandardName.MatchString(id.Name) {
				found = append(found, Finding{f.Path, f.Line(id.Pos()), "wording", id.Name + " should be named with timeout, dir, max or min."})
			}
		}
		return true
	})
	return found
}

package main

import (
	"slices"
	"testing"
)

// inFunction returns a Go file in which the statements start on line 3.
func inFunction(statements ...string) string {
	return src("package a", "func f() {") + src(statements...) + "}\n"
}

func compressedCases() (cases []ruleCase) {
	add := func(rule string, want []string, statements ...string) {
		for _, s := range statements {
			cases = append(cases, ruleCase{rule, s, map[string]string{"server/a_test.go": inFunction(s)}, want})
		}
	}
	reported := []string{"server/a_test.go:3"}
	add("if-action", reported,
		"if g(); ok {}", "if <-done; ok {}", "if c <- 1; ok {}", "if n++; n > 3 {}", "if n += g(); n > 3 {}",
		"if x = append(x, y); len(x) > 3 {}", "if s.x = s.x[1:]; len(s.x) == 0 {}", "if m[k] = true; len(m) > 3 {}",
		"if _ = g(); ok {}", "if err = g(); s.err != nil {}", "if a, b = 1, g(); b > 0 {}", "if ok {} else if g(); ok {}",
		"switch g(); x {}", "switch n++; { case n > 3: }", "switch x = g(); { case ok: h(x) }", "switch g(); x.(type) {}")
	add("if-action", nil,
		"if ok {}", "if err := g(); err != nil {}", "if v, ok := m[k]; ok {}", "if v := g(); ok { h(v) }",
		"if err = g(); err != nil {}", "if v, ok = m[k]; !ok {}", "if b, err = g(b); err != nil {}", "if s.err = s.g(); s.err != nil {}",
		"if r = g(); r.Code != 0 {}", "if m[k] = g(); m[k] == nil {}", "if *p = g(); *p > 0 {}", "if err = g(s.err); err != nil {}",
		"if err = g(func() error { err := h(); return err }); err != nil {}",
		"switch x = g(); x {}", "switch err = g(); { case err != nil: }", "switch x = g(); y := x.(type) {}", "for g(); ok; g() {}")
	add("mixed-logic", reported, "_ = a && b || c", "if a || b && c {}", "g(a && b || c && d)", "_ = (a || b && c) && d")
	add("mixed-logic", nil, "_ = (a && b) || c", "_ = a && (b || c)", "_ = a && b && c", "_ = a || b || c", "_ = a || g(b && c)")
	add("multi-assign", reported,
		"a, b = 1, 2", "a, b := g(), h()", "s.a, m[k] = x, y", "a, _ = x, y", "a, b = b, a+b", "a, b = b, b", "a, b, c = b, a, 0",
		"s[i], s[j] = s[j], s[k]", "a, b = 1,\n2", "var a, b = x, y", "var a, b int = 1, 2", "var (a, b = x, y)",
		"if a, b := g(), h(); a != b {}", "switch a, b := g(), h(); a {}", "for i := 0; ok; i++ { a, b = 1, 2 }",
		"for i := g(func() { a, b = 1, 2 }); ok; {}")
	add("multi-assign", nil,
		"a = 1", "a, b = b, a", "s[i], s[j] = s[j], s[i]", "p.a, *q = *q, p.a", "a, b, c = b, c, a",
		"a, b := g()", "a, b = g(x, y)", "v, ok := m[k]", "v, ok = x.(T)", "v, ok := <-c", "select { case v, ok := <-c: }",
		"var a, b int", "var a, b = g()", "var (a = x; b = y)", "const a, b = 1, 2",
		"for k, v := range m {}", "for i, j := 0, n; i < j; i++ {}", "for ; i < j; i, j = i+1, j-1 {}")
	global := map[string]string{"server/a.go": src("package a", "", "var a, b = 1, 2")}
	return append(cases, ruleCase{"multi-assign", "outside a function", global, []string{"server/a.go:3"}})
}

func TestOnlyNewLinesAreReported(t *testing.T) {
	const all = "if g(); a && b || c { x, y = 1, 2 }"
	old := NewTree(map[string]string{"server/b.go": inFunction(all)})
	for _, c := range []ruleCase{
		{name: "unchanged", tree: map[string]string{"server/b.go": inFunction(all)}},
		{name: "moved and indented", tree: map[string]string{"cmd/c.go": inFunction("for {", "\t"+all, "}")}},
		{name: "edited", tree: map[string]string{"server/b.go": inFunction(all + " // edited")}, want: []string{"server/b.go:3"}},
		{name: "repeated", tree: map[string]string{"server/b.go": inFunction(all, all)}, want: []string{"server/b.go:4"}},
		{
			name: "copied", tree: map[string]string{"server/a.go": inFunction(all), "server/b.go": inFunction(all)},
			want: []string{"server/a.go:3"},
		},
	} {
		for rule := range newLineRules {
			c.tree[oldLinesList] = listOldLines(old, rule)
			if got := runRule(rule, c.tree); !slices.Equal(got, c.want) {
				t.Errorf("%s, %s line: found %q, want %q", rule, c.name, got, c.want)
			}
		}
	}
}

func TestOldMixedLogicSurvivesAnEditOfAnotherLine(t *testing.T) {
	list := listOldLines(NewTree(map[string]string{"server/a.go": inFunction("_ = a && b ||", "c")}), "mixed-logic")
	if got := runRule("mixed-logic", map[string]string{oldLinesList: list, "server/a.go": inFunction("_ = a && b ||", "d")}); got != nil {
		t.Errorf("found %q", got)
	}
}

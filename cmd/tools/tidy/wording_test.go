package main

var wordingCases = []ruleCase{
	{"wording", "Markdown", map[string]string{
		"a.md": src("Nobody answers.", "Copy the folder (for good).", "The members are in step."),
	}, []string{"a.md:1", "a.md:2", "a.md:3"}},
	{"wording", "Markdown code, flags and other words", map[string]string{
		"a.md": src("Write directory, not `folder`.", "```", "nobody", "```", "--patience and in_step work, as in step 3 of the placeholder."),
	}, nil},
	{"wording", "a new Go file", map[string]string{
		"server/a.go": src("package a", "// f tells whether x.", "func f(patience int) {}", "const mostItems = 1", `var e = "nobody is there"`),
	}, []string{"server/a.go:2", "server/a.go:3", "server/a.go:4", "server/a.go:5"}},
	{"wording", "released names, keys, quotations and test data", map[string]string{
		"server/a.go":      src("package a", `// Folder is the directory, as in "a folder".`, "var Folder = \"folder\"", "var almost int"),
		"server/a_test.go": src("package a", `var data = "nobody is there"`),
	}, nil},
	{"wording", "only the messages of an old Go file", map[string]string{
		baselineList:  "server/a.go\n",
		"server/a.go": src("package a", "// f tells whether x.", "func f(patience int) {}", `var e = "nobody is there"`),
	}, []string{"server/a.go:4"}},
}

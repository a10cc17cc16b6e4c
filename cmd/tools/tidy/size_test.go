package main

import "strings"

func sizeCases() []ruleCase {
	wide := strings.Repeat("x", 137)
	return []ruleCase{
		{"file-size", "code and test above the limit", map[string]string{
			"server/a.go": "package a\n" + many(800, "//"), "server/a_test.go": "package a\n" + many(900, "//"),
		}, []string{"server/a.go:801", "server/a_test.go:801"}},
		{"file-size", "at the limit, or data", map[string]string{
			"server/a.go": "package a\n" + many(799, "//"), "server/testdata/a.go": many(900, "//"), "server/a.md": many(900, "x"),
		}, nil},

		{"line-length", "141 characters", map[string]string{"server/a.go": "package a\n\n//\t " + wide + "y\n"}, []string{"server/a.go:3"}},
		{"line-length", "140 characters, not bytes", map[string]string{
			"server/a.go": "package a\n\n// " + wide[:136] + "é\n", "server/testdata/a.go": wide + wide,
		}, nil},
	}
}

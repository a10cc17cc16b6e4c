package main

import "strings"

func sizeCases() []ruleCase {
	wide := strings.Repeat("x", 137)
	return []ruleCase{
		{"file-size", "code and test above the limit", map[string]string{
			"server/a.go": "package a\n" + many(600, "//"), "server/a_test.go": "package a\n" + many(700, "//"),
		}, []string{"server/a.go:601", "server/a_test.go:601"}},
		{"file-size", "at the limit, or data", map[string]string{
			"server/a.go": "package a\n" + many(599, "//"), "server/testdata/a.go": many(700, "//"), "server/a.md": many(700, "x"),
		}, nil},

		{"file-reason", "above the wish", map[string]string{"server/a.go": "package a\n" + many(400, "//")}, []string{"server/a.go:401"}},
		{"file-reason", "at the wish, a test, or a case for the hard limit", map[string]string{
			"server/a.go": "package a\n" + many(399, "//"), "server/a_test.go": "package a\n" + many(500, "//"),
			"server/b.go": "package a\n" + many(600, "//"),
		}, nil},

		{"line-length", "141 characters", map[string]string{"server/a.go": "package a\n\n//\t " + wide + "y\n"}, []string{"server/a.go:3"}},
		{"line-length", "140 characters, not bytes", map[string]string{
			"server/a.go": "package a\n\n// " + wide[:136] + "é\n", "server/testdata/a.go": wide + wide,
		}, nil},
	}
}

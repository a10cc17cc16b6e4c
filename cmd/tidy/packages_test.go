package main

import (
	"slices"
	"testing"
)

var packageCases = []ruleCase{
	{"new-package", "new, below a released one, or only similar to internal", map[string]string{
		releasedList: "server\n", "server/a.go": "package server\n",
		"server/new/a.go": "package p\n", "server/new/b.go": "package p\n", "server/internals/internal.go": "package p\n",
	}, []string{"server/internals:1", "server/new:1"}},
	{"new-package", "without the list every package is new", map[string]string{"server/a.go": "package p\n"}, []string{"server:1"}},
	{"new-package", "released, but removed or turned into a command", map[string]string{
		releasedList: "# comment\nserver/gone\ncmd/tool\n", "cmd/tool/main.go": "package main\n",
	}, []string{releasedList + ":2", releasedList + ":3"}},
	{"new-package", "released, internal, main, testdata or tests only", map[string]string{
		releasedList: "# comment\n\nserver\n", "server/a.go": "package server\n",
		"server/internal/a.go": "package internal\n", "server/internal/x/y/a.go": "package y\n", "cmd/tool/main.go": "package main\n",
		"server/testdata/x/a.go": "package x\n", "server/e2e/a_test.go": "package e2e\n",
	}, nil},
}

func TestNewPublicPackageNeedsAnExceptionWithAReason(t *testing.T) {
	tree := NewTree(map[string]string{
		"server/listed/a.go": "package p\n", "server/listed/below/a.go": "package p\n", "server/blank/a.go": "package p\n",
	})
	policy := DefaultPolicy()
	policy.Exceptions = []Exception{
		{"new-package", "server/listed", "the manual documents it"},
		{"new-package", "server/blank", " "},
		{"new-package", "server/gone", "the manual documents it"},
	}
	var got []string
	for _, f := range Check(tree, policy) {
		if f.Rule == "new-package" || f.Rule == "exception" {
			got = append(got, f.Rule+" "+f.Path)
		}
	}
	if want := []string{"exception server/blank", "exception server/gone", "new-package server/listed/below"}; !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

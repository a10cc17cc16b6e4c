package main

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// change matches "- ./actors.(*Item).Op: changed from X to Y" and captures the directory, the name and the change.
	change = regexp.MustCompile(`^- \./([\w/]+)\.\(?\*?(\w+)[^:]*: (.*)$`)
	// gone matches "- package github.com/…/bench/cli: removed".
	gone = regexp.MustCompile(`^- package ` + module + `/([\w/]+): removed$`)
	// named matches a type of this module and captures its directory and name.
	named = regexp.MustCompile(module + `/([\w/]+)\.(\w+)`)
)

// breaks reports whether a line of apidiff's output is a change that can break an external program.
func (a aliases) breaks(line string) bool {
	if m := gone.FindStringSubmatch(line); m != nil {
		_, ok := released[m[1]]
		return ok
	}
	m := change.FindStringSubmatch(line)
	if m == nil || !isReleased(m[1], m[2]) {
		return false
	}
	dir, name, what := m[1], m[2], m[3]
	if dir == "server" && name == "Version" && strings.HasPrefix(what, "value changed") {
		return false // the version changes with every release
	}
	before, after, ok := strings.Cut(strings.TrimPrefix(what, "changed from "), " to ")
	return !ok || !strings.HasPrefix(what, "changed from ") || a.plain(dir, before) != a.plain(dir, after)
}

func isReleased(dir, name string) bool {
	names, ok := released[dir]
	return ok && (names == nil || slices.Contains(names, name))
}

// plain normalizes a type as seen by an external program that imports dir. A released type gets its released name. Any other type loses
// its package qualifier, because such a program cannot name that package.
func (a aliases) plain(dir, typ string) string {
	return named.ReplaceAllStringFunc(typ, func(full string) string {
		if old, ok := a[full]; ok {
			full = old
		}
		m := named.FindStringSubmatch(full)
		if m[1] == dir || !isReleased(m[1], m[2]) {
			return m[2]
		}
		return full
	})
}

package main

import (
	"path"
	"strings"
)

// releasedList names the importable packages of the last release, one directory per line. It is a file rather than a query
// to git, so that the rule also works in a shallow clone or a source archive.
const releasedList = "cmd/tidy/released.txt"

// checkNewPackage reports each importable package that was not released, and each released package that is no longer
// importable. A new package that must be public gets an Exception for its directory.
func checkNewPackage(t *Tree, _ *Policy) (found []Finding) {
	public := importable(t)
	released := map[string]bool{}
	if list := t.byPath[releasedList]; list != nil {
		for i, line := range list.Lines {
			dir := strings.TrimSpace(line)
			if dir == "" || strings.HasPrefix(dir, "#") {
				continue
			}
			released[dir] = true
			if !public[dir] {
				found = append(found, Finding{releasedList, i + 1, "new-package",
					dir + " was released but is no longer an importable package: restore it, because users may import it."})
			}
		}
	}
	for _, dir := range sortedKeys(public) {
		if !released[dir] {
			found = append(found, Finding{dir, 1, "new-package", "is a new public package: move it below a directory named internal, " +
				"or add an exception with the reason to cmd/tidy/policy.go."})
		}
	}
	return found
}

// importable returns the directories of the packages that another module can import. Tree.Go already omits testdata.
func importable(t *Tree) map[string]bool {
	dirs := map[string]bool{}
	t.Go(func(f *File) {
		if !f.IsTest() && f.Syntax.Name.Name != "main" && !strings.Contains("/"+f.Path, "/internal/") {
			dirs[path.Dir(f.Path)] = true
		}
	})
	return dirs
}

package main

import (
	"fmt"
	"io/fs"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const module = "github.com/troupekeeper/troupe/"

// fixtures are the packages that a test may use besides those for users: test kits, the wire formats of fake servers and clients, and
// the tree and the configuration, whose types occur in the signatures for users.
var fixtures = []string{
	"actors/actortest/slowtest", "actors/actortest/testinput", "actors/security/tlsconfig/certtest", "bench/benchtest", "bench/wire",
	"messages/jute", "persistence/tree", "server/config", "server/freeport", "server/servertest",
}

// fixtureFile lets tests fix the client's random delays. Like the test kits, it is taken from the code under test.
const fixtureFile = "server/client/jitter_export_test.go"

var packageLink = regexp.MustCompile(`\[` + regexp.QuoteMeta(module) + `(\S+)\]`)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: promise RELEASE TARGET")
	}
	target, err := filepath.Abs(os.Args[2])
	check(err)
	check(os.Chdir(os.Args[1]))
	doc, err := os.ReadFile("doc.go")
	check(err)
	var promised []string
	for _, link := range packageLink.FindAllStringSubmatch(string(doc), -1) {
		promised = append(promised, link[1])
	}
	if len(promised) == 0 {
		log.Fatal("the release's doc.go lists no packages for users")
	}
	check(filepath.WalkDir(".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() || dir == "." {
			return err
		}
		if entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".") || exists(dir+"/go.mod") {
			return fs.SkipDir
		}
		copyTests(dir, target, promised)
		return nil
	}))
}

// copyTests copies and prints the selected tests of a directory. The directory of an example program is copied completely.
func copyTests(dir, target string, promised []string) {
	program := strings.HasPrefix(dir, "cmd/examples/") || dir == "cmd/internal/outsidetest"
	if !program && (slices.Contains(fixtures, dir) || strings.HasPrefix(dir, "cmd/")) {
		return // the subject of these tests is a fixture or a command
	}
	d := parseDirectory(dir)
	kept := declarations{}
	for _, test := range d.tests {
		reached := declarations{}
		d.reach(test, reached)
		for _, setup := range d.setup {
			d.reach(setup, reached)
		}
		if !program && !eligible(test, reached, promised) {
			continue
		}
		maps.Copy(kept, reached)
		if !d.compileOnly[test.name] {
			fmt.Println(dir, test.name)
		}
	}
	if program {
		replaceDirectory(dir, target)
		return
	}
	if len(kept) == 0 {
		return
	}
	check(os.MkdirAll(filepath.Join(target, dir), 0o755))
	for _, f := range d.files {
		if text := f.render(kept); text != nil {
			check(os.WriteFile(filepath.Join(target, f.path), text, 0o644))
		}
	}
	if exists(dir + "/testdata") {
		replaceDirectory(dir+"/testdata", target)
	}
}

// eligible reports whether a test uses a promised package, and otherwise only fixtures. An Example function may use any package.
func eligible(test *declaration, reached declarations, promised []string) bool {
	if strings.HasPrefix(test.name, "Example") {
		return true
	}
	usesPromised := false
	for decl := range reached {
		if decl.private {
			return false
		}
		for _, pkg := range decl.packages {
			if slices.Contains(promised, pkg) {
				usesPromised = true
			} else if !slices.Contains(fixtures, pkg) {
				return false
			}
		}
	}
	return usesPromised
}

func replaceDirectory(dir, target string) {
	check(os.RemoveAll(filepath.Join(target, dir)))
	check(os.CopyFS(filepath.Join(target, dir), os.DirFS(dir)))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

//go:build full && linux

package compat

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/admin/words"
)

// probe is a line of a script. The package comment describes its prefixes.
type probe struct {
	text, until, only          string
	fails, await, setup, lines bool
}

func parseProbe(line string) (p probe) {
	for {
		word, rest, _ := strings.Cut(line, " ")
		switch name, value, _ := strings.Cut(word, "="); name {
		case "fails":
			p.fails = true
		case "await":
			p.await = true
		case "setup":
			p.setup = true
		case "lines":
			p.lines = true
		case "until":
			p.until = value
		case "standalone", "ensemble":
			p.only = name
		default:
			p.text = line
			return p
		}
		line = rest
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	must(t, err)
	return string(text)
}

// readLines returns the lines of a file in testdata, without comments and empty lines.
func readLines(t *testing.T, name string) []string {
	lines := strings.Split(read(t, "testdata/"+name+".txt"), "\n")
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" || line[0] == '#' })
}

func readScripts(t *testing.T, names ...string) (probes []probe) {
	for _, name := range names {
		for _, line := range readLines(t, name) {
			probes = append(probes, parseProbe(line))
		}
	}
	return probes
}

// reference returns the first group of each match in a reference page. Other tests generate these pages from the product.
func reference(t *testing.T, page, pattern string) (names []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(read(t, "../../troupe/manual/"+page), -1) {
		names = append(names, match[1])
	}
	if len(names) == 0 {
		t.Fatalf("%s has no match for %s", page, pattern)
	}
	return names
}

func commandNames(t *testing.T) []string { return reference(t, "commands.md", `(?m)^#+ (troupe .*)`) }

// surface returns everything that needs a probe, each with the pattern that such a probe matches.
func surface(t *testing.T) map[string]string {
	patterns := map[string]string{}
	for _, name := range commandNames(t) {
		patterns[name] = name + `( |$)`
	}
	for _, name := range reference(t, "commands.md", "(?m)^#+ (troupe .*)\n(?:[^#\n].*\n|\n)*?\\| `--json`") {
		patterns[name+" --json"] = name + ` (.* )?--json`
	}
	for _, name := range reference(t, "commands.md", "(?m)^\\*\\*`([\\w-]+)") {
		patterns["troupe cli "+name] = `troupe cli (--json )?` + name + `( |$)|'` + name + `[ '].*\| troupe cli`
	}
	for _, route := range reference(t, "http-api.md", "(?m)^\\| `([A-Z]+ /[^`]*)`") {
		patterns[route] = "^" + regexp.MustCompile(`\{.*?\}`).ReplaceAllString(route, `[^/? ]+`) + `([? ]|$)`
	}
	for _, word := range slices.Concat(words.Words(), admin.KeeperWords()) {
		patterns["word "+word] = "^word " + word
	}
	return patterns
}

func TestScriptsCoverTheProduct(t *testing.T) {
	probes, omitted := readScripts(t, append([]string{"offline"}, serverScripts...)...), readExceptions(t, "omitted")
	for name, pattern := range surface(t) {
		matches := regexp.MustCompile(pattern).MatchString
		if !slices.ContainsFunc(probes, func(p probe) bool { return !p.setup && matches(p.text) }) && !omitted.excuse(name) {
			t.Errorf("%s is not compared with the last release: add a line to a script in testdata", name)
		}
	}
	for _, line := range omitted.unused() {
		t.Errorf("remove the unused entry from testdata/omitted.txt: %s", line)
	}
}

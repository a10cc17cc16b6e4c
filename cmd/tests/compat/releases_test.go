//go:build full && linux

package compat

import (
	"flag"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

var (
	binaryFlag   = flag.String("binary", "", "absolute path of this build; empty: build it from this source tree")
	releasedFlag = flag.String("released", "", "absolute path of the binary of the last release")
	recordFlag   = flag.String("record", "", "existing directory for the output and the facts of each probe")
)

// serverScripts run in this order on the same servers.
var serverScripts = []string{"shell", "routes", "commands"}

func TestLastRelease(t *testing.T) {
	if *releasedFlag == "" {
		t.Skip("needs the binary of the last release: pass -released")
	}
	binary := *binaryFlag
	if binary == "" {
		binary = servertest.Binary(t)
	}
	varying := readExceptions(t, "varying")
	additions := readExceptions(t, "additions")
	accepted := readExceptions(t, "accepted")
	current := observe(t, thisBuild, binary)
	var unlisted []string
	for _, d := range differences(observe(t, "release", *releasedFlag), current) {
		if !varying.excuse(d[len("+ "):]) && !accepted.excuse(d) && !additions.excuse(d) {
			unlisted = append(unlisted, d)
		}
	}
	if len(unlisted) > 0 {
		t.Errorf("this build lacks (-) or adds (+) these facts; repair that, or give the reason in testdata/accepted.txt:\n%s",
			strings.Join(unlisted, "\n"))
	}
	for _, line := range accepted.unused() {
		t.Errorf("remove the unused entry from testdata/accepted.txt: %s", line)
	}
	count := 0
	for _, f := range current {
		count += len(f)
	}
	t.Logf("compared %d facts of %d probes", count, len(current))
}

// observations has the facts of each probe, by "PLACE: PROBE".
type observations map[string]facts

// differences returns sorted lines of the form "- PLACE: PROBE => FACT", with a plus sign if only the current build has the fact.
func differences(released, current observations) (lines []string) {
	missing := func(sign string, from, in observations) {
		for _, name := range slices.Sorted(maps.Keys(from)) {
			for _, fact := range slices.Sorted(maps.Keys(from[name])) {
				if !in[name][fact] {
					lines = append(lines, sign+" "+name+" => "+fact)
				}
			}
		}
	}
	missing("-", released, current)
	missing("+", current, released)
	return lines
}

type exception struct {
	line    string
	pattern *regexp.Regexp
	used    bool
}

type exceptions []exception

// readExceptions reads paragraphs that each start with their reason as a comment, followed by patterns in which * matches any text.
func readExceptions(t *testing.T, name string) (list exceptions) {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(read(t, "testdata/"+name+".txt")), "\n\n") {
		if !strings.HasPrefix(paragraph, "# ") {
			t.Fatalf("this paragraph of testdata/%s.txt does not start with its reason:\n%s", name, paragraph)
		}
	}
	return newExceptions(readLines(t, name)...)
}

func newExceptions(lines ...string) (list exceptions) {
	for _, line := range lines {
		pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(line), `\*`, ".*") + "$"
		list = append(list, exception{line: line, pattern: regexp.MustCompile(pattern)})
	}
	return list
}

// excuse reports whether an entry matches a text, and marks the first such entry as used.
func (list exceptions) excuse(text string) bool {
	i := slices.IndexFunc(list, func(e exception) bool { return e.pattern.MatchString(text) })
	if i >= 0 {
		list[i].used = true
	}
	return i >= 0
}

func (list exceptions) unused() (lines []string) {
	for _, e := range list {
		if !e.used {
			lines = append(lines, e.line)
		}
	}
	return lines
}

package command

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server"
)

// TestManualWordBudget keeps the manual short enough to be read. It counts like wc -w.
func TestManualWordBudget(t *testing.T) {
	words := map[string]int{}
	for _, p := range testManual.pages() {
		kind := "written"
		if strings.HasPrefix(p.text, "# "+p.title()+"\n\n<!-- Generated") {
			kind = "generated"
		}
		words[kind] += len(strings.Fields(p.text))
	}
	for kind, limit := range map[string]int{"written": 47_000, "generated": 48_000} {
		t.Logf("%d of %d %s words", words[kind], limit, kind)
		if words[kind] == 0 || words[kind] > limit {
			t.Errorf("the %s pages have %d words, want 1 to %d; CONTRIBUTING.md explains what belongs in the manual", kind, words[kind], limit)
		}
	}
}

func TestEachAliasHasOneSection(t *testing.T) {
	owners := map[string]string{}
	for _, p := range testManual.pages() {
		if strings.Count(p.text, "<!-- aliases") != len(aliasComment.FindAllString(p.text, -1)) {
			t.Errorf("%s has a list of aliases that is malformed or does not directly follow a heading", p.topic)
		}
		for _, name := range p.names() {
			if owner, taken := owners[name]; taken {
				t.Errorf("both %s and %s have the name %s", owner, p.topic, name)
			}
			owners[name] = p.topic
		}
	}
}

// versionLike matches a number such as 0.2 or v0.2.1. The first and last group show that it is a flag's value or a quantity instead.
var versionLike = regexp.MustCompile(`(--[\w-]+|such as)?[\s(\[` + "`" +
	`]v?0\.([1-9])(?:\.\d+)?\b(\s?(?:%|(?:[mu]?s|seconds|cores|[KMG]i?B)\b))?`)

// oldReleases returns the mentions of the releases before 0.minor.
func oldReleases(text string, minor int) (found []string) {
	for _, m := range versionLike.FindAllStringSubmatch(text, -1) {
		if n, _ := strconv.Atoi(m[2]); n < minor && m[1] == "" && m[3] == "" {
			found = append(found, m[0][1:])
		}
	}
	return found
}

func TestOnlyUpgradingNamesOldReleases(t *testing.T) {
	const sample = "Release 0.2 and (v0.1.0), but not 0.3.0, 0.1 ms, 0.25, --scale 0.1, a factor such as 0.2, or 127.0.0.1."
	if got := strings.Join(oldReleases(sample, 3), " "); got != "0.2 v0.1.0" {
		t.Fatalf("found %q in the sample", got)
	}
	minor, err := strconv.Atoi(strings.Split(server.Version, ".")[1])
	if err != nil || !strings.HasPrefix(server.Version, "0.") {
		t.Fatalf("oldReleases must be extended for the version %s", server.Version)
	}
	for _, p := range testManual.pages() {
		if found := oldReleases(p.text, minor); len(found) > 0 && p.topic != "upgrading" {
			t.Errorf("%s names the releases %q; describe the current one, and move the rest to upgrading", p.topic, found)
		}
	}
}

func TestManualIndexHasNoEmptyGroup(t *testing.T) {
	for _, g := range testManual.index() {
		if len(g.pages) == 0 {
			t.Errorf("troupe --help prints the heading %q without pages", g.title)
		}
	}
}

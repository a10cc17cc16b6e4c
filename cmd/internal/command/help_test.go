package command

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/server"
)

// helpOutput runs a command line in this process and returns its standard output.
func helpOutput(t *testing.T, args ...string) (string, error) {
	r := cmdtest.RunWith(t, plain.NewRoot(), Execute, args...)
	return r.Stdout, r.Err
}

func TestHelpPrintsEachTopic(t *testing.T) {
	overview, err := helpOutput(t, "help")
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range testManual.Topics() {
		page, err := helpOutput(t, "help", topic)
		title, _, _ := strings.Cut(page, "\n")
		title, marked := strings.CutPrefix(title, "# ")
		if err != nil || !marked || title == "" {
			t.Errorf("help %s begins with %q, error %v; want a title", topic, title, err)
		}
		if regexp.MustCompile("\\.md\\)|<!--|```|\\|---").MatchString(page) {
			t.Errorf("help %s contains unrendered Markdown", topic)
		}
		if !strings.Contains(overview, topic) || !strings.Contains(overview, title) {
			t.Errorf("`troupe help` doesn't list %s, %s", topic, title)
		}
	}
	if !strings.Contains(overview, "Start a server") {
		t.Errorf("`troupe help` doesn't list the commands:\n%s", overview)
	}
}

func TestHelpExplainsCommands(t *testing.T) {
	for _, args := range [][]string{{"serve"}, {"log", "check"}} {
		asked, err := helpOutput(t, append([]string{"help"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		flag, err := helpOutput(t, append(args, "--help")...)
		if err != nil {
			t.Fatal(err)
		}
		if asked != flag || !strings.Contains(asked, "--help") {
			t.Errorf("help %v prints\n%s\nand --help\n%s", args, asked, flag)
		}
	}
}

func TestHelpNamesTopicsWhenThereIsNoSuchOne(t *testing.T) {
	for _, args := range [][]string{{"help", "xyzzy"}, {"help", "../main"}, {"help", "clients", "xyzzy"}} {
		out, err := helpOutput(t, args...)
		if err == nil || out != "" {
			t.Errorf("%v: output %q, error %v; want an error alone", args, out, err)
			continue
		}
		for _, topic := range testManual.Topics() {
			if !strings.Contains(err.Error(), topic) {
				t.Errorf("%v: %q doesn't name the topic %s", args, err, topic)
			}
		}
	}
	if code := plain.Run([]string{"help", "xyzzy"}); code != 2 {
		t.Errorf("exit code %d, want 2 as for any wrong command line", code)
	}
}

func TestTopicsAreNoCommands(t *testing.T) {
	for _, p := range testManual.Pages() {
		for _, name := range p.Names() {
			if out, err := helpOutput(t, name); err == nil {
				t.Errorf("%s is a command, too: %s", name, out)
			}
		}
	}
}

func TestAliasLeadsToItsSection(t *testing.T) {
	p := Program{Manual: fstest.MapFS{"a.md": {Data: []byte("# A\n\n<!-- aliases: all -->\n\nIntroduction.\n\n" +
		"## B\n<!-- aliases: old-b older -->\n\n### C\n\n<!-- aliases: old-c -->\n")}}}
	const start = "# A `troupe help a` prints this page from its start. "
	for topic, want := range map[string]string{
		"a": "# A Introduction. ## B ### C", "all": "# A Introduction. ## B ### C",
		"older": start + "## B ### C", "Old B": start + "## B ### C", "old-c.md#missing": start + "### C",
	} {
		r := cmdtest.RunWith(t, p.NewRoot(), Execute, strings.Fields("help "+topic)...)
		if got := strings.Join(strings.Fields(r.Stdout), " "); r.Err != nil || got != want {
			t.Errorf("help %s prints %q, %v; want %q", topic, got, r.Err, want)
		}
	}
}

func TestHelpSearchesTheManual(t *testing.T) {
	p := Program{Manual: fstest.MapFS{
		"a.md": {Data: []byte("# A\n\n## Apart\n\nA timeout ends a session.\n\n## Other\n\nA session.\n\n<!-- session timeout -->\n")},
		"b.md": {Data: []byte("# B\n\n" + strings.Repeat("x ", 30) + "[`session`\ntimeout](a.md)" + strings.Repeat(" y", 30) + "\n")},
		"c.md": {Data: []byte("# C\n\n## Session timeouts\n\nThey are *negotiated*.\n")},
		"d.md": {Data: []byte("# D\n\n| Term | Meaning |\n|---|---|\n| session timeout | How long \\* lasts |\n")},
	}}
	const want = `D (troupe help d)
    session timeout | How long * lasts

Session timeouts (troupe help c)
    They are negotiated.

B (troupe help b)
    … x x x x x x x x x session timeout y y y y y y y y y y y y y y y y y …

Apart (troupe help a)
    A timeout ends a session.
`
	if r := cmdtest.RunWith(t, p.NewRoot(), Execute, "help", "SESSION", "timeout"); r.Err != nil || r.Stdout != want {
		t.Errorf("got %v and\n%s\nwant\n%s", r.Err, r.Stdout, want)
	}
}

func TestHelpFindsFlagsVariablesAndLinks(t *testing.T) {
	for word, want := range map[string]string{
		"--join": "(troupe help membership)", "TROUPE_TICK_TIME": "[TICK_TIME]", "tls.md#renew-certificates": "# TLS and Kerberos",
	} {
		if out, err := helpOutput(t, "help", "--", word); err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %v and %.200q, want %q", word, err, out, want)
		}
	}
}

// manualAnchors returns the set of all headings, as "topic#anchor".
func manualAnchors() map[string]bool {
	heading, punctuation := regexp.MustCompile(`(?m)^#+ (.*)$`), regexp.MustCompile(`[^\pL\pN _-]`)
	anchors := map[string]bool{}
	for _, p := range testManual.Pages() {
		for _, m := range heading.FindAllStringSubmatch(p.Text, -1) {
			anchors[p.Topic+"#"+strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")] = true
		}
	}
	return anchors
}

// TestLinksBetweenPages checks that every link to a section of the manual has a heading as its target.
func TestLinksBetweenPages(t *testing.T) {
	anchors := manualAnchors()
	link := regexp.MustCompile(`\]\((?:([\w.-]+)\.md)?(#[^)]*)\)`)
	for _, p := range testManual.Pages() {
		for _, m := range link.FindAllStringSubmatch(p.Text, -1) {
			if target := cmp.Or(m[1], p.Topic) + m[2]; !anchors[target] {
				t.Errorf("%s links to %s, which does not exist", p.Topic, target)
			}
		}
	}
}

// TestLinksFromCode checks the topics that messages, alerts, the console and other documents refer to, and their anchors. An unknown topic
// would silently become a search.
func TestLinksFromCode(t *testing.T) {
	t.Parallel()
	known := manualAnchors()
	for _, p := range testManual.Pages() {
		for _, name := range p.Names() {
			known[name] = true
		}
	}
	for _, c := range plain.NewRoot().Commands() {
		known[c.Name()] = true
	}
	known["session"] = true // the example of a search
	source := regexp.MustCompile(`\.(go|js|json|yaml|tmpl|tpl|txt|cfg|service|md)$`)
	links := []*regexp.Regexp{
		regexp.MustCompile(`troupe help ([a-z][\w.-]+\w)(?:#([\w-]+))?`),
		regexp.MustCompile(`manual/([\w-]+)\.md(?:#([\w-]+))?`),
		regexp.MustCompile(`"help", \{ topic: "([^"]+)"(?:, at: "([^"]+)")?`),
	}
	err := filepath.WalkDir("../../..", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && d.Name()[0] == '.' && d.Name() != "..":
			return fs.SkipDir
		case !d.Type().IsRegular() || !source.MatchString(path) || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		text, err := os.ReadFile(path)
		for _, link := range links {
			for _, m := range link.FindAllStringSubmatch(string(text), -1) {
				if target := strings.TrimSuffix(m[1]+"#"+m[2], "#"); !known[target] {
					t.Errorf("%s refers to %s, which is not in the manual", path, target)
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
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
	for _, p := range testManual.Pages() {
		if found := oldReleases(p.Text, minor); len(found) > 0 && p.Topic != "upgrading" {
			t.Errorf("%s names the releases %q; describe the current one, and move the rest to upgrading", p.Topic, found)
		}
	}
}

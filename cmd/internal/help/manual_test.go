package help

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

var testManual = Manual{os.DirFS("../../troupe/manual")}

// TestManualWordBudget keeps the manual short enough to be read. It counts like wc -w.
func TestManualWordBudget(t *testing.T) {
	words := map[string]int{}
	for _, p := range testManual.Pages() {
		kind := "written"
		if strings.HasPrefix(p.Text, "# "+p.title()+"\n\n<!-- Generated") {
			kind = "generated"
		}
		words[kind] += len(strings.Fields(p.Text))
	}
	for kind, limit := range map[string]int{"written": 44_000, "generated": 48_000} {
		t.Logf("%d of %d %s words", words[kind], limit, kind)
		if words[kind] == 0 || words[kind] > limit {
			t.Errorf("the %s pages have %d words, want 1 to %d; CONTRIBUTING.md explains what belongs in the manual", kind, words[kind], limit)
		}
	}
}

func TestEachAliasHasOneSection(t *testing.T) {
	owners := map[string]string{}
	for _, p := range testManual.Pages() {
		if strings.Count(p.Text, "<!-- aliases") != len(aliasComment.FindAllString(p.Text, -1)) {
			t.Errorf("%s has a list of aliases that is malformed or does not directly follow a heading", p.Topic)
		}
		for _, name := range p.Names() {
			if owner, taken := owners[name]; taken {
				t.Errorf("both %s and %s have the name %s", owner, p.Topic, name)
			}
			owners[name] = p.Topic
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

func TestIndexListsEachPageOnce(t *testing.T) {
	listed := map[string]int{}
	for _, g := range testManual.index() {
		for _, p := range g.pages {
			listed[p.Topic]++
		}
	}
	for _, topic := range testManual.Topics() {
		if listed[topic] != 1 {
			t.Errorf("the manual's README.md lists %s %d times, want once", topic, listed[topic])
		}
	}
}

func TestHelpPrefersCommandsAndWholeWords(t *testing.T) {
	m := Manual{fstest.MapFS{
		"a.md": {Data: []byte("# Stopping\n\nA whole change is saved.\n\n## Save a file\n\nText.\n")},
		"b.md": {Data: []byte("# B\n\nThe top one hangs.\n\n## troupe backup save\n\nText.\n\n## Shell commands\n\n**`file path`** reads.\n")},
	}}
	for word, want := range map[string]string{
		"top": "B", "hang": "B", "save": "troupe backup save", "file": "Shell commands", "hol": "Stopping",
	} {
		if found := m.search(word); len(found) == 0 || found[0].heading != want {
			t.Errorf("%s: got %v, want %s first", word, found, want)
		}
	}
}

func TestSearchAcceptsAnyText(t *testing.T) {
	m := Manual{fstest.MapFS{"a.md": {Data: []byte("# A\n\nA timeout ends a session.\n")}}}
	for _, text := range []string{"(", "\xff", " "} {
		if found := m.search(text); len(found) > 0 {
			t.Errorf("%q matches %v", text, found)
		}
	}
}

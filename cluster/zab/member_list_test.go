package zab

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
)

// shortList parses members such as "1 2@x 3o": server 1 on host h1, server 2 on host x, and observer 3.
func shortList(t *testing.T, text string) messages.Membership {
	t.Helper()
	if text == "" {
		return messages.Membership{}
	}
	var lines strings.Builder
	for word := range strings.FieldsSeq(text) {
		name, host, moved := strings.Cut(word, "@")
		id, observes := strings.CutSuffix(name, "o")
		if !moved {
			host = "h" + id
		}
		fmt.Fprintf(&lines, "server.%s=%s:1:2%s\n", id, host, map[bool]string{true: ":observer"}[observes])
	}
	m, err := messages.ParseMembership(lines.String())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestRequestedMembership(t *testing.T) {
	for name, c := range map[string]struct {
		current string
		lists   string // of the servers 1, 2 and so on; empty for one that is not in sync or sends none
		want    string // empty if they do not agree
	}{
		"unchanged":                     {"1 2 3", "1 2 3|1 2 3|1 2 3", "1 2 3"},
		"growth":                        {"1", "1 2 3|1 2 3|1 2 3", "1 2 3"},
		"a listed voter is missing":     {"1", "1 2 3|1 2 3|", ""},
		"a listed voter has an old one": {"1 2 3", "1 2 3 4|1 2 3 4|1 2 3|1 2 3 4", ""},
		"removed voters are stopped":    {"1 2 3 4 5", "1 2 3|1 2 3|1 2 3", "1 2 3"},
		"a minority lists itself":       {"1 2 3", "1|1 2 3|1 2 3", ""},
		"a majority lists one voter":    {"1 2 3", "1|1|1 2 3", "1"},
		"old files on a minority":       {"1 2 3 4 5", "1 2|1 2|1 2 3 4 5|1 2 3 4 5|1 2 3 4 5", ""},
		"wildcards":                     {"1@0.0.0.0 2", "1@0.0.0.0 2|1 2@0.0.0.0", "1 2"},
		"one file has a new address":    {"1 2 3", "1 2 3@x|1 2 3|1 2 3@x", "1 2 3"},
		"all have a new address":        {"1 2 3", "1 2 3@x|1 2 3@x|1 2 3@x", "1 2 3@x"},
		"one file adds an observer":     {"1 2", "1 2 3o|1 2", "1 2"},
		"all add an observer":           {"1 2", "1 2 3o|1 2 3o", "1 2 3o"},
		"one file lacks an observer":    {"1 2 3o", "1 2|1 2 3o", "1 2 3o"},
		"all lack an observer":          {"1 2 3o", "1 2|1 2", "1 2"},
		"roles are swapped":             {"1 2 3o", "1 2o 3|1 2o 3|1 2o 3", "1 2o 3"},
	} {
		t.Run(name, func(t *testing.T) { expectRequested(t, c.current, c.lists, false, c.want) })
	}
}

func TestMoveNeedsOnlyAQuorum(t *testing.T) {
	expectRequested(t, "1 2 3", "1@x 2@y 3@z|1@x 2@y 3@z|", true, "1@x 2@y 3@z")
	expectRequested(t, "1 2 3", "1@0.0.0.0 2@y 3@z|1@x 2@0.0.0.0 3@z|", true, "1@x 2@y 3@z")
	expectRequested(t, "1 2 3", "1@x 2@y 3@z||", true, "")
}

func expectRequested(t *testing.T, current, sent string, moving bool, want string) {
	t.Helper()
	lists := map[messages.ServerID]messages.Membership{}
	for i, text := range strings.Split(sent, "|") {
		lists[messages.ServerID(i+1)] = shortList(t, text)
	}
	got, agreed := requested(shortList(t, current), lists, moving)
	if lines := shortList(t, want).Lines(); agreed != (want != "") || got.Lines() != lines {
		t.Errorf("the lists %q request %q, want %q", sent, got.Lines(), lines)
	}
}

package main

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

// helpOutput runs a command line in this process and returns its standard output.
func helpOutput(args ...string) (string, error) {
	var out bytes.Buffer
	root := newRoot()
	root.SetOut(&out)
	err := execute(root, args)
	return out.String(), err
}

func TestHelpPrintsEachTopic(t *testing.T) {
	overview, err := helpOutput("help")
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range topics() {
		page, err := helpOutput("help", topic)
		title, _, _ := strings.Cut(page, "\n")
		title, marked := strings.CutPrefix(title, "# ")
		if err != nil || !marked || title == "" {
			t.Errorf("help %s begins with %q, error %v; want a title", topic, title, err)
		}
		if strings.Contains(page, ".md)") || strings.Contains(page, "<!--") {
			t.Errorf("help %s has links or remarks that a terminal can't use", topic)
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
		asked, err := helpOutput(append([]string{"help"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		flag, err := helpOutput(append(args, "--help")...)
		if err != nil {
			t.Fatal(err)
		}
		if asked != flag || !strings.Contains(asked, "--help") {
			t.Errorf("help %v prints\n%s\nand --help\n%s", args, asked, flag)
		}
	}
}

func TestHelpNamesTopicsWhenThereIsNoSuchOne(t *testing.T) {
	for _, args := range [][]string{{"help", "nothing"}, {"help", "../main"}, {"help", "clients", "more"}} {
		out, err := helpOutput(args...)
		if err == nil || out != "" {
			t.Errorf("%v: output %q, error %v; want an error alone", args, out, err)
			continue
		}
		for _, topic := range topics() {
			if !strings.Contains(err.Error(), topic) {
				t.Errorf("%v: %q doesn't name the topic %s", args, err, topic)
			}
		}
	}
	if code := run([]string{"help", "nothing"}); code != 2 {
		t.Errorf("exit code %d, want 2 as for any wrong command line", code)
	}
}

func TestTopicsAreNoCommands(t *testing.T) {
	for _, topic := range topics() {
		if out, err := helpOutput(topic); err == nil {
			t.Errorf("%s is a command, too: %s", topic, out)
		}
	}
}

func TestReadmeLinksEachPage(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range topics() {
		if !strings.Contains(string(readme), "(cmd/troupe/manual/"+topic+".md)") {
			t.Errorf("README.md has no link to the page %s", topic)
		}
	}
}

func TestPagesOnATerminal(t *testing.T) {
	page := "# A\n<!-- ci: skip: no -->\nsee [the other](b.md), it is [here](c)\n```go\nx := f[i](y)\n```\n"
	want := "# A\nsee the other, it is here\n```go\nx := f[i](y)\n```\n"
	if got := plain(page); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

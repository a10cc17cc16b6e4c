//go:build full

package commands

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

func TestSplitPlace(t *testing.T) {
	for place, want := range map[string]string{
		"/app": " /app", "prod:/app": "prod /app", "prod:/": "prod /", "/a:/b": " /a:/b", "10.0.0.1:2181": " 10.0.0.1:2181",
		"./a:/b": " ./a:/b", ":/a": " :/a", "app": " app", "a:/b:/c": "a /b:/c",
	} {
		if name, path := SplitPlace(place); name+" "+path != want {
			t.Errorf("%s: %q and %q, want %q", place, name, path, want)
		}
	}
}

// TestConsent checks when the user is prompted, with which question, and the effect of the answer.
func TestConsent(t *testing.T) {
	prod, test := connect.Context{Name: "prod", Protected: true}, connect.Context{Name: "test"}
	for _, c := range []struct {
		name   string
		own    connect.Context
		sure   string
		change Change
		answer string // "-" means not interactive
		asked  string // a substring of the question
		ok     bool
	}{
		{"one node", test, "", Change{Place: "/a", Deletes: true, Nodes: 1}, "n", "", true},
		{"many nodes", test, "", Change{Place: "/a", Nodes: 101}, "y", "Do it? (y/N)", true},
		{"many nodes, refused", test, "", Change{Place: "/a", Nodes: 101}, "", "Do it? (y/N)", false},
		{"many nodes in a script", test, "", Change{Place: "/a", Nodes: 101}, "-", "", true},
		{"many nodes without a question", test, "", Change{Place: "/a", Nodes: 101, Forced: true}, "n", "", true},
		{"protected, a change", prod, "", Change{Place: "/a", Nodes: 1}, "-", "", true},
		{"protected, a deletion", prod, "", Change{Place: "/a", Nodes: 1, Deletes: true}, "prod", "Type its name", true},
		{"protected, y is no name", prod, "", Change{Place: "/a", Nodes: 1, Deletes: true}, "y", "Type its name", false},
		{"protected, forced", prod, "", Change{Place: "/a", Nodes: 2, Forced: true}, "", "Type its name", false},
		{"protected, a script", prod, "test", Change{Place: "/a", Nodes: 2}, "-", "", false},
		{"protected, a sure script", prod, "prod", Change{Place: "/a", Nodes: 2}, "-", "", true},
		{"another context", test, "", Change{Place: "prod:/a", Nodes: 2}, "-", "", false},
		{"the other way round", prod, "", Change{Place: "test:/a", Nodes: 2}, "-", "", true},
	} {
		asked := ""
		env := &Env{Contexts: Contexts{Own: c.own, Sure: []string{c.sure}, Open: opener(prod, test)}}
		if c.answer != "-" {
			env.Answer = func(question string) string { asked = question; return c.answer }
			env.Confirm = func(question string) bool { asked = question; return c.answer == "y" }
		}
		if _, _, _, err := env.Open(t.Context(), c.change.Place); err != nil {
			t.Fatal(err)
		}
		c.change.Doing = "do it"
		err := env.Consent(c.change)
		if (err == nil) != c.ok || !strings.Contains(asked, c.asked) || (asked == "") != (c.asked == "") {
			t.Errorf("%s: %v, asked %q", c.name, err, asked)
		}
		if err != nil && !errors.Is(err, connect.ErrUnchanged) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

func opener(known ...connect.Context) func(context.Context, string) (*client.Client, connect.Context, func(), error) {
	return func(_ context.Context, name string) (*client.Client, connect.Context, func(), error) {
		for _, of := range known {
			if of.Name == name {
				return nil, of, func() {}, nil
			}
		}
		return nil, connect.Context{}, nil, fmt.Errorf("there is no context %s", name)
	}
}

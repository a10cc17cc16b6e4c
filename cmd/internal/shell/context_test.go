//go:build full

package shell

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// known returns a set of contexts for one server.
func known(addr string) (first connect.Context, other func(string, bool) (*connect.Connection, error)) {
	all := map[string]connect.Connection{
		"prod": {Servers: addr, Context: connect.Context{Name: "prod", Protected: true}},
		"test": {Servers: addr + "/test", Context: connect.Context{Name: "test", Color: "green"}},
		"look": {Servers: addr, Context: connect.Context{Name: "look", ReadOnly: true}},
		"gone": {Servers: "127.0.0.1:0", Context: connect.Context{Name: "gone"}},
	}
	return all["prod"].Context, func(name string, _ bool) (*connect.Connection, error) {
		if to, ok := all[name]; ok {
			return &to, nil
		}
		return nil, fmt.Errorf("there is no context %q", name)
	}
}

// TestPromptShowsContextAndPath checks that the prompt always shows the ensemble and the node that the next command will act on.
func TestPromptShowsContextAndPath(t *testing.T) {
	addr := cmdtest.StartServer(t)
	first, other := known(addr)
	out := &cmdtest.Output{}
	s := New(Options{Servers: addr, Context: first, Other: other, Out: out, Err: out})
	s.interactive = true
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, c := range []struct{ line, prompt, printed string }{
		{"create test a", "prod /> ", "Created /test"},
		{"cd test", "prod /test> ", ""},
		{"create x b", "prod /test> ", "Created /test/x"},
		{"cd nix", "prod /test> ", "Node does not exist: /test/nix"},
		{"get x", "prod /test> ", "b"},
		{"get test:/x", "prod /test> ", "Path must start"},
		{"cd -", "prod /> ", ""},
		{"cd -", "prod /test> ", ""},
		{"cd ../test/x/", "prod /test/x> ", ""},
		{"ls ..", "prod /test/x> ", "[x]"},
		{"pwd", "prod /test/x> ", "/test/x"},
		{"context gone", "prod /test/x> ", "No server is available"},
		{"context test", "test /> ", ""},
		{"get x", "test /> ", "b"},
		{"cd prod:/test/", "prod /test> ", ""},
		{"cd gone:/test", "prod /test> ", "No server is available"},
		{"cd test:/", "test /> ", ""},
		{"context look", "look (readonly) /> ", ""},
		{"set test c", "look (readonly) /> ", "Nothing was changed: context look is read-only"},
		{"connect " + addr + "/test", "look (readonly) /> ", ""}, // the same ensemble, so it is still read-only
		{"set x c", "look (readonly) /> ", "Nothing was changed"},
		{"close", "look (CLOSED) /> ", ""},
	} {
		if err := s.RunLine(t.Context(), c.line); err != nil {
			s.complain(err)
		}
		if got := s.prompt().String(); got != c.prompt {
			t.Errorf("%s: the prompt is %q, want %q", c.line, got, c.prompt)
		}
		if got := out.Take(); !strings.Contains(got, c.printed) || c.printed == "" && got != "" {
			t.Errorf("%s: printed %q, want %q", c.line, got, c.printed)
		}
	}
}

// TestFailedCdDropsPastedLines checks that pasted lines after a failed cd are not run.
func TestFailedCdDropsPastedLines(t *testing.T) {
	out := &cmdtest.Output{}
	s := New(Options{Servers: cmdtest.StartServer(t), Out: out, Err: out})
	s.interactive = true
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	list, err := parse("create a\ncd nix\ndelete a\n")
	if err != nil {
		t.Fatal(err)
	}
	if code := s.runInterruptibly(t.Context(), list); code != 1 {
		t.Errorf("exit code %d", code)
	}
	if err := s.RunLine(t.Context(), "get a"); err != nil {
		t.Errorf("the node is gone: %v", err)
	}
}

// TestChangesReportContext checks that a change in an implicitly selected context prints the context's name, once per script.
func TestChangesReportContext(t *testing.T) {
	addr := cmdtest.StartServer(t)
	current := connect.Context{Name: "prod", Current: true}
	for _, c := range []struct {
		o      Options
		script string
		want   string
	}{
		{Options{Context: current}, "ls /a\nset /a x\nset /a y\n", "[]\n  in prod, the current context\n"},
		{Options{Context: current, Quiet: true}, "set /a x\n", ""},
		{Options{Context: connect.Context{Name: "prod"}}, "set /a x\n", ""},
		{Options{Context: connect.Context{Name: "prod"}, Terminal: true}, "set /a x\n", "  in prod\n"},
		{Options{Terminal: true}, "set /a x\n", ""},
	} {
		single(t, Options{Servers: addr}, "create", "/a")
		out := &cmdtest.Output{}
		c.o.Servers, c.o.Out, c.o.Err = addr, out, out
		New(c.o).Script(t.Context(), strings.NewReader(c.script))
		if got := out.Take(); got != c.want {
			t.Errorf("%+v: printed %q, want %q", c.o.Context, got, c.want)
		}
	}
}

// TestOtherEnsembles checks that a command can reach nodes in another context, and that the other context's protection applies.
func TestOtherEnsembles(t *testing.T) {
	addr := cmdtest.StartServer(t)
	_, other := known(addr)
	s := New(Options{Servers: addr, Other: other, Out: &cmdtest.Output{}, Err: &cmdtest.Output{}})
	env := s.env(commands.Arguments{})
	c, path, done, err := env.Open(t.Context(), "prod:/zookeeper")
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	if _, err := c.Exists(t.Context(), path); err != nil {
		t.Error(err)
	}
	if err := env.Consent(commands.Change{Place: "prod:/zookeeper", Doing: "delete it", Deletes: true, Nodes: 1}); err == nil {
		t.Error("nobody was asked for the name of a protected context")
	}
}

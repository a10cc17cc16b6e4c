//go:build full

package shell

import (
	"fmt"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/cmdtest"
	"github.com/troupekeeper/troupe/messages/jute"
	"github.com/troupekeeper/troupe/server/client"
)

func TestCompleteVerbsAndOptions(t *testing.T) {
	s := New(Options{})
	for _, c := range []struct{ before, after, want string }{
		{"getA", "", `"" [getAcl getAllChildrenNumber] ""`},
		{"help de", "", `"help " [delete deleteall delquota] ""`},
		{"create -", " /a", `"create " [-s -e -c -t -p -file -o] " /a"`},
		{"set /a -file doc.g", "", `"set /a -file " [doc.go ] ""`},
		{"set /a @doc.g", "", `"set /a " [] ""`},
		{"multi @doc.g", "", `"multi " [@doc.go ] ""`},
		{"reconfig -add x -f", "", `"reconfig -add x " [-file ] ""`},
		{"ls /a", "", `"ls " [] ""`}, // without a connection
		{"create x", "", `"create " [] ""`},
		{"nix -", "", `"nix " [] ""`},
	} {
		found := s.complete(c.before+c.after, len(c.before))
		if got := fmt.Sprintf("%q %v %q", found.Head, found.Words, found.Tail); got != c.want {
			t.Errorf("%q: %s, want %s", c.before, got, c.want)
		}
	}
}

// TestTabInText: within quotes a tab is text, on the first line as on those that follow.
func TestTabInText(t *testing.T) {
	s := New(Options{})
	for _, c := range []struct {
		open         byte
		before, want string
	}{
		{0, `set /a "b`, `"set /a " ["\"b\t"]`}, {'"', "", `"" ["\t"]`}, {'"', `it's`, `"it's" ["\t"]`}, {'\'', `}' `, `"}' " []`},
	} {
		s.openQuote = c.open
		found := s.complete(c.before, len(c.before))
		if got := fmt.Sprintf("%q %q", found.Head, found.Words); got != c.want {
			t.Errorf("%q: %s, want %s", c.before, got, c.want)
		}
	}
}

func TestLastWord(t *testing.T) {
	for line, want := range map[string]string{
		"": "", "get": "get", "get ": "", "get /a": "/a", `get "/a b`: `"/a b`, `get '/a "b`: `'/a "b`,
		`get "/a b" /c`: "/c", `get "/a"`: `"/a"`, `get "/a" `: "",
		`set /a "x \"y z`: `"x \"y z`, `set /a {"x":1`: `{"x":1`, `get "/a" "/b c`: `"/b c`,
	} {
		if got := line[lastWord(line):]; got != want {
			t.Errorf("%q: last word %q, want %q", line, got, want)
		}
	}
}

// TestCompletePaths proposes what the server has, relative to the place too. Of very many children the first are shown, and what all have
// in common is right nevertheless.
func TestCompletePaths(t *testing.T) {
	s := New(Options{Servers: cmdtest.StartServer(t), Out: &cmdtest.Output{}, Err: &cmdtest.Output{}})
	s.interactive = true
	if err := s.Connect(t.Context(), ""); err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, path := range []string{"/app", "/app/my node", "/app/my\u202e", "/app/leaf", "/many"} {
		if _, err := s.client.Create(t.Context(), path, nil, client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	var ops []jute.MultiOp
	for i := range 3 * maxProposals {
		ops = append(ops, client.CreateOp(fmt.Sprintf("/many/task-0%03d", i), nil, client.CreateOptions{}))
	}
	for _, path := range []string{"/many/task-1", "/many/tea"} {
		ops = append(ops, client.CreateOp(path, nil, client.CreateOptions{}))
	}
	if _, err := s.client.Multi(t.Context(), ops...); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ at, before, want string }{
		{"", "get /a", `["/app/"]`},
		{"", "get /app/l", `["/app/leaf "]`},
		{"", "get /app/m", `["\"/app/my node\" "]`},
		{"", `get "/app/m`, `["\"/app/my node\" "]`},
		{"", "get a", `["app/"]`},
		{"/app", "get l", `["leaf "]`},
		{"/app", "get ../a", `["../app/"]`},
		{"/app", "cd ..", `["../"]`},
		{"/app", "set leaf l", `[]`},
		{"/app", "get -s ../many/tea", `["../many/tea "]`},
	} {
		s.place.dir = c.at
		if got := fmt.Sprintf("%q", s.complete(c.before, len(c.before)).Words); got != c.want {
			t.Errorf("%q at %q: %s, want %s", c.before, c.at, got, c.want)
		}
	}
	for before, last := range map[string]string{
		"get /many/": "/many/tea", "get /many/ta": "/many/task-1", "get /many/task-0": "/many/task-0100",
	} {
		found := s.complete(before, len(before))
		n := len(found.Words)
		if n < maxProposals || n > maxProposals+3 || found.Words[n-1] != last || !strings.Contains(found.More, "302 children") {
			t.Errorf("%q: %d words up to %q, %q", before, n, found.Words[n-1], found.More)
		}
	}
}

// TestJoinTail checks completion with the cursor inside a word. The bar marks the cursor after the completion.
func TestJoinTail(t *testing.T) {
	for _, c := range []struct{ word, added, quote, tail, want string }{
		{"config/", "fig", "", "", "config/|"},
		{"config/", "fig", "", " -s", "config/| -s"},
		{"config/", "fig", "", "fig", "config/|"},
		{"config/", "fig", "", "g/leaf", "config|/leaf"},
		{"config/", "fig", "", "/leaf", "config|/leaf"},
		{"leaf ", "af", "", "xyz", "leaf|xyz"},
		{`"my app/`, " app", `"`, `" -s`, `"my app/| -s`},
		{`"my leaf" `, " leaf", `"`, ` le"`, `"my leaf" |`},
	} {
		if word, tail := joinTail(c.word, c.added, c.quote, c.tail); word+"|"+tail != c.want {
			t.Errorf("%+v: got %s|%s", c, word, tail)
		}
	}
}

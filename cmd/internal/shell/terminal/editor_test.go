//go:build full

package terminal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakeKeyboard delivers a fixed sequence of key chunks.
type fakeKeyboard struct {
	chunks  []string
	columns int
}

func (k *fakeKeyboard) Read(p []byte) (int, error) {
	if len(k.chunks) == 0 {
		return 0, io.EOF
	}
	n := copy(p, k.chunks[0])
	if k.chunks[0] = k.chunks[0][n:]; k.chunks[0] == "" {
		k.chunks = k.chunks[1:]
	}
	return n, nil
}

func (k *fakeKeyboard) ReadSoon([]byte) (int, error) { return 0, nil }
func (k *fakeKeyboard) Columns() int                 { return k.columns }
func (k *fakeKeyboard) Typing(bool)                  {}
func (k *fakeKeyboard) Close()                       {}

// typed types the chunks and returns the submitted lines. A discarded line is returned as ^C.
func typed(columns int, complete Completer, chunks ...string) (lines []string, screen string) {
	var out strings.Builder
	e := newEditor(NewScreen(&out, true), &fakeKeyboard{chunks, columns}, "", io.Discard, complete)
	for {
		line, err := e.Ask(Prompt{{Text: "[zk: server:2181(CONNECTED) 0] "}})
		switch {
		case errors.Is(err, ErrInterrupted):
			line = "^C"
		case err != nil:
			return lines, out.String()
		default:
			e.Remember(line)
		}
		lines = append(lines, line)
	}
}

func TestEditorKeys(t *testing.T) {
	for _, c := range []struct{ keys, want string }{
		{"set /a helo\x1b[Dl\r", `["set /a hello"]`},
		{"b\x01a\x05c\x02\x02\x06x\r", `["abxc"]`},
		{"one two\x17three\x15four\x19\r", `["fourone three"]`},
		{"ab\x7f\x7f\x7fü日本\x1b[D\x7f\r", `["ü本"]`},
		{"e\u0301a\x02\x7fb\r", `["ba"]`},
		{"one two\x1bb\x1bd\x1b[Hx\x1b[Fy\x1b[3~\r", `["xone y"]`},
		{"get /a\r\x1b[A\x1b[A\x1b[Bx\r", `["get /a" "x"]`},
		{"get /a\rls /\rget\x1b[A\r", `["get /a" "ls /" "get /a"]`},
		{"get /a\rget /b\rls /\r\x12get\x12\r", `["get /a" "get /b" "ls /" "get /a"]`},
		{"get /a\r\x12zz\x07ls\r", `["get /a" "ls"]`},
		{"half\x03whole\r", `["^C" "whole"]`},
		{"a\x1b[15~b\x1b[1;2Pc\xffd\r", `["abcd"]`},
		{"ab\x14\r", `["ba"]`},
		{"a\x04\r\x04lost\r", `["a"]`},
	} {
		for _, columns := range []int{200, 44, 12, 5, 1, 0} {
			if lines, _ := typed(columns, nil, c.keys); fmt.Sprintf("%q", lines) != c.want {
				t.Errorf("%q at %d columns: %q, want %s", c.keys, columns, lines, c.want)
			}
		}
	}
}

// TestEditorEscape checks that a lone Escape does nothing and does not swallow the next letter.
func TestEditorEscape(t *testing.T) {
	if lines, _ := typed(80, nil, "a\x1b", "get\r", "\x1b[", "A\r"); fmt.Sprintf("%q", lines) != `["aget" "[A"]` {
		t.Errorf("entered %q", lines)
	}
}

// TestEditorPaste checks that newlines in pasted text do not submit the line and that tabs do not trigger completion.
func TestEditorPaste(t *testing.T) {
	lines, screen := typed(80, nil, "set /a '\x1b[200~{\r\n\t1\r", "}\x1b[20", "1~'", "\r")
	if fmt.Sprintf("%q", lines) != `["set /a '{\n\t1\n}'"]` {
		t.Errorf("entered %q", lines)
	}
	if !strings.Contains(screen, "set /a '{\n\t1\n}'\n") {
		t.Errorf("the line ends are not shown at the end: %q", screen)
	}
}

// TestEditorManyProposals checks that the question about listing all candidates consumes at most one key, and that no key pressed at
// the question submits the line.
func TestEditorManyProposals(t *testing.T) {
	complete := func(line string, pos int) Completion {
		var all []string
		for i := range 151 {
			all = append(all, fmt.Sprintf("/svc/a%03d", i))
		}
		return Completion{Head: "deleteall ", Words: all}
	}
	const begin = "deleteall /svc/a\t\t"
	for _, c := range []struct {
		keys, want string
		listed     bool
	}{
		{"\x03get /bin\r", `["^C" "get /bin"]`, false},
		{"\r\x03", `["^C"]`, false},
		{"\x04\x03", `["^C"]`, false},
		{"\x1b[Ax\r", `["deleteall /svc/ax"]`, false},
		{"n1\r", `["deleteall /svc/a1"]`, false},
		{"y1\r", `["deleteall /svc/a1"]`, true},
		{"pp\r", `["deleteall /svc/app"]`, false},
	} {
		lines, screen := typed(80, complete, begin+c.keys)
		if fmt.Sprintf("%q", lines) != c.want || strings.Contains(screen, "/svc/a150\n") != c.listed {
			t.Errorf("%q: entered %q, want %s; screen %q", c.keys, lines, c.want, screen)
		}
	}
}

// TestEditorSlash checks that a slash appended by Tab is removed unless the word continues.
func TestEditorSlash(t *testing.T) {
	complete := func(line string, pos int) Completion {
		if strings.Contains(line, `"`) {
			return Completion{Head: "get ", Words: []string{`"/my app/`}}
		}
		if !strings.HasPrefix(line, "get /") {
			return Completion{Head: "get ", Words: []string{line[len("get "):pos] + "pp/"}, Tail: line[pos:]}
		}
		return Completion{Head: "get ", Words: []string{"/app/"}}
	}
	for keys, want := range map[string]string{
		"get /a\t\r": "get /app", "get /a\tx\r": "get /app/x", "get /a\t -s\r": "get /app -s", "get \"/m\t\r": `get "/my app"`,
		"get /a\t\x7f\r": "get /app", "get a\t\r": "get app", "get ../a\t\r": "get ../app", "get a\t -s\r": "get app -s",
		"get a -s\x02\x02\x02\t\r": "get app -s", "get \"/m\t\"\r": `get "/my app"`,
	} {
		if lines, _ := typed(80, complete, keys); len(lines) != 1 || lines[0] != want {
			t.Errorf("%q: entered %q, want %q", keys, lines, want)
		}
	}
}

// TestLongLineIsSeenAroundCursor checks that the visible part of a long line fits the terminal and includes the cursor.
func TestLongLineIsSeenAroundCursor(t *testing.T) {
	in := input{text: []rune("0123456789abcdefghij\n日本"), at: 23}
	for _, c := range []struct {
		at, columns int
		want        string
	}{
		{23, 10, "fghij↵日本"}, {23, 40, "0123456789abcdefghij↵日本"},
		{0, 9, "012\b\b\b"}, {10, 9, "456789abc\b\b\b"}, {22, 40, "0123456789abcdefghij↵日本\b\b"},
	} {
		if in.at = c.at; in.view(c.columns) != c.want {
			t.Errorf("cursor at %d of %d columns: %q, want %q", c.at, c.columns, in.view(c.columns), c.want)
		}
	}
}

// TestHistoryOutlivesEditor checks that each line is saved immediately, that two shells keep each other's entries, and that only the
// owner can read the file.
func TestHistoryOutlivesEditor(t *testing.T) {
	file := filepath.Join(t.TempDir(), "state", "history")
	var warnings strings.Builder
	open := func() *Editor { return newEditor(NewScreen(io.Discard, false), &fakeKeyboard{}, file, &warnings, nil) }
	a, b := open(), open()
	a.Remember("ls /")
	b.Remember("set /a 'two\nlines'")
	a.Remember("get /a")
	a.Remember(strings.Repeat("x", historyLineMax+1))
	text, err := os.ReadFile(file)
	if err != nil || string(text) != "ls /\nset /a 'two\x1elines'\nget /a\n" || warnings.Len() > 0 {
		t.Errorf("the history is %q (%v), the warnings %q", text, err, warnings.String())
	}
	if got := fmt.Sprintf("%q", open().history.entries); got != `["ls /" "set /a 'two\nlines'" "get /a"]` {
		t.Errorf("read again: %s", got)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm()&0o077 != 0 {
		t.Errorf("others may read the history: %v, %v", info, err)
	}
}

// TestHistoryStaysShort checks that the oldest lines are dropped from a long history file.
func TestHistoryStaysShort(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history")
	if err := os.WriteFile(file, []byte(strings.Repeat("old\n", 2*historyLines)+"new\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	newEditor(NewScreen(io.Discard, false), &fakeKeyboard{}, file, io.Discard, nil)
	text, err := os.ReadFile(file)
	if err != nil || strings.Count(string(text), "\n") != historyLines || !strings.HasSuffix(string(text), "\nnew\n") {
		t.Errorf("%d lines are left (%v)", strings.Count(string(text), "\n"), err)
	}
}

// TestNarrowerWhileTyping checks that all wrapped rows are cleared after the terminal shrinks.
func TestNarrowerWhileTyping(t *testing.T) {
	var out strings.Builder
	k := &fakeKeyboard{columns: 80}
	e := newEditor(NewScreen(&out, true), k, "", io.Discard, nil)
	e.prompt = Prompt{{Text: "prod /> ", Color: "red"}}
	e.line.set(strings.Repeat("x", 52))
	e.draw()
	out.Reset()
	k.columns = 30
	e.draw()
	if got := out.String(); !strings.HasPrefix(got, "\x1b[2A\r\x1b[J") {
		t.Errorf("drawn %q", got)
	}
	out.Reset()
	if e.draw(); strings.Contains(out.String(), "A") {
		t.Errorf("drawn again: %q", out.String())
	}
}

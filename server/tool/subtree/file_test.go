package subtree_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/troupekeeper/troupe/server/tool/subtree"
)

const (
	head = `{"format":"troupe-export/1","source":"/app"}` + "\n"
	end  = `{"nodes":3}` + "\n"
	top  = `{"path":"."}` + "\n"
	a    = `{"path":"a","data":"1"}` + "\n"
	ab   = `{"path":"a/b","dataBase64":"/w==","ctime":"2026-12-20 18:19:16.538Z","mtime":1}` + "\n"
)

// file returns a File with the given text.
func file(text string) (*subtree.File, error) {
	open := func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
	return subtree.OpenFile(context.Background(), "app.jsonl", open)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestFileAsPeopleSaveIt reads an export after editors, sort and other systems have rewritten it.
func TestFileAsPeopleSaveIt(t *testing.T) {
	text := head + top + a + ab + end
	wide := "\xff\xfe"
	for _, r := range utf16.Encode([]rune(text)) {
		wide += string([]byte{byte(r), byte(r >> 8)})
	}
	for name, text := range map[string]string{
		"as written": text, "CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "byte order mark": "\ufeff" + text, "UTF-16": wide,
		"blank lines": "\n" + strings.ReplaceAll(text, "\n", "\n\n  \n"), "no last line end": strings.TrimSpace(text),
		"another order": ab + end + a + top + head,
	} {
		f, err := file(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var got []string
		must(t, f.Nodes(t.Context(), func(n *subtree.Node) error {
			got = append(got, fmt.Sprintf("%s=%q", n.Path, n.Data))
			return nil
		}))
		if fmt.Sprint(got) != `[="" a="1" a/b="\xff"]` || f.Source != "/app" || f.Whole() != nil {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestFileThatChanges checks that a second read which finds nothing, as with a pipe, is not taken for an export without nodes.
func TestFileThatChanges(t *testing.T) {
	once := io.NopCloser(strings.NewReader(head + top + a + ab + end))
	f, err := subtree.OpenFile(t.Context(), "pipe", func() (io.ReadCloser, error) { return once, nil })
	must(t, err)
	if err := f.Nodes(t.Context(), func(*subtree.Node) error { return nil }); err == nil || !strings.Contains(err.Error(), "changed") {
		t.Fatal(err)
	}
}

// TestFileMistakes checks that errors identify the invalid line and field.
func TestFileMistakes(t *testing.T) {
	for text, want := range map[string]string{
		head + top + `{"path":"a",}` + end:                        `app.jsonl:3: column 13: a comma`,
		head + `{"path":"."},` + "\n" + end:                       `app.jsonl:2: column 13: unexpected text after the closing brace`,
		head + top + `{"path":"a","dataBase64":"%%"}`:             `app.jsonl:3: dataBase64: illegal base64`,
		head + top + `{"path":"a","data":"1","dataBase64":"MQ="}`: `app.jsonl:3: data and dataBase64`,
		head + top + "{\"path\":\"a\",\"data\":\"gr\xfcn\"}":      `app.jsonl:3: the line is not valid UTF-8`,
		head + top + `{"path":"../x"}`:                            `app.jsonl:3: path: "../x"`,
		head + top + `{"path":"/a"}`:                              `app.jsonl:3: path: "/a"`,
		head + top + `{"path":"a","verson":1}`:                    `app.jsonl:3: unknown field "verson"`,
		head + top + `{"path":"a","dataVersion":"1"}`:             `app.jsonl:3: dataVersion: a JSON string`,
		head + top + `{"path":"a","acl":["world:anyone"]}`:        `app.jsonl:3: acl: "world:anyone"`,
		head + top + `{"path":"a","acl":["world:anyone:x"]}`:      `app.jsonl:3: acl: "world:anyone:x": 'x'`,
		head + top + `{"path":"a","acl":[7]}`:                     `app.jsonl:3: acl: a JSON number`,
		head + `{"path":"."}  x` + "\n" + end:                     `app.jsonl:2: column 15: unexpected text after the closing brace`,
		head + top + `{"path":"a","acl":["auth::r"]}`:             `app.jsonl:3: acl: "auth::r"`,
		head + top + `{"path":"a","kind":"ttl"}`:                  `app.jsonl:3: ttl: 0 is out of range`,
		head + top + `{"path":"a","kind":"box"}`:                  `app.jsonl:3: kind: "box"`,
		head + top + `{"path":"a","ctime":"yesterday"}`:           `app.jsonl:3: ctime, mtime or time: "yesterday"`,
		head + top + a + a + end:                                  `app.jsonl:4: path: duplicate of the node in line 3: a`,
		head + top + ab + end:                                     `app.jsonl:3: path: the parent node is missing: add a line {"path":"a"}`,
		head + a + end:                                            `app.jsonl:2: path: the exported node itself is missing`,
		head + "null\n" + end:                                     `app.jsonl:2: path: the field is missing`,
		head + `["path"]`:                                         `app.jsonl:2: expected an object in braces, but found a JSON array`,
		head + top + `{"path":"a","data":"1`:                      `app.jsonl:3: column 22: the line ends`,
		head + top + a:                                            `app.jsonl: the file is truncated`,
		top + a + end:                                             `app.jsonl: not an export`,
		"":                                                        `app.jsonl: not an export`,
		`{"format":"troupe-export/9"}`:                            `app.jsonl:1: format: unsupported format "troupe-export/9"`,
	} {
		if _, err := file(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q:\n%v\nwant %s", text, err, want)
		}
	}
	f, err := file(head + top + a + end)
	must(t, err)
	if err := f.Whole(); !errors.Is(err, subtree.ErrCount) {
		t.Errorf("a line was taken away: %v", err)
	}
}

package commands

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/aymanbagabas/go-udiff"

	"github.com/troupekeeper/troupe/messages/text"
)

// Exit codes of diff, the same as those of diff(1).
const (
	diffFound   = 1
	diffTrouble = 2
)

func diffCommand() *Command {
	return &Command{
		Name: "diff", Usage: "[-r] [-u] [-j] [-acl] @file|path @file|path", Least: 2, Most: 2, Trouble: diffTrouble,
		About: "compares the data of two nodes, in this or another context, or of a node and a file. The exit code is 0 if they are equal, 1 " +
			"if they differ and 2 on error",
		Example: "diff -r prod:/services /services",
		Options: []Option{
			{"r", "", "compare whole subtrees, except ephemeral nodes; a @file must be an export"},
			{"u", "", "with -r: also print the differences in the data"},
			{"j", "", "compare JSON semantically, ignoring key order and whitespace"},
			{"acl", "", "with -r: also compare ACLs"},
		},
		Run: runDiff,
	}
}

// value is the data of a node or a file. It is nil for a node with null data.
type value []byte

// valueJSON holds a value as a string if it is valid UTF-8, and as base64 otherwise.
type valueJSON struct {
	Data   *string `json:"data"`
	Base64 string  `json:"dataBase64,omitempty"`
}

func (v value) document() *valueJSON {
	switch {
	case v == nil:
		return &valueJSON{}
	case utf8.Valid(v):
		text := string(v)
		return &valueJSON{Data: &text}
	}
	return &valueJSON{Base64: base64.StdEncoding.EncodeToString(v)}
}

// comparedJSON is the result of comparing two values.
type comparedJSON struct {
	A    string `json:"a"`
	B    string `json:"b"`
	Same bool   `json:"same"`
	Diff string `json:"diff,omitempty"` // a unified diff, or a description of how binary data differs
}

func runDiff(ctx context.Context, env *Env, a Arguments) error {
	if a.has("r") {
		return env.diffTrees(ctx, a)
	}
	if a.has("u") || a.has("acl") {
		return a.Misuse("-u and -acl require -r; the differences between two single nodes are always shown")
	}
	var values [2]value
	for i := range values {
		var err error
		if values[i], err = env.readValue(ctx, a, i); err != nil {
			return err
		}
	}
	d := difference{a.rest[0], a.rest[1], values[0], values[1], a.has("j")}
	r := comparedJSON{A: d.nameA, B: d.nameB, Same: d.same()}
	if !r.Same {
		r.Diff = d.text()
	}
	var err error
	shown := env.Show(r, func() { err = env.page(func(p *page) error { return p.diff(r.Diff) }) })
	if err = errors.Join(shown, err); err == nil && !r.Same {
		return Status(diffFound)
	}
	return err
}

// readValue reads one side of the comparison: a node, or a file if the argument starts with @.
func (env *Env) readValue(ctx context.Context, a Arguments, i int) (value, error) {
	if name, isFile := strings.CutPrefix(a.rest[i], "@"); isFile {
		data, err := env.readData(ctx, name)
		return append(value{}, data...), err
	}
	c, path, done, err := env.Open(ctx, a.rest[i])
	if err != nil {
		return nil, err
	}
	defer done()
	data, _, err := c.Get(ctx, path)
	return data, err
}

// difference is a pair of values to compare.
type difference struct {
	nameA, nameB string
	a, b         value
	semantic     bool // compare JSON semantically
}

func (d *difference) same() bool {
	if (d.a == nil) == (d.b == nil) && bytes.Equal(d.a, d.b) {
		return true
	}
	a, b, ok := d.documents()
	return ok && bytes.Equal(a, b)
}

// documents returns both values as canonical JSON. ok is false unless semantic comparison is on and both are JSON.
func (d *difference) documents() (a, b []byte, ok bool) {
	if !d.semantic {
		return nil, nil, false
	}
	a, okA := canonicalJSON(d.a)
	b, okB := canonicalJSON(d.b)
	return a, b, okA && okB
}

// text describes how the values differ.
func (d *difference) text() string {
	nameA := text.Printable(d.nameA)
	nameB := text.Printable(d.nameB)
	if a, b, ok := d.documents(); ok {
		linesA, linesB := jsonLines(a, b)
		return udiff.Unified(nameA, nameB, linesA, linesB)
	}
	switch {
	case len(d.a) == 0 && len(d.b) == 0:
		return fmt.Sprintf("%s has %s, %s has %s\n", nameA, emptiness(d.a), nameB, emptiness(d.b))
	case !isText(d.a) || !isText(d.b):
		at := 0
		for at < min(len(d.a), len(d.b)) && d.a[at] == d.b[at] {
			at++
		}
		return fmt.Sprintf("binary data differs starting at byte %d: %s has %d bytes, %s has %d\n", at, nameA, len(d.a), nameB, len(d.b))
	}
	return udiff.Unified(nameA, nameB, string(d.a), string(d.b))
}

func emptiness(v value) string {
	if v == nil {
		return "no data (null)"
	}
	return "empty data"
}

func isText(v value) bool { return utf8.Valid(v) && bytes.IndexByte(v, 0) < 0 }

// diff prints a unified diff in color.
func (p *page) diff(text string) error {
	for line := range strings.Lines(text) {
		s := plain
		switch {
		case strings.HasPrefix(line, "--- "), strings.HasPrefix(line, "+++ "):
			s = strong
		case strings.HasPrefix(line, "@@"):
			s = place
		case strings.HasPrefix(line, "-"):
			s = removed
		case strings.HasPrefix(line, "+"):
			s = added
		}
		body, end := strings.CutSuffix(line, "\n")
		if err := p.print(s, body); err != nil {
			return err
		}
		if end {
			if err := p.print(plain, "\n"); err != nil {
				return err
			}
		}
	}
	return nil
}

package console

import (
	"strings"
	"testing"
)

// render prints a diff as the page shows it.
func render(lines []Line) string {
	var b strings.Builder
	for _, line := range lines {
		if line.Kind == skipped {
			b.WriteString("…\n")
			continue
		}
		b.WriteString(map[string]string{same: "  ", deleted: "- ", added: "+ ", changed: "~ "}[line.Kind])
		for _, part := range line.Parts {
			b.WriteString(map[string]string{"": part.Text, deleted: "[-" + part.Text + "]", added: "[+" + part.Text + "]"}[part.Kind])
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func TestDifference(t *testing.T) {
	for _, c := range []struct{ name, before, after, want string }{
		{"equal", "a\nb\n", "a\nb\n", ""},
		{"a word", "{\n  \"rate\": 400,\n}\n", "{\n  \"rate\": 650,\n}\n", "  {\n~   \"rate\": [-400][+650],\n  }\n"},
		{"a line more", "a: 1\nz: 1\n", "a: 1\nb: 2\nz: 1\n", "  a: 1\n+ b: 2\n  z: 1\n"},
		{"changed and more", "a: 1\n", "a: 2\nb: 3\n", "~ a: [-1][+2]\n+ b: 3\n"},
		{"nothing in common", "abc\n", "xyz\n", "- abc\n+ xyz\n"},
		{"far away", strings.Repeat("x\n", 9) + "a 1\n", strings.Repeat("x\n", 9) + "a 2\n", "…\n  x\n  x\n  x\n~ a [-1][+2]\n"},
		{"the last line's end", "a", "a\n", "~ a[+↵]\n"},
		{"in a long line", strings.Repeat("é", 300) + " 1\n", strings.Repeat("é", 300) + " 2\n",
			"~ " + strings.Repeat("é", 120) + " … " + strings.Repeat("é", 119) + " [-1][+2]\n"},
		{"from nothing", "", "a\n", "+ a\n"},
		{"to nothing", "a\n", "", "- a\n"},
	} {
		if got := render(difference(c.before, c.after)); got != c.want {
			t.Errorf("%s:\n%s\nwant:\n%s", c.name, got, c.want)
		}
	}
}

func TestMerge(t *testing.T) {
	base := "a\nb\nc\nd\ne\n"
	for _, c := range []struct{ name, mine, theirs, want string }{
		{"apart", "A\nb\nc\nd\ne\n", "a\nb\nc\nd\nE\n", "A\nb\nc\nd\nE\n"},
		{"the same line", "a\nb\nX\nd\ne\n", "a\nb\nY\nd\ne\n", ""},
		{"lines next to each other", "a\nb\nX\nd\ne\n", "a\nb\nc\nY\ne\n", ""},
		{"both the same", "a\nb\nX\nd\ne\n", "a\nb\nX\nd\ne\n", "a\nb\nX\nd\ne\n"},
		{"both append", base + "x\n", base + "y\n", ""},
		{"one deletes what the other changes", "a\ne\n", "a\nb\nC\nd\ne\n", ""},
	} {
		got, ok := merged(base, c.mine, c.theirs)
		if got != c.want || ok != (c.want != "") {
			t.Errorf("%s: %q, %v, want %q", c.name, got, ok, c.want)
		}
	}
}

func TestFormat(t *testing.T) {
	for text, want := range map[string]string{
		`{"a": 1}`: formatJSON, "[]": formatJSON, " \n[1]": formatJSON,
		"": formatText, "42": formatText, "{not json}": formatText, `{"a": 1} trailing`: formatText, "[section]\nkey=value": formatText,
		"a: 1\nb:\n  - x\n": formatYAML, "- a\n- b\n": formatYAML, "# only\n# comments": formatText,
		"Please note: this is\nprose: with colons": formatText, "a: 1": formatText, "a: 1\n\tb: 2": formatText,
		"<a><b/></a>": formatXML, "<?xml version='1.0' encoding='ISO-8859-1'?>\n<a/>": formatXML, "<a><b></a>": formatText, "<- see": formatText,
	} {
		if got := formatOf(text); got != want {
			t.Errorf("%q is %s, want %s", text, got, want)
		}
	}
	for _, c := range []struct {
		format, text string
		line         int
	}{
		{formatJSON, "{\n  \"a\": 1,\n  \"b\": x\n}", 3},
		{formatYAML, "a: 1\nb: [1\nc: 2\n", 2},
		{formatYAML, "a: 1\nb: 2\nc: d: 3\n", 3},
		{formatXML, "<a>\n<b>\n</a>", 3},
	} {
		if f := faultOf(c.format, c.text); f == nil || f.Line != c.line {
			t.Errorf("%s %q: %+v, want line %d", c.format, c.text, f, c.line)
		}
	}
}

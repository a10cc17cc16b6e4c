//go:build full

package commands

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"
	"pgregory.net/rapid"
)

// TestYAMLMatchesJSON checks that YAML output decodes to the same text as JSON output, for any node contents.
func TestYAMLMatchesJSON(t *testing.T) {
	check := func(t interface{ Fatalf(string, ...any) }, text string) {
		type document struct {
			Text string            `json:"text"`
			List []string          `json:"list"`
			Map  map[string]string `json:"map"`
		}
		d := document{text, []string{text, ""}, map[string]string{text: text}}
		var asJSON, asYAML bytes.Buffer
		if err := PrintJSON(&asJSON, d); err != nil {
			t.Fatalf("%v", err)
		}
		if err := printYAML(&asYAML, d, false); err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		var fromJSON, fromYAML map[string]any
		if err := json.Unmarshal(asJSON.Bytes(), &fromJSON); err != nil {
			t.Fatalf("%v", err)
		}
		if err := yaml.Unmarshal(asYAML.Bytes(), &fromYAML); err != nil {
			t.Fatalf("%q: %v\n%s", text, err, asYAML.String())
		}
		if !reflect.DeepEqual(fromJSON, fromYAML) {
			t.Fatalf("%q: JSON has %q, YAML %q:\n%s", text, fromJSON, fromYAML, asYAML.String())
		}
	}
	for _, text := range []string{
		"", " ", "\n", "\n\n", " a\nb", "a\n b\n", "a \n", "\ta\n\tb", "a\r\nb\r\n", "null", "~", "yes", "0x1f", "1e3", "1_000", "0o7",
		"2026-12-20", "- a", "a: b", "# a", "%", "@", "---", "...",
		"---\na", "\x00", "\x7f", "\u0085", "\u2028a", "\ufeff", "\u202e", "é\n", "=", "<<", "!!binary a", "'", `"`, `\`,
		"a\n\n  b\n\n", "{\n  \"a\": 1\n}\n", "  \n a", "a\x1b[2Jb\n",
	} {
		check(t, text)
	}
	rapid.Check(t, func(t *rapid.T) {
		check(t, rapid.StringOf(rapid.RuneFrom([]rune(" \n\r\t:#-'\"ab0é\u0085\u2028\x07|>"))).Draw(t, "text"))
	})
}

type rowExample struct {
	Path  string `json:"path"`
	Bytes int    `json:"bytes"`
	Value any    `json:"value"`
}

// TestTables checks that cell contents never add columns or lines, and that cells are truncated only on a terminal.
func TestTables(t *testing.T) {
	rows := []rowExample{{"/a b", 5, "x\ny\tz"}, {"/" + strings.Repeat("long", 5), 12000, nil}, {"/日本", 7, ""}}
	for _, c := range []struct {
		name    string
		columns int
		show    any
		want    string
	}{
		{"rows", 0, rows, `
PATH                   BYTES  VALUE
/a b                       5  x\ny\tz
/longlonglonglonglong  12000  -
/日本                      7  -
`},
		{"rows at a terminal", 30, rows, `
PATH            BYTES  VALUE
/a b                5  x\ny\tz
/longlonglong…  12000  -
/日本               7  -
`},
		{"a list in a document", 0, childrenJSON{Path: "/", Children: []string{"a", "b"}}, "\nCHILDREN\na\nb\n"},
		{"fields", 0, newQuotaJSON("/a", quota{1, 2, 3, 4}, quota{count: 5}), `
FIELD             VALUE
path              /a
limits.count      1
limits.bytes      2
limits.hardCount  3
limits.hardBytes  4
used.count        5
used.bytes        0
`},
		{"a list beside other things", 0, struct {
			A []permissionsJSON `json:"acl"`
			S any               `json:"stat"`
		}{[]permissionsJSON{{"world", "anyone", "r"}, {"ip", "::1", "w"}}, map[string]int64{"ctime": 1700000000123}}, `
FIELD       VALUE
acl.scheme  world
acl.id      anyone
acl.perms   r
acl.scheme  ip
acl.id      ::1
acl.perms   w
stat.ctime  ` + time.UnixMilli(1700000000123).Format(time.RFC3339) + "\n"},
	} {
		var out strings.Builder
		env := &Env{Out: &out, Output: Table, Columns: c.columns}
		if err := env.Show(c.show, nil); err != nil || "\n"+out.String() != c.want {
			t.Errorf("%s: %v\n%s", c.name, err, out.String())
		}
	}
}

//go:build unix

package screen

import (
	"strings"
	"testing"
)

func TestCut(t *testing.T) {
	for _, c := range []struct {
		line  string
		width int
		want  string
	}{
		{"progress", 0, "progress"}, {"progress", 9, "progress"}, {"progress", 8, "progres"}, {"größe", 4, "grö"}, {"a", 1, ""},
	} {
		if got := Cut(c.line, c.width); got != c.want {
			t.Errorf("%q in %d columns is %q, want %q", c.line, c.width, got, c.want)
		}
	}
}

// TestTable checks that the least important columns are dropped first, and only as many as necessary.
func TestTable(t *testing.T) {
	heading := []string{"name", "rate", "max", "foreign"}
	table := Table{
		Rows:  [][]string{heading, {"read", "100k", "7", "-"}, {"longer", "5", "1234", "0.1"}},
		Spare: Columns(heading, "foreign", "absent", "max"),
	}
	for _, c := range []struct {
		width int
		want  string
	}{
		{0, "    name  rate   max  foreign\n    read  100k     7        -\n  longer     5  1234      0.1\n"},
		{29, "    name  rate   max  foreign\n    read  100k     7        -\n  longer     5  1234      0.1\n"},
		{28, "    name  rate   max\n    read  100k     7\n  longer     5  1234\n"},
		{5, "    name  rate\n    read  100k\n  longer     5\n"},
	} {
		var b strings.Builder
		if err := table.Write(&b, c.width); err != nil || b.String() != c.want {
			t.Errorf("in %d columns:\n%swant:\n%s%v", c.width, b.String(), c.want, err)
		}
	}
}

package commands

import (
	"bytes"
	"cmp"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages/text"

	"github.com/mattn/go-runewidth"
	"go.yaml.in/yaml/v4"
)

const (
	columnGap    = "  "
	narrowColumn = 8   // cells are not truncated below this width
	shortName    = 4   // headers are not truncated below this width
	emptyCell    = "-" // placeholder for an empty cell, so that awk and cut still count columns correctly
)

// table prints rows in columns with a header. It has no borders, so that awk and cut can parse it.
type table struct {
	columns []column
	buffer  bytes.Buffer // holds one line
}

type column struct {
	name     string
	width    int
	values   int  // the width of the widest value
	numbers  bool // the column is numeric and right-aligned
	maxWidth int  // the width at which values are truncated on a terminal; 0 means no limit
}

// rowOf returns the table form of one document of a List.
func rowOf(document any) (row, error) {
	switch d := document.(type) {
	case interface{ row() row }: // for long lists, in which the conversion through JSON would be most of the work
		return d.row(), nil
	case Tabular:
		document = d.Rows()
	}
	tree, err := treeOf(document)
	if err != nil {
		return nil, err
	}
	return cellsOf(tree), nil
}

func (env *Env) printTable(document any) error {
	if t, ok := document.(Tabular); ok {
		document = t.Rows()
	}
	tree, err := treeOf(document)
	if err != nil {
		return err
	}
	env.printTree(tree)
	return nil
}

func (env *Env) printTree(tree *yaml.Node) {
	list, name := rowsIn(tree)
	rows := make([]row, len(list.Content))
	for i, element := range list.Content {
		rows[i] = cellsOf(element)
	}
	t := newTable(rows, env.Columns)
	if len(t.columns) == 0 && name != "" {
		t.columns = []column{{name: name}}
	}
	if len(t.columns) > 0 {
		t.header(env.Out)
	}
	t.rows(env.Out, rows)
}

// rowsIn returns the rows of a document. If the document is a list, or has only scalar fields and one list, the rows are that list's
// elements. If a field holds the list, rowsIn also returns that field's name. In any other document, each field is a row.
func rowsIn(tree *yaml.Node) (rows *yaml.Node, name string) {
	if tree.Kind != yaml.MappingNode {
		return tree, ""
	}
	var list *yaml.Node
	rows = &yaml.Node{Kind: yaml.SequenceNode}
	nested := 0
	for i := 1; i < len(tree.Content); i += 2 {
		if v := tree.Content[i]; v.Kind != yaml.ScalarNode {
			name, list = tree.Content[i-1].Value, v
			nested++
		}
	}
	if nested != 1 || list.Kind != yaml.SequenceNode {
		for _, f := range fieldsOf(tree, "") {
			rows.Content = append(rows.Content, mapping("field", textNode(f.name), "value", f.value))
		}
		return rows, ""
	}
	for _, v := range list.Content {
		if v.Kind != yaml.MappingNode {
			v = mapping(name, v)
		}
		rows.Content = append(rows.Content, v)
	}
	return rows, name
}

func textNode(s string) *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s} }

func mapping(pairs ...any) *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	for i := 0; i < len(pairs); i += 2 {
		n.Content = append(n.Content, textNode(pairs[i].(string)), pairs[i+1].(*yaml.Node))
	}
	return n
}

type field struct {
	name  string
	value *yaml.Node
}

// fieldsOf flattens a tree into its scalar values. For example, {"a":{"b":1},"c":[2,3]} yields the field a.b and two fields named c.
// The times in a Stat are formatted as dates.
func fieldsOf(tree *yaml.Node, name string) []field {
	if tree.Kind == yaml.ScalarNode {
		if strings.HasSuffix(name, "ctime") || strings.HasSuffix(name, "mtime") {
			if ms, err := strconv.ParseInt(tree.Value, 10, 64); err == nil {
				tree = textNode(time.UnixMilli(ms).Format(time.RFC3339))
			}
		}
		return []field{{name, tree}}
	}
	var list []field
	for i, v := range tree.Content {
		switch {
		case tree.Kind == yaml.SequenceNode:
			list = append(list, fieldsOf(v, name)...)
		case i%2 == 1:
			inner := tree.Content[i-1].Value
			if name != "" {
				inner = name + "." + inner
			}
			list = append(list, fieldsOf(v, inner)...)
		}
	}
	return list
}

// numberPattern matches a number with an optional sign and unit.
var numberPattern = regexp.MustCompile(`^[-+]?[0-9]+(\.[0-9]+)?( B| [KMGTPE]iB)?$`)

// A row has at most one cell for each column.
type row []cell

// cell is a printable value.
type cell struct {
	column string
	value  string
	isText bool // the value is a string in JSON
}

func newCell(column, value string, isText bool) cell {
	return cell{column, cmp.Or(text.Printable(value), emptyCell), isText}
}

// alignsRight reports whether the cell may be part of a numeric column.
func (c cell) alignsRight() bool {
	return !c.isText || c.value == emptyCell || numberPattern.MatchString(c.value)
}

// find returns the row's cell in a column, or nil.
func (r row) find(column string) *cell {
	for i := range r {
		if r[i].column == column {
			return &r[i]
		}
	}
	return nil
}

// cellsOf returns a tree's values as a row. Multiple values for one column are joined with commas.
func cellsOf(tree *yaml.Node) (r row) {
	for _, f := range fieldsOf(tree, "") {
		c := newCell(f.name, f.value.Value, f.value.Tag == "!!str")
		if f.value.Tag == "!!null" {
			c.value = emptyCell
		}
		if before := r.find(f.name); before != nil {
			before.isText = c.isText
			before.value += "," + c.value
		} else {
			r = append(r, c)
		}
	}
	return r
}

// newTable derives the column names and widths from the rows and fits them to termWidth. A termWidth of 0 means that the output is not
// a terminal.
func newTable(rows []row, termWidth int) *table {
	t := &table{}
	for _, r := range rows {
		for _, cell := range r {
			if !slices.ContainsFunc(t.columns, func(c column) bool { return c.name == cell.column }) {
				t.columns = append(t.columns, column{name: cell.column, width: runewidth.StringWidth(cell.column), numbers: true})
			}
		}
	}
	t.measure(rows, termWidth)
	return t
}

// measure widens the columns for additional rows, within termWidth.
func (t *table) measure(rows []row, termWidth int) {
	for _, r := range rows {
		for i := range t.columns {
			c := &t.columns[i]
			if cell := r.find(c.name); cell != nil {
				c.values = max(c.values, runewidth.StringWidth(cell.value))
				c.numbers = c.numbers && cell.alignsRight()
			}
			c.width = max(c.width, c.values)
		}
	}
	if termWidth > 0 {
		t.fit(termWidth)
	}
}

// fit narrows columns until the table fits or no column can shrink further. It first shortens headers that are wider than their values,
// because a truncated value such as a session ID or an address is useless. Only then does it shorten the widest column.
func (t *table) fit(termWidth int) {
	total := -len(columnGap)
	for _, c := range t.columns {
		total += c.width + len(columnGap)
	}
	for ; total > termWidth; total-- {
		widest, longest := &t.columns[0], &t.columns[0]
		for i := range t.columns {
			c := &t.columns[i]
			if c.width > widest.width {
				widest = c
			}
			if c.spare() > longest.spare() {
				longest = c
			}
		}
		if longest.spare() > 0 {
			widest = longest
		} else if widest.width <= narrowColumn {
			break
		}
		widest.width--
	}
	for i := range t.columns {
		t.columns[i].maxWidth = t.columns[i].width
	}
}

// spare returns how much a column can shrink without truncating its values.
func (c *column) spare() int { return c.width - max(c.values, shortName) }

func (t *table) header(w io.Writer) {
	values := make([]string, len(t.columns))
	for i, c := range t.columns {
		values[i] = strings.ToUpper(c.name)
	}
	t.line(w, values)
}

func (t *table) rows(w io.Writer, rows []row) {
	values := make([]string, len(t.columns))
	for _, r := range rows {
		for i, c := range t.columns {
			values[i] = emptyCell
			if cell := r.find(c.name); cell != nil {
				values[i] = cell.value
			}
		}
		t.line(w, values)
	}
}

func (t *table) line(w io.Writer, values []string) {
	b := &t.buffer
	b.Reset()
	for i, c := range t.columns {
		value := values[i]
		if c.maxWidth > 0 {
			value = runewidth.Truncate(value, c.maxWidth, "…")
		}
		space := strings.Repeat(" ", max(c.width-runewidth.StringWidth(value), 0))
		if c.numbers {
			b.WriteString(space)
			space = ""
		}
		b.WriteString(value)
		if i < len(t.columns)-1 {
			b.WriteString(space)
			b.WriteString(columnGap)
		}
	}
	b.WriteByte('\n')
	_, _ = b.WriteTo(w) // as for printf, the output reports its own errors
}

package help

import (
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	tables "github.com/yuin/goldmark/v2/extension/ast"
)

const (
	columnGap = 2
	// minColumnWidth is the width below which wrapped text is hard to read.
	minColumnWidth = 24
)

// cell is the text of a table cell.
type cell []span

// table lays out a table in columns if they fit into width, and otherwise stacks the cells of each row.
func (r *renderer) table(table *tables.Table, width int) []string {
	rows := [][]cell{r.cells(table.FirstChild(), bold)}
	if body := table.FirstChild().NextSibling(); body != nil {
		for row := range body.Children() {
			rows = append(rows, r.cells(row, normal))
		}
	}
	if widths := r.columnWidths(rows, width); widths != nil {
		return r.grid(rows, widths)
	}
	return r.stacked(rows, width)
}

func (r *renderer) cells(row ast.Node, s style) (cells []cell) {
	for c := range row.Children() {
		cells = append(cells, r.spans(c, s))
	}
	return cells
}

// columnWidths narrows the widest columns until the table fits into width. It returns nil if that would split a word or wrap text
// to less than minColumnWidth.
func (r *renderer) columnWidths(rows [][]cell, width int) []int {
	widths, minimums := make([]int, len(rows[0])), make([]int, len(rows[0]))
	excess := columnGap*(len(widths)-1) - width
	for i := range widths {
		for _, row := range rows {
			words := r.words(row[i])
			widths[i] = max(widths[i], columns(strings.Join(words, " ")))
			for _, word := range words {
				minimums[i] = max(minimums[i], minColumnWidth, columns(word))
			}
		}
		excess += widths[i]
	}
	for ; excess > 0; excess-- {
		widest := -1
		for i, w := range widths {
			if w > minimums[i] && (widest < 0 || w > widths[widest]) {
				widest = i
			}
		}
		if widest < 0 {
			return nil
		}
		widths[widest]--
	}
	return widths
}

// grid draws rows in columns, with a rule below the header. If any cell wraps, empty lines separate the rows.
func (r *renderer) grid(rows [][]cell, widths []int) []string {
	rule := make([]cell, len(widths))
	for i, w := range widths {
		rule[i] = cell{{strings.Repeat("-", w), normal}}
	}
	lines := append(r.gridRow(rows[0], widths), r.gridRow(rule, widths)...)
	spaced := slices.ContainsFunc(rows[1:], func(row []cell) bool { return len(r.gridRow(row, widths)) > 1 })
	for i, row := range rows[1:] {
		if spaced && i > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, r.gridRow(row, widths)...)
	}
	return lines
}

func (r *renderer) gridRow(row []cell, widths []int) (lines []string) {
	start := 0
	for i, c := range row {
		for j, text := range r.wrap(c, widths[i]) {
			if j == len(lines) {
				lines = append(lines, "")
			}
			lines[j] += strings.Repeat(" ", start-columns(lines[j])) + text
		}
		start += widths[i] + columnGap
	}
	return lines
}

// stacked prints the first cell of each row, and below it the other cells, each labeled with its column's header.
func (r *renderer) stacked(rows [][]cell, width int) (lines []string) {
	header := rows[0]
	for i, row := range rows[1:] {
		if i > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, r.wrap(row[0], width)...)
		for j := 1; j < len(row); j++ {
			if len(row[j]) == 0 {
				continue
			}
			labeled := row[j]
			if len(header[j]) > 0 {
				labeled = slices.Concat(header[j], cell{{": ", normal}}, row[j])
			}
			lines = append(lines, indent(r.wrap(labeled, width-len(codeIndent)), codeIndent, codeIndent)...)
		}
	}
	return lines
}

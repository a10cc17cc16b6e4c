package screen

import (
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// columnGap is the number of spaces before each column.
const columnGap = 2

// Table is a text table with right-aligned columns.
type Table struct {
	// Rows holds the header row followed by the data rows. All rows have the same length.
	Rows [][]string
	// Spare lists the indexes of the columns that may be dropped on a narrow terminal, least important first.
	Spare []int
}

// Write writes the table, dropping spare columns until it fits in width.
func (t Table) Write(w io.Writer, width int) error {
	var widths []int
	total := 0
	for i := range t.Rows[0] {
		widest := 0
		for _, row := range t.Rows {
			widest = max(widest, utf8.RuneCountInString(row[i]))
		}
		widths = append(widths, widest)
		total += widest + columnGap
	}
	gone := make([]bool, len(widths))
	for _, i := range t.Spare {
		if width <= 0 || total <= width {
			break
		}
		gone[i] = true
		total -= widths[i] + columnGap
	}
	var b strings.Builder
	for _, row := range t.Rows {
		for i, cell := range row {
			if !gone[i] {
				b.WriteString(strings.Repeat(" ", columnGap+widths[i]-utf8.RuneCountInString(cell)) + cell)
			}
		}
		b.WriteByte('\n')
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Columns returns the indexes of the named columns, in the order of names.
func Columns(heading []string, names ...string) []int {
	var numbers []int
	for _, name := range names {
		if i := slices.Index(heading, name); i >= 0 {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

package commands

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Form is an output format.
type Form string

// The output formats.
const (
	Text  Form = "text"  // human-readable; the same as zkCli's output for the commands that zkCli has
	Table Form = "table" // columns separated by spaces
	JSON  Form = "json"  // one document per line
	YAML  Form = "yaml"  // documents, each preceded by a --- line
)

// Forms lists all output formats.
var Forms = []string{string(Text), string(Table), string(JSON), string(YAML)}

// String implements pflag.Value.
func (f *Form) String() string { return string(*f) }

// Set implements pflag.Value.
func (f *Form) Set(text string) error {
	if !slices.Contains(Forms, text) {
		return fmt.Errorf("%q is not an output format: expected %s", text, strings.Join(Forms, ", "))
	}
	*f = Form(text)
	return nil
}

// Type implements pflag.Value.
func (f *Form) Type() string { return "form" }

// ForPeople reports whether the format is human-readable text, which may be mixed with other lines.
func (f Form) ForPeople() bool { return f == "" || f == Text }

// Tabular is implemented by documents whose table form differs from their JSON form. For example, the table may show human-readable
// times and sizes, or use a nested list as its rows.
type Tabular interface {
	// Rows returns either a slice of structs, whose JSON names become the columns, or a struct, whose fields are printed one per line.
	Rows() any
}

// Show prints a result in the selected format. The document argument is a struct, map or slice with JSON names, and is used for JSON,
// YAML and tables. The text callback prints the human-readable form; if it is nil, the table is printed instead.
func (env *Env) Show(document any, text func()) error {
	switch {
	case env.Output == JSON:
		return PrintJSON(env.Out, document)
	case env.Output == YAML:
		return printYAML(env.Out, document, false)
	case env.Output == Table || text == nil:
		return env.printTable(document)
	}
	text()
	return nil
}

// Done prints the result of a command that has no output in text format.
func (env *Env) Done(document any) error { return env.Show(document, func() {}) }

// List prints a stream of results: as one JSON line each, as one YAML sequence, or as one table.
type List struct {
	env   *Env
	any   bool
	held  []row     // table rows buffered until the column widths are known
	since time.Time // when the first buffered row arrived
	table *table    // has the column widths computed from the buffered rows
}

// A List buffers up to heldRows rows, for at most heldTime, to determine its column widths.
const (
	heldRows = 200
	heldTime = 500 * time.Millisecond
)

// List starts a list of results.
func (env *Env) List() *List { return &List{env: env} }

// Add prints one more result; see [Env.Show]. If the text callback is nil, a table is printed in text format too.
func (l *List) Add(document any, text func()) error {
	env, first := l.env, !l.any
	l.any = true
	switch {
	case env.Output == YAML:
		if first {
			env.printf("---\n")
		}
		return printYAML(env.Out, []any{document}, true)
	case env.Output == Table || env.Output != JSON && text == nil:
		r, err := rowOf(document)
		if err != nil {
			return err
		}
		if first {
			l.since = time.Now()
		}
		l.held = append(l.held, r)
		if len(l.held) < heldRows {
			return l.Tick()
		}
		return l.Flush()
	}
	return env.Show(document, text)
}

// Tick prints the buffered rows that have waited long enough. A caller that adds rows rarely should call it periodically.
func (l *List) Tick() error {
	if len(l.held) == 0 || l.table == nil && time.Since(l.since) < heldTime {
		return nil
	}
	return l.Flush()
}

// End prints the remaining rows and finishes the list.
func (l *List) End() error {
	if !l.any && l.env.Output == YAML {
		l.env.printf("--- []\n")
	}
	return l.Flush()
}

// Flush prints the buffered rows.
func (l *List) Flush() error {
	if len(l.held) == 0 {
		return nil
	}
	rows := l.held
	l.held = l.held[:0]
	if l.table == nil {
		l.table = newTable(rows, l.env.Columns)
		l.table.header(l.env.Out)
	} else {
		l.table.measure(rows, l.env.Columns)
	}
	l.table.rows(l.env.Out, rows)
	return nil
}

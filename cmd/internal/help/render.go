package help

import (
	"fmt"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"
	tables "github.com/yuin/goldmark/v2/extension/ast"
	"github.com/yuin/goldmark/v2/parser"
)

// The manual's pages are rendered for a terminal. Paragraphs, lists and tables are wrapped to its width. Code blocks are never wrapped, so
// that commands can be copied. Images and HTML comments are omitted. Headings keep their # marks, which makes them easy to search for in a
// pager.

// Options describe the output device.
type Options struct {
	Width int  // in columns
	Color bool // use ANSI escape sequences for headings, emphasis and code
}

// codeIndent is the indentation of code blocks, and of the values in a stacked table.
const codeIndent = "    "

type renderer struct {
	source []byte
	color  bool
	plain  bool // omit backticks and the targets of links
}

// Render returns a Markdown page as text for a terminal.
func Render(source []byte, o Options) string {
	r := &renderer{source: source, color: o.Color}
	return strings.Join(r.blocks(parse(source), o.Width, true), "\n") + "\n"
}

// Entry returns a title and, indented below it, a text. Neither is interpreted as Markdown.
func Entry(title, body string, o Options) string {
	r := &renderer{color: o.Color}
	below := indent(r.wrap([]span{{body, normal}}, o.Width-len(codeIndent)), codeIndent, codeIndent)
	return strings.Join(append(r.wrap([]span{{title, bold}}, o.Width), below...), "\n") + "\n"
}

func parse(source []byte) ast.Node {
	return parser.New(parser.WithExtensions(extension.NewTableParser())).Parse(source)
}

// blocks returns the lines of parent's children. If spaced is set, an empty line separates them.
func (r *renderer) blocks(parent ast.Node, width int, spaced bool) (lines []string) {
	for n := parent.FirstChild(); n != nil; n = n.NextSibling() {
		block := r.block(n, width)
		if spaced && len(block) > 0 && len(lines) > 0 {
			lines = append(lines, "")
		}
		lines = append(lines, block...)
	}
	return lines
}

func (r *renderer) block(n ast.Node, width int) []string {
	switch n := n.(type) {
	case *ast.Heading:
		marks := strings.Repeat("#", n.Level) + " "
		return r.wrap(append([]span{{marks, bold}}, r.spans(n, bold)...), width)
	case *ast.CodeBlock:
		code := strings.TrimSuffix(n.Value.Str(r.source), "\n")
		return indent(strings.Split(code, "\n"), codeIndent, codeIndent)
	case *ast.List:
		return r.list(n, width)
	case *ast.Blockquote:
		return indent(r.blocks(n, width-2, true), "> ", "> ")
	case *tables.Table:
		return r.table(n, width)
	case *ast.HTMLBlock:
		return nil
	}
	return r.wrap(r.spans(n, normal), width)
}

func (r *renderer) list(list *ast.List, width int) (lines []string) {
	for i, item := 0, list.FirstChild(); item != nil; i, item = i+1, item.NextSibling() {
		marker := "- "
		if list.IsOrdered() {
			marker = fmt.Sprintf("%d. ", list.Start+i)
		}
		if i > 0 && !list.IsTight {
			lines = append(lines, "")
		}
		lines = append(lines, indent(r.blocks(item, width-len(marker), !list.IsTight), marker, strings.Repeat(" ", len(marker)))...)
	}
	return lines
}

// indent prefixes the first line with first and the other lines with rest.
func indent(lines []string, first, rest string) []string {
	for i := range lines {
		lines[i], first = strings.TrimRight(first+lines[i], " "), rest
	}
	return lines
}

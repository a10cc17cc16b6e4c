package help

import (
	"strings"

	"github.com/yuin/goldmark/v2/ast"
	tables "github.com/yuin/goldmark/v2/extension/ast"
)

// Section is a heading and the text up to the next heading, without markup.
type Section struct {
	Heading  string
	Passages []string // each paragraph, list item, table row and code block as one line
}

// Sections returns the plain text of a page. Text that precedes the first heading is omitted.
func Sections(source []byte) (sections []Section) {
	r := &renderer{source: source, plain: true}
	flat := func(n ast.Node) string { return strings.Join(r.words(r.spans(n, normal)), " ") }
	add := func(passage string) {
		if last := len(sections) - 1; last >= 0 && passage != "" {
			sections[last].Passages = append(sections[last].Passages, passage)
		}
	}
	var walk func(ast.Node)
	walk = func(parent ast.Node) {
		for n := parent.FirstChild(); n != nil; n = n.NextSibling() {
			switch n := n.(type) {
			case *ast.Heading:
				sections = append(sections, Section{Heading: flat(n)})
			case *ast.Paragraph:
				add(flat(n))
			case *ast.CodeBlock:
				add(strings.Join(strings.Fields(n.Value.Str(source)), " "))
			case *tables.TableRow:
				var cells []string
				for c := n.FirstChild(); c != nil; c = c.NextSibling() {
					if text := flat(c); text != "" {
						cells = append(cells, text)
					}
				}
				add(strings.Join(cells, " | "))
			default:
				walk(n)
			}
		}
	}
	walk(parse(source))
	return sections
}

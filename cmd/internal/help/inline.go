package help

import (
	"regexp"
	"strings"

	"github.com/mattn/go-runewidth"
	"github.com/yuin/goldmark/v2/ast"
)

// style is the parameter of an ANSI SGR escape sequence.
type style string

const (
	normal style = ""
	bold   style = "1"
	code   style = "36"
)

// span is a run of text with one style.
type span struct {
	text  string
	style style
}

var (
	escapeSequence = regexp.MustCompile("\x1b\\[[0-9]*m")
	pageLink       = regexp.MustCompile(`^([\w.-]+)\.md(#.*)?$`)
)

// spans returns the text of parent's inline children. Text without markup gets the style s.
func (r *renderer) spans(parent ast.Node, s style) (spans []span) {
	for n := range parent.Children() {
		switch n := n.(type) {
		case *ast.Text:
			spans = append(spans, span{n.Value.Value(r.source), s})
			if n.SoftLineBreak() || n.HardLineBreak() {
				spans = append(spans, span{" ", s})
			}
		case *ast.CodeSpan:
			spans = append(spans, r.codeSpan(n)...)
		case *ast.Emphasis, *ast.Strong:
			spans = append(spans, r.spans(n, bold)...)
		case *ast.Link:
			if spans = append(spans, r.spans(n, s)...); !r.plain {
				spans = append(spans, span{linkTarget(n.Destination.Value(r.source)), s})
			}
		case *ast.AutoLink:
			spans = append(spans, span{n.Label.Value(r.source), s})
		case *ast.RawHTML: // a placeholder such as <NAME>
			spans = append(spans, span{n.Value.Str(r.source), s})
		}
	}
	return spans
}

// codeSpan marks inline code by color or, without color, by backticks.
func (r *renderer) codeSpan(n *ast.CodeSpan) []span {
	text := span{n.Value.Value(r.source), code}
	if r.color || r.plain {
		return []span{text}
	}
	return []span{{"`", normal}, text, {"`", normal}}
}

// linkTarget returns the text that follows a link's label: the command that prints another page, or a URL. It is empty for links
// within a page and for links to files of the repository.
func linkTarget(destination string) string {
	if m := pageLink.FindStringSubmatch(destination); m != nil {
		return " (troupe help " + m[1] + ")"
	}
	if strings.Contains(destination, "://") {
		return " (" + destination + ")"
	}
	return ""
}

// words splits spans at whitespace. Each word carries its own escape sequences, so a line can break after any of them.
func (r *renderer) words(spans []span) []string {
	var b strings.Builder
	for _, s := range spans {
		for i, part := range strings.Split(strings.ReplaceAll(s.text, "\n", " "), " ") {
			if i > 0 {
				b.WriteByte(' ')
			}
			if r.color && s.style != normal && part != "" {
				part = "\x1b[" + string(s.style) + "m" + part + "\x1b[0m"
			}
			b.WriteString(part)
		}
	}
	return strings.Fields(b.String())
}

// wrap breaks spans into lines of at most width columns. A longer word gets a line of its own.
func (r *renderer) wrap(spans []span, width int) (lines []string) {
	for _, word := range r.words(spans) {
		if last := len(lines) - 1; last >= 0 && columns(lines[last])+1+columns(word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// columns returns the width of text on the screen.
func columns(text string) int {
	return runewidth.StringWidth(escapeSequence.ReplaceAllString(text, ""))
}

package terminal

import (
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"
)

const (
	// minInputWidth is the number of columns that a prompt leaves for typing. On a narrow terminal it leaves half the width.
	minInputWidth = 20
	shortPrompt   = "> "
	// minPartWidth is the minimum width of a shortened prompt part, in columns.
	minPartWidth = 8
	cutMark      = "…"
)

// Prompt is the text shown before the line being edited.
type Prompt []Part

// Part is a piece of a prompt. It has no control characters.
type Part struct {
	Text  string
	Color string // a color name that the function Color accepts; "" for the default color
	// GivesWay allows the start of the text to be truncated on a narrow terminal.
	GivesWay bool
}

// String returns the prompt without colors.
func (p Prompt) String() string {
	var b strings.Builder
	for _, part := range p {
		b.WriteString(part.Text)
	}
	return b.String()
}

// fit shortens the prompt for a terminal of the given width. ok reports whether enough space remains for typing on the same row.
func (p Prompt) fit(columns int) (short Prompt, ok bool) {
	room := max(columns-minInputWidth, columns/2)
	short = p.cut(room)
	return short, runewidth.StringWidth(short.String()) <= room
}

// cut shortens the parts that have GivesWay set, until the prompt fits in the given number of columns or cannot shrink further.
func (p Prompt) cut(room int) Prompt {
	short := slices.Clone(p)
	over := runewidth.StringWidth(p.String()) - room
	for i, part := range short {
		width := runewidth.StringWidth(part.Text)
		if over <= 0 || !part.GivesWay || width <= minPartWidth {
			continue
		}
		short[i].Text = lastColumns(part.Text, max(width-over, minPartWidth))
		over -= width - runewidth.StringWidth(short[i].Text)
	}
	return short
}

// lastColumns returns the end of text that fits in the given number of columns, prefixed with cutMark.
func lastColumns(text string, columns int) string {
	return runewidth.TruncateLeft(text, runewidth.StringWidth(text)-columns+1, cutMark)
}

// colored returns the prompt with color escape sequences.
func (p Prompt) colored() string {
	var b strings.Builder
	for _, part := range p {
		b.WriteString(Color(part.Text, part.Color))
	}
	return b.String()
}

var colors = map[string]string{
	"red": "31", "green": "32", "yellow": "33", "blue": "34", "magenta": "35", "cyan": "36", "white": "37",
}

// Color wraps text in the escape sequences for bold type in the named color. If the name is unknown, it returns text unchanged.
func Color(text, name string) string {
	code, ok := colors[name]
	if !ok {
		return text
	}
	return "\x1b[1;" + code + "m" + text + "\x1b[0m"
}

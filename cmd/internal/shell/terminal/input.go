package terminal

import (
	"slices"
	"strings"
	"unicode"

	"github.com/mattn/go-runewidth"

	"github.com/troupekeeper/troupe/messages/text"
)

// input is the line being edited. The cursor is before text[at].
type input struct {
	text []rune
	at   int
	cut  []rune // the most recently cut text
}

func (in *input) set(text string) {
	in.text = []rune(text)
	in.at = len(in.text)
}

func (in *input) insert(text []rune) {
	in.text = slices.Insert(in.text, in.at, text...)
	in.at += len(text)
}

// remove deletes and returns the text between the cursor and the given position.
func (in *input) remove(to int) []rune {
	from, to := min(in.at, to), max(in.at, to)
	gone := slices.Clone(in.text[from:to])
	in.text = slices.Delete(in.text, from, to)
	in.at = from
	return gone
}

// The left and right methods return the position one character before and after the cursor. A combining accent counts as part of the
// preceding letter.
func (in *input) left() int {
	at := in.at
	for at > 0 {
		if at--; !joins(in.text[at]) {
			break
		}
	}
	return at
}

func (in *input) right() int {
	at := in.at
	for at < len(in.text) {
		if at++; at < len(in.text) && !joins(in.text[at]) {
			break
		}
	}
	return at
}

func joins(r rune) bool {
	return r > unicode.MaxASCII && unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf)
}

// wordLeft returns the start of the word before the cursor, and wordRight the end of the word after it.
func (in *input) wordLeft() int {
	at := in.at
	for at > 0 && unicode.IsSpace(in.text[at-1]) {
		at--
	}
	for at > 0 && !unicode.IsSpace(in.text[at-1]) {
		at--
	}
	return at
}

func (in *input) wordRight() int {
	at := in.at
	for at < len(in.text) && unicode.IsSpace(in.text[at]) {
		at++
	}
	for at < len(in.text) && !unicode.IsSpace(in.text[at]) {
		at++
	}
	return at
}

// edit applies an editing key to the line. It ignores keys that it does not recognize.
func (in *input) edit(k key) {
	switch k {
	case keyLeft, ctrlB:
		in.at = in.left()
	case keyRight, ctrlF:
		in.at = in.right()
	case keyHome, ctrlA:
		in.at = 0
	case keyEnd, ctrlE:
		in.at = len(in.text)
	case keyWordLeft:
		in.at = in.wordLeft()
	case keyWordRight:
		in.at = in.wordRight()
	case backspace, ctrlH:
		in.remove(in.left())
	case keyDelete, ctrlD:
		in.remove(in.right())
	case ctrlK:
		in.cut = in.remove(len(in.text))
	case ctrlU:
		in.cut = in.remove(0)
	case ctrlW, keyCutWord:
		in.cut = in.remove(in.wordLeft())
	case keyDeleteWord:
		in.cut = in.remove(in.wordRight())
	case ctrlY:
		in.insert(in.cut)
	case ctrlT:
		in.swap()
	default:
		if k >= ' ' {
			in.insert([]rune{rune(k)})
		}
	}
}

// swap transposes the two characters around the cursor, or the last two if the cursor is at the end.
func (in *input) swap() {
	if at := min(in.at, len(in.text)-1); at > 0 {
		in.text[at-1], in.text[at] = in.text[at], in.text[at-1]
		in.at = at + 1
	}
}

// view renders the part of the line around the cursor that fits in the given number of columns, followed by backspaces that position
// the cursor.
func (in *input) view(columns int) string {
	var behind strings.Builder
	width := 0 // width of the text after the cursor
	for _, r := range in.text[in.at:] {
		glyph, w := cell(r)
		if width+w > columns/3 && !in.fits(columns) {
			break
		}
		behind.WriteString(glyph)
		width += w
	}
	var before []string
	left := columns - width
	for i := in.at - 1; i >= 0; i-- {
		glyph, w := cell(in.text[i])
		if left -= w; left < 0 {
			break
		}
		before = append(before, glyph)
	}
	slices.Reverse(before)
	return strings.Join(before, "") + behind.String() + strings.Repeat("\b", width)
}

// fits reports whether the whole line fits in the given number of columns.
func (in *input) fits(columns int) bool {
	for _, r := range in.text {
		_, w := cell(r)
		if columns -= w; columns < 0 {
			return false
		}
	}
	return true
}

// cell returns the text that displays a character, and its width in columns. Newlines and tabs, which occur only in pasted text, are
// shown as symbols so that the line stays on one row.
func cell(r rune) (string, int) {
	switch r {
	case '\n':
		return "↵", 1
	case '\t':
		return "⇥", 1
	}
	text := text.Printable(string(r))
	return text, runewidth.StringWidth(text)
}

package console

import (
	"regexp"
	"slices"
	"strings"

	"github.com/aymanbagabas/go-udiff"
	"github.com/aymanbagabas/go-udiff/lcs"

	"github.com/troupekeeper/troupe/messages/text"
)

// Line is one line of a diff.
type Line struct {
	// Kind is "same", "deleted", "added", "changed" (some parts are deleted and others added), "skipped" (Count unchanged lines)
	// or "omitted" (the rest of the diff is too large to show).
	Kind  string `json:"kind"`
	Count int    `json:"count,omitempty"`
	Parts []Part `json:"parts,omitempty"`
}

// Part is a piece of a line.
type Part struct {
	Kind string `json:"kind,omitempty"` // "", "deleted" or "added"
	Text string `json:"text"`
}

const (
	same    = "same"
	changed = "changed"
	deleted = "deleted"
	added   = "added"
	skipped = "skipped"
	omitted = "omitted"

	contextLines = 3        // unchanged lines shown around a change
	maxWords     = 2000     // longer lines are not compared word by word
	maxShown     = 64 << 10 // maximum bytes of one line in a diff
	maxSame      = 240      // maximum run of unchanged characters that is shown

	maxComparedLines = 100_000   // texts with more lines are neither compared nor merged
	maxDiffLines     = 2000      // maximum lines in a diff
	maxDiffBytes     = 512 << 10 // maximum size of a diff
	partOverhead     = 32        // bytes that each part counts in addition to its text
)

// difference returns the diff between two texts, with context lines. It returns nil if they are equal.
func difference(before, after string) []Line {
	if before == after {
		return nil
	}
	if tooManyLines(before, after) {
		return []Line{{Kind: omitted}}
	}
	a, b := splitLines(before), splitLines(after)
	var out diff
	at := 0
	keep := func(upto int, last bool) {
		lines := a[at:upto]
		head, tail := contextLines, contextLines
		if at == 0 {
			head = 0
		}
		if last {
			tail = 0
		}
		for i, line := range lines {
			switch {
			case i < head || i >= len(lines)-tail || len(lines) == head+tail+1:
				out.add(whole(same, line))
			case i == head:
				out.add(Line{Kind: skipped, Count: len(lines) - head - tail})
			}
		}
	}
	for _, d := range lcs.DiffLines(a, b) {
		keep(d.Start, false)
		out.replace(a[d.Start:d.End], b[d.ReplStart:d.ReplEnd])
		at = d.End
	}
	keep(len(a), true)
	return out.lines
}

// splitLines splits text after each newline. The newlines are kept, so that a missing final newline counts as a difference.
func splitLines(text string) []string {
	return slices.Collect(strings.Lines(text))
}

func whole(kind, line string) Line {
	text := shown(line)
	if kind == same {
		text = elided(text)
	}
	return Line{Kind: kind, Parts: []Part{{Text: text}}}
}

// elided omits the middle of a long unchanged text, so that changes in long lines are easy to find.
func elided(text string) string {
	runes := []rune(text)
	if len(runes) <= maxSame {
		return text
	}
	return string(runes[:maxSame/2]) + " … " + string(runes[len(runes)-maxSame/2:])
}

func shown(line string) string {
	return text.Shorten(strings.TrimSuffix(line, "\n"), maxShown)
}

// diff collects the lines of a diff, up to the amount that a page can draw.
type diff struct {
	lines []Line
	bytes int
	full  bool // the last line is of the kind omitted
}

func (d *diff) add(line Line) {
	if d.full {
		return
	}
	for _, part := range line.Parts {
		d.bytes += partOverhead + len(part.Text)
	}
	if d.full = len(d.lines) == maxDiffLines || d.bytes > maxDiffBytes; d.full {
		line = Line{Kind: omitted}
	}
	d.lines = append(d.lines, line)
}

// replace adds the diff lines for a block that replaces another. Two similar lines are merged into one line with inline changes.
func (d *diff) replace(before, after []string) {
	done := 0
	flush := func(upto int) {
		for i := done; i < min(upto, len(before)) && !d.full; i++ {
			d.add(whole(deleted, before[i]))
		}
		for i := done; i < min(upto, len(after)) && !d.full; i++ {
			d.add(whole(added, after[i]))
		}
		done = upto
	}
	for i := 0; i < min(len(before), len(after), maxDiffLines) && !d.full; i++ {
		if parts := splitWords(before[i], after[i]); parts != nil {
			flush(i)
			d.add(Line{Kind: changed, Parts: parts})
			done = i + 1
		}
	}
	flush(max(len(before), len(after)))
}

// tooManyLines reports whether any of the texts is too long to compare line by line.
func tooManyLines(texts ...string) bool {
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Count(text, "\n") > maxComparedLines })
}

var word = regexp.MustCompile(`[\pL\pN_]+|\s+|.`)

// lineEnd marks a final newline that was added or removed.
const lineEnd = "↵"

// splitWords returns the word-level diff of two lines, or nil if they are too different to be shown as one line.
func splitWords(before, after string) (parts []Part) {
	ended := strings.HasSuffix(before, "\n")
	before, after = strings.TrimSuffix(before, "\n"), strings.TrimSuffix(after, "\n")
	switch {
	case len(before) > maxShown, len(after) > maxShown:
		return nil
	case before == after && ended:
		return []Part{{"", elided(before)}, {deleted, lineEnd}}
	case before == after:
		return []Part{{"", elided(before)}, {added, lineEnd}}
	}
	a, b := word.FindAllString(before, maxWords+1), word.FindAllString(after, maxWords+1)
	if len(a) > maxWords || len(b) > maxWords {
		return nil
	}
	at, common := 0, 0
	add := func(kind string, list []string) {
		if text := strings.Join(list, ""); text != "" {
			if kind == "" {
				common += len(strings.TrimSpace(text))
				text = elided(text)
			}
			parts = append(parts, Part{kind, text})
		}
	}
	for _, d := range lcs.DiffLines(a, b) {
		add("", a[at:d.Start])
		add(deleted, a[d.Start:d.End])
		add(added, b[d.ReplStart:d.ReplEnd])
		at = d.End
	}
	add("", a[at:])
	if 3*common < min(len(before), len(after)) {
		return nil
	}
	return parts
}

// merged performs a three-way merge. ok is false if both sides changed the same or adjacent lines, or if a text has too many lines.
func merged(base, mine, theirs string) (text string, ok bool) {
	if tooManyLines(base, mine, theirs) {
		return "", false
	}
	x, y := udiff.Lines(base, mine), udiff.Lines(base, theirs)
	for _, one := range x {
		for _, other := range y {
			if one != other && one.Start <= other.End && other.Start <= one.End {
				return "", false
			}
		}
	}
	edits, ok := udiff.Merge(x, y)
	if !ok {
		return "", false
	}
	text, err := udiff.Apply(base, edits)
	return text, err == nil
}

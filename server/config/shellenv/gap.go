package shellenv

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Kind classifies a Gap.
type Kind int

// The gaps of the first two kinds occur inside values. The others concern a whole statement and are returned by Shell.Skipped.
const (
	Unknown     Kind = iota // text or a condition that only a running shell could compute
	Unset                   // a variable that neither the environment nor any file defines; a shell would insert nothing
	Command                 // a command that was not run and cannot change a variable
	MissingFile             // a sourced file that does not exist; a shell would continue without it
	BadSyntax               // the rest of a file, from a syntax error on
	Opaque                  // a statement that could set any variable
)

// Gap describes a part of a file that was not evaluated.
type Gap struct {
	Kind   Kind
	File   string
	Line   int    // 1-based; 0 if the gap is the whole file
	Reason string // a clause for messages, which never contains the value of a variable
	Text   string // the source text, variable name or path; it may contain secrets
}

// Placeholders are the runes of Unicode's Supplementary Private Use Area A, in the order of Shell.gaps.
const (
	firstPlaceholder = 0xF0000
	maxGaps          = 0xFFFE
)

// at returns a gap at the position of node in the current file.
func (s *Shell) at(node syntax.Node, kind Kind, reason string) Gap {
	gap := Gap{Kind: kind, File: s.script.path, Line: s.line(node), Reason: reason}
	if from, to := node.Pos().Offset(), node.End().Offset(); from <= to && to <= uint(len(s.script.text)) {
		gap.Text = s.script.text[from:to]
	}
	return gap
}

// placeholder records a gap and returns the text that represents it in a value.
func (s *Shell) placeholder(gap Gap) string {
	if len(s.gaps) < maxGaps {
		s.gaps = append(s.gaps, gap)
	} else {
		s.steps = maxSteps
	}
	return string(rune(firstPlaceholder + len(s.gaps) - 1))
}

func (s *Shell) unknown(node syntax.Node, reason string) string {
	return s.placeholder(s.at(node, Unknown, reason))
}

func (s *Shell) gapOf(r rune) (Gap, bool) {
	if i := int(r) - firstPlaceholder; i >= 0 && i < len(s.gaps) {
		return s.gaps[i], true
	}
	return Gap{}, false
}

// Find returns the first gap of a kind in value, and its byte offset. The offset is -1 if there is no such gap.
func (s *Shell) Find(value string, kind Kind) (Gap, int) {
	for i, r := range value {
		if gap, ok := s.gapOf(r); ok && gap.Kind == kind {
			return gap, i
		}
	}
	return Gap{}, -1
}

// Without returns value without the placeholders of a kind.
func (s *Shell) Without(value string, kind Kind) string {
	if !s.has(value, kind) {
		return value
	}
	return strings.Map(func(r rune) rune {
		if gap, ok := s.gapOf(r); ok && gap.Kind == kind {
			return -1
		}
		return r
	}, value)
}

func (s *Shell) has(value string, kind Kind) bool {
	_, i := s.Find(value, kind)
	return i >= 0
}

// complete reports whether value has no gap of either kind.
func (s *Shell) complete(value string) bool { return !s.has(value, Unknown) && !s.has(value, Unset) }

// skip records a statement that was not evaluated.
func (s *Shell) skip(gap Gap) {
	if !s.seen[gap] {
		s.seen[gap] = true
		s.skipped = append(s.skipped, gap)
	}
}

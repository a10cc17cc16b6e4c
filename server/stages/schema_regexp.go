package stages

import (
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// meteredRegexp matches a pattern and charges for the instructions that it executes. Package regexp does not report its work, and the
// worst case, each instruction for each byte, is a hundred times the usual work for patterns with counted repetitions.
//
// It simulates the pattern's automaton (Thompson's algorithm), and is not safe for concurrent use.
type meteredRegexp struct {
	text     string
	prog     *syntax.Prog
	anchored bool // a match must start at the beginning of the text
	budget   *budget

	position    uint64   // counts the positions of all texts so far
	visited     []uint64 // for each instruction, the position at which it last ran
	stack, next []uint32 // instructions to run at this position and at the next
}

// instructionsPerUnit is the number of instructions that cost 1.
const instructionsPerUnit = 2

// String implements jsonschema.Regexp.
func (r *meteredRegexp) String() string { return r.text }

// MatchString implements jsonschema.Regexp.
func (r *meteredRegexp) MatchString(s string) bool {
	r.next = r.next[:0]
	for at, before := 0, rune(-1); ; {
		current, width := rune(-1), 0
		if at < len(s) {
			current, width = utf8.DecodeRuneInString(s[at:])
		}
		if at == 0 || !r.anchored {
			r.next = append(r.next, uint32(r.prog.Start))
		}
		matched, work := r.advance(before, current)
		r.budget.charge(1 + work/instructionsPerUnit)
		if matched || width == 0 || r.anchored && len(r.next) == 0 {
			return matched
		}
		at, before = at+width, current
	}
}

// advance runs the instructions in r.next between two characters, of which -1 stands for an end of the text. It leaves the instructions for
// the following position in r.next.
func (r *meteredRegexp) advance(before, current rune) (matched bool, work int) {
	r.position++
	stack, next := r.next, r.stack[:0]
	for len(stack) > 0 && !matched {
		pc := stack[len(stack)-1]
		stack, work = stack[:len(stack)-1], work+1
		if r.visited[pc] == r.position {
			continue
		}
		r.visited[pc] = r.position
		switch inst := &r.prog.Inst[pc]; inst.Op {
		case syntax.InstMatch:
			matched = true
		case syntax.InstAlt, syntax.InstAltMatch:
			stack = append(stack, inst.Out, inst.Arg)
		case syntax.InstNop, syntax.InstCapture:
			stack = append(stack, inst.Out)
		case syntax.InstEmptyWidth:
			if inst.MatchEmptyWidth(before, current) {
				stack = append(stack, inst.Out)
			}
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			if current >= 0 && inst.MatchRune(current) { // the compiler also gives the ranges for "any character"
				next = append(next, inst.Out)
			}
		case syntax.InstFail:
		}
	}
	r.stack, r.next = stack, next
	return matched, work
}

// compileRegexp compiles a pattern of a schema, or a value with the format "regex".
func (b *budget) compileRegexp(text string) (jsonschema.Regexp, error) {
	// The parser copies a table for each Unicode class, and visits each character of a case-insensitive range.
	b.charge(step*(10+len(text)/2) + 250*step*(strings.Count(text, `\p`)+strings.Count(text, `\P`)))
	if foldsWideRanges(text) {
		for range strings.Count(text, "-") {
			b.charge(20_000 * step)
		}
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	b.charge(programSize(tree) * step / 2)
	prog, err := syntax.Compile(tree.Simplify())
	if err != nil {
		return nil, err
	}
	anchored := prog.StartCond()&syntax.EmptyBeginText != 0
	return &meteredRegexp{text: text, prog: prog, anchored: anchored, budget: b, visited: make([]uint64, len(prog.Inst))}, nil
}

// foldsWideRanges reports whether a pattern may contain a case-insensitive range that extends beyond Latin-1.
func foldsWideRanges(text string) bool {
	if !strings.Contains(text, `\x{`) && !strings.ContainsFunc(text, func(r rune) bool { return r > 0xff }) {
		return false
	}
	return slices.ContainsFunc(strings.Split(text, "(?")[1:], func(group string) bool {
		return strings.HasPrefix(strings.TrimLeft(group, "msU"), "i")
	})
}

// programSize estimates the number of instructions that a pattern compiles to.
func programSize(re *syntax.Regexp) int {
	size := 1
	if re.Op == syntax.OpLiteral {
		size = len(re.Rune)
	}
	for _, sub := range re.Sub {
		size += programSize(sub)
	}
	if re.Op == syntax.OpRepeat {
		size *= max(re.Min, re.Max, 1)
	}
	return size
}

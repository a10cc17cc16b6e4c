package shellenv

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/pattern"
	"mvdan.cc/sh/v3/syntax"
)

// test evaluates the arguments of the command test.
func (s *Shell) test(args []string) status {
	if i := slices.Index(args, "-o"); i > 0 && !slices.Contains(args, "(") {
		return s.test(args[:i]).or(s.test(args[i+1:]))
	}
	if i := slices.Index(args, "-a"); i > 0 && !slices.Contains(args, "(") {
		return s.test(args[:i]).and(s.test(args[i+1:]))
	}
	switch {
	case len(args) == 0:
		return failure
	case len(args) == 1:
		return s.unary("-n", args[0])
	case args[0] == "!":
		return s.test(args[1:]).not()
	case len(args) == 2:
		return s.unary(args[0], args[1])
	case len(args) == 3:
		return s.compare(args[0], args[1], args[2])
	}
	return maybe
}

// testExpr evaluates the expression in [[ ]].
func (s *Shell) testExpr(expr syntax.TestExpr) status {
	switch e := expr.(type) {
	case *syntax.Word:
		return s.unary("-n", s.word(e))
	case *syntax.ParenTest:
		return s.testExpr(e.X)
	case *syntax.UnaryTest:
		if e.Op == syntax.TsNot {
			return s.testExpr(e.X).not()
		}
		if operand, ok := e.X.(*syntax.Word); ok {
			return s.unary(e.Op.String(), s.word(operand))
		}
	case *syntax.BinaryTest:
		left, _ := e.X.(*syntax.Word)
		right, _ := e.Y.(*syntax.Word)
		switch op := e.Op.String(); {
		case op == "&&":
			return s.testExpr(e.X).and(s.testExpr(e.Y))
		case op == "||":
			return s.testExpr(e.X).or(s.testExpr(e.Y))
		case left == nil || right == nil:
		case op == "=" || op == "==":
			return s.match(s.word(left), right)
		case op == "!=":
			return s.match(s.word(left), right).not()
		default:
			return s.compare(s.word(left), op, s.word(right))
		}
	}
	return maybe
}

func (s *Shell) unary(op, operand string) status {
	switch op {
	case "-z":
		return s.unary("-n", operand).not()
	case "-n":
		if s.has(operand, Unknown) {
			return maybe
		}
		return statusOf(s.Without(operand, Unset) != "")
	case "-e", "-f", "-d", "-r", "-s", "-x":
		return s.fileTest(op, operand)
	}
	return maybe
}

// fileTest checks a file. The result is undecided if this process lacks a permission, because the start script may have had it.
func (s *Shell) fileTest(op, path string) status {
	if s.Without(path, Unset) == "" {
		return failure
	}
	if s.options.ReadFile == nil || !s.complete(path) || !s.complete(s.locate(path)) {
		return maybe
	}
	info, err := os.Stat(s.locate(path))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return failure
	case err != nil:
		return maybe
	case op == "-f":
		return statusOf(info.Mode().IsRegular())
	case op == "-d":
		return statusOf(info.IsDir())
	case op == "-s":
		return statusOf(info.Size() > 0)
	case op == "-x":
		return statusOf(info.Mode()&0o111 != 0)
	}
	return success
}

func (s *Shell) compare(left, op, right string) status {
	if s.has(left+right, Unknown) {
		return maybe
	}
	left, right = s.Without(left, Unset), s.Without(right, Unset)
	switch op {
	case "=", "==":
		return statusOf(left == right)
	case "!=":
		return statusOf(left != right)
	}
	a, errA := strconv.Atoi(strings.TrimSpace(left))
	b, errB := strconv.Atoi(strings.TrimSpace(right))
	result, ok := map[string]bool{"-eq": a == b, "-ne": a != b, "-lt": a < b, "-le": a <= b, "-gt": a > b, "-ge": a >= b}[op]
	if errA != nil || errB != nil || !ok {
		return maybe
	}
	return statusOf(result)
}

// match reports whether subject matches a shell pattern.
func (s *Shell) match(subject string, word *syntax.Word) status {
	text := s.withLibrary(word, func(config *expand.Config) (string, error) { return expand.Pattern(config, word) })
	if text == "*" {
		return success
	}
	expr, err := pattern.Regexp(text, pattern.EntireString)
	if err != nil || s.has(subject+text, Unknown) {
		return maybe
	}
	matches, err := regexp.MatchString(expr, s.Without(subject, Unset))
	if err != nil {
		return maybe
	}
	return statusOf(matches)
}

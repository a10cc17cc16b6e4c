package shellenv

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// Limits that stop files which loop, recurse or double a value repeatedly.
const (
	maxSteps     = 50000 // statements, plus one for every bytesPerStep bytes that are read or expanded
	bytesPerStep = 128
	maxDepth     = 32 // nested files and function calls
)

// Options connects a Shell to its surroundings.
type Options struct {
	// Lookup returns a variable of the environment.
	Lookup func(name string) (value string, ok bool)
	// ReadFile reads a file. If it is nil, the shell has no access to the file system.
	ReadFile func(path string) ([]byte, error)
	// Args holds $0, $1 and so on.
	Args []string
	// UnitSyntax also accepts NAME=-a -b without quotes, as an EnvironmentFile of systemd does.
	UnitSyntax bool
	// PlainOnly skips compound commands, and assignments that need more than $NAME and ${NAME:-default}.
	PlainOnly bool
}

// Variable is a variable that a file has assigned or unset.
type Variable struct {
	Value string // may contain placeholders
	File  string // location of the last assignment
	unset bool
}

// Shell holds the state that sourced files share.
type Shell struct {
	options   Options
	vars      map[string]Variable
	declared  map[string]bool // names that a file assigns, even if only in a branch that is not taken
	functions map[string]function
	gaps      []Gap
	skipped   []Gap
	seen      map[Gap]bool

	script script
	frame  *frame
	output *strings.Builder // standard output inside a command substitution, otherwise nil
	jump   jump
	steps  int
	depth  int
}

// script is the text that is being evaluated.
type script struct {
	path, text string
	evalLine   int // line of the eval command that produced the text, or 0
}

type function struct {
	body   *syntax.Stmt
	script script
}

// frame is one sourced file or function call.
type frame struct {
	args     []string
	shadowed map[string]*Variable // values to restore for local variables; nil if the name had no value
	pending  []outcome            // jumps whose target has not been reached
}

// New creates a shell in which no file has been sourced.
func New(options Options) *Shell {
	return &Shell{
		options: options, vars: map[string]Variable{}, declared: map[string]bool{}, functions: map[string]function{},
		seen: map[Gap]bool{}, frame: &frame{args: options.Args},
	}
}

// Source evaluates text as the content of the file at path.
func (s *Shell) Source(path string, text []byte) {
	s.source(path, text, s.frame.args)
	if s.steps >= maxSteps {
		s.skip(Gap{Kind: Opaque, File: path, Reason: "the file takes too many steps to evaluate"})
	}
}

// Variables returns the variables that the files have assigned or unset. The caller must not modify the map.
func (s *Shell) Variables() map[string]Variable { return s.vars }

// Skipped returns the statements that were not evaluated, in the order in which they were reached.
func (s *Shell) Skipped() []Gap { return s.skipped }

func (s *Shell) source(path string, str []byte, args []string) status {
	// Editors show a carriage return as the end of a line, so a comment must not hide the text after it.
	decoded := strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(textfile.ToUTF8(str)))
	return s.inFrame(script{path: path, text: decoded}, args, s.runScript)
}

// runScript parses and evaluates the current script. As in a shell, the statements before a syntax error take effect.
func (s *Shell) runScript() status {
	s.steps += len(s.script.text) / bytesPerStep
	var stmts []*syntax.Stmt
	var rest syntax.Pos
	var failure error
	for stmt, err := range syntax.NewParser().StmtsSeq(strings.NewReader(s.script.text)) {
		if failure = err; err != nil {
			break
		}
		stmts, rest = append(stmts, stmt), stmt.End()
		syntax.Walk(stmt, func(node syntax.Node) bool {
			if assign, ok := node.(*syntax.Assign); ok && assign.Name != nil {
				s.declared[assign.Name.Value] = true
			}
			return true
		})
	}
	result := s.list(stmts)
	if failure != nil && s.jump == noJump {
		text := strings.TrimLeft(s.script.text[min(int(rest.Offset()), len(s.script.text)):], " \t\n")
		line := 1 + strings.Count(s.script.text[:len(s.script.text)-len(text)], "\n")
		if parse, ok := errors.AsType[syntax.ParseError](failure); ok {
			line = max(line, int(parse.Pos.Line()))
		}
		if s.script.evalLine > 0 {
			line = s.script.evalLine
		}
		s.skip(Gap{Kind: BadSyntax, File: s.script.path, Line: line, Reason: "the shell syntax is invalid", Text: text})
	}
	return result
}

// inFrame evaluates the body of a file or function.
func (s *Shell) inFrame(sc script, args []string, body func() status) status {
	if s.depth++; s.depth > maxDepth {
		s.steps = maxSteps
	}
	outerScript, outerFrame := s.script, s.frame
	s.script, s.frame = sc, &frame{args: args, shadowed: map[string]*Variable{}}
	result := body()
	if s.land(returnJump, 0) {
		result = maybe
	}
	for name, outer := range s.frame.shadowed {
		if delete(s.vars, name); outer != nil {
			s.vars[name] = *outer
		}
	}
	s.script, s.frame = outerScript, outerFrame
	s.depth--
	return result
}

func (s *Shell) line(node syntax.Node) int {
	if s.script.evalLine > 0 {
		return s.script.evalLine
	}
	return max(1, int(node.Pos().Line()))
}

var (
	errNoFiles    = errors.New("files are not available")
	errNotRegular = errors.New("not a regular file")
)

// Resolve returns the path under which a file can be opened. A path such as bin/../conf is shortened if it does not exist as written,
// because the directory of the start scripts may have been removed.
func Resolve(path string) string {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) && strings.Contains(path, "/../") {
		return filepath.Clean(path)
	}
	return path
}

// locate resolves a path relative to the directory of the last cd command.
func (s *Shell) locate(path string) string {
	if dir, changed := s.vars["PWD"]; changed && !filepath.IsAbs(path) {
		path = dir.Value + "/" + path
	}
	return Resolve(path)
}

// read returns the content of a file. It does not open pipes and devices, which could block.
func (s *Shell) read(path string) ([]byte, error) {
	if s.options.ReadFile == nil {
		return nil, errNoFiles
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() && path != os.DevNull {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errNotRegular}
	}
	text, err := s.options.ReadFile(path)
	s.steps += len(text) / bytesPerStep
	return text, err
}

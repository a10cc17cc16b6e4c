package shellenv

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

const notComputed = "the value can be computed only by a running shell"

// volatile lists the variables that a shell sets itself and that differ between runs or users.
var volatile = strings.Fields("? $ ! - RANDOM SECONDS UID EUID PPID BASHPID BASH_VERSION HOSTTYPE MACHTYPE")

// get returns a variable or positional parameter.
func (s *Shell) get(node syntax.Node, name string) (value string, ok bool) {
	if v, assigned := s.vars[name]; assigned {
		return v.Value, !v.unset
	}
	args := s.frame.args
	if i, err := strconv.Atoi(name); err == nil {
		if i >= 0 && i < len(args) {
			return args[i], true
		}
		return "", false
	}
	switch {
	case name == "BASH_SOURCE":
		return s.script.path, true
	case name == "#":
		return strconv.Itoa(max(0, len(args)-1)), true
	case name == "@" || name == "*":
		return strings.Join(args[min(1, len(args)):], " "), true
	case slices.Contains(volatile, name):
		return s.unknown(node, notComputed), true
	}
	return s.options.Lookup(name)
}

func (s *Shell) set(node syntax.Node, name, value string) {
	if s.options.PlainOnly && s.has(value, Unknown) {
		s.skip(s.at(node, Opaque, notComputed))
		return
	}
	s.vars[name] = Variable{Value: value, File: s.script.path}
}

// word expands a word without splitting it.
func (s *Shell) word(word *syntax.Word) string {
	if word == nil {
		return ""
	}
	return s.parts(word.Parts, false)
}

func (s *Shell) parts(parts []syntax.WordPart, quoted bool) string {
	var b strings.Builder
	for _, part := range parts {
		if s.steps >= maxSteps {
			break
		}
		text := s.part(part, quoted)
		s.steps += len(text) / bytesPerStep
		b.WriteString(text)
	}
	return b.String()
}

func (s *Shell) part(part syntax.WordPart, quoted bool) string {
	switch p := part.(type) {
	case *syntax.DblQuoted:
		return s.parts(p.Parts, true)
	case *syntax.ParamExp:
		if text, ok := s.parameter(p, quoted); ok {
			return text
		}
	}
	switch p := part.(type) {
	case *syntax.ParamExp, *syntax.CmdSubst, *syntax.ArithmExp:
		if s.options.PlainOnly {
			return s.unknown(p, notComputed)
		}
	}
	switch p := part.(type) {
	case *syntax.CmdSubst:
		return s.substitute(p)
	case *syntax.ArithmExp:
		return s.arithmetic(p, p.X)
	}
	word := &syntax.Word{Parts: []syntax.WordPart{part}}
	if quoted {
		word.Parts = []syntax.WordPart{&syntax.DblQuoted{Parts: word.Parts}}
	}
	return s.withLibrary(part, func(config *expand.Config) (string, error) { return expand.AssignValue(config, word) })
}

// parameter expands the forms that copy a value together with its gaps: $NAME and ${NAME:-default}. It returns false for other forms.
// An array is stored as its elements joined by spaces, so only ${NAME[@]} and ${NAME[*]} are known.
func (s *Shell) parameter(p *syntax.ParamExp, quoted bool) (string, bool) {
	if p.Param == nil || p.Excl || p.Length || p.Slice != nil || p.Repl != nil {
		return "", false
	}
	name := p.Param.Value
	if index, _ := p.Index.(*syntax.Word); p.Index != nil && name != "BASH_SOURCE" &&
		(index == nil || index.Lit() != "@" && index.Lit() != "*") {
		return s.unknown(p, notComputed), true
	}
	value, ok := s.get(p, name)
	switch {
	case p.Exp == nil && !ok && !s.declared[name] && syntax.ValidName(name):
		gap := s.at(p, Unset, "the variable "+name+" is not set")
		gap.Text = name
		return s.placeholder(gap), true
	case p.Exp == nil:
		return value, true
	case p.Exp.Op != syntax.DefaultUnset && p.Exp.Op != syntax.DefaultUnsetOrNull:
		return "", false
	case ok && (p.Exp.Op == syntax.DefaultUnset || s.Without(value, Unset) != ""):
		return value, true
	case p.Exp.Word == nil:
		return "", true
	}
	return s.parts(p.Exp.Word.Parts, quoted), true
}

// arithmetic evaluates an expression. If an operand is unknown, so is the result.
func (s *Shell) arithmetic(node syntax.Node, expr syntax.ArithmExpr) string {
	if expr == nil {
		return "0"
	}
	return s.withLibrary(node, func(config *expand.Config) (string, error) {
		n, err := expand.Arithm(config, expr)
		return strconv.Itoa(n), err
	})
}

// withLibrary runs an expansion of the package expand, which treats placeholders as ordinary text. If the expansion uses an unknown
// value, the result ends with that value's placeholder.
func (s *Shell) withLibrary(node syntax.Node, run func(*expand.Config) (string, error)) string {
	env := &environ{shell: s, node: node}
	text, err := run(&expand.Config{Env: env, CmdSubst: func(w io.Writer, cmd *syntax.CmdSubst) error {
		_, err := io.WriteString(w, env.use(s.substitute(cmd)))
		return err
	}})
	if err != nil {
		return s.unknown(node, notComputed)
	}
	return text + env.unknown
}

// environ presents the variables to the package expand.
type environ struct {
	shell   *Shell
	node    syntax.Node
	unknown string // placeholder of the first unknown value that was used
}

func (e *environ) use(value string) string {
	if _, i := e.shell.Find(value, Unknown); i >= 0 && e.unknown == "" {
		e.unknown = string([]rune(value[i:])[0])
	}
	return e.shell.Without(value, Unset)
}

func (e *environ) Get(name string) expand.Variable {
	value, ok := e.shell.get(e.node, name)
	if !ok {
		return expand.Variable{}
	}
	return expand.Variable{Set: true, Kind: expand.String, Str: e.use(value)}
}

// Each is called only for ${!PREFIX*}, whose result is unknown.
func (e *environ) Each(func(string, expand.Variable) bool) {
	e.use(e.shell.unknown(e.node, notComputed))
}

func (e *environ) Set(name string, v expand.Variable) error {
	e.shell.set(e.node, name, v.String()+e.unknown)
	return nil
}

// substitute returns the output of a command substitution.
func (s *Shell) substitute(cmd *syntax.CmdSubst) string {
	outer := s.output
	s.output = &strings.Builder{}
	s.subshell(cmd.Stmts)
	text := strings.TrimRight(s.output.String(), "\n")
	s.output = outer
	return text
}

// fields expands the arguments of a command. A word is split at whitespace if it contains an unquoted expansion or is "${NAME[@]}".
func (s *Shell) fields(words []*syntax.Word) []string {
	var fields []string
	for _, word := range words {
		var split, glob bool
		for _, part := range word.Parts {
			switch p := part.(type) {
			case *syntax.ParamExp, *syntax.CmdSubst:
				split = true
			case *syntax.DblQuoted:
				text := s.at(p, Unknown, "").Text
				split = split || text == `"$@"` || strings.HasSuffix(text, `[@]}"`)
			case *syntax.Lit:
				glob = glob || strings.ContainsAny(p.Value, "*?")
			}
		}
		text := s.word(word)
		switch {
		case glob:
			fields = append(fields, s.glob(word, text)...)
		case !split:
			fields = append(fields, text)
		case s.Without(text, Unset) != "":
			fields = append(fields, strings.Fields(text)...)
		}
	}
	return fields
}

// glob expands a pattern in the last element of a path. As in a shell, a pattern without matches remains as it is.
func (s *Shell) glob(node syntax.Node, pattern string) []string {
	dir, name := filepath.Split(pattern)
	if s.options.ReadFile == nil || !s.complete(pattern) || strings.ContainsAny(dir, "*?[") {
		return []string{pattern + s.unknown(node, notComputed)}
	}
	entries, err := os.ReadDir(s.locate(dir + "."))
	if err != nil && !os.IsNotExist(err) {
		return []string{pattern + s.unknown(node, "the directory cannot be read")}
	}
	var paths []string
	for _, entry := range entries {
		if ok, _ := filepath.Match(name, entry.Name()); ok && (entry.Name()[0] != '.' || name[0] == '.') {
			paths = append(paths, dir+entry.Name())
		}
	}
	if paths == nil {
		return []string{pattern}
	}
	return paths
}

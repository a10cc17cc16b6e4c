package shellenv

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

const notExecuted = "the value depends on a command, and Troupe does not run commands"

func (s *Shell) assign(a *syntax.Assign) {
	value := s.word(a.Value)
	if a.Array != nil {
		for _, element := range a.Array.Elems {
			value += " " + s.word(element.Value)
		}
	}
	if a.Append || a.Index != nil {
		old, _ := s.get(a, a.Name.Value)
		if a.Index != nil {
			old += " "
		}
		value = old + value
	}
	s.set(a, a.Name.Value, value)
}

// declare evaluates export, local, readonly, declare and typeset.
func (s *Shell) declare(clause *syntax.DeclClause) status {
	for _, a := range clause.Args {
		if a.Name == nil {
			s.declareComputed(clause, a.Value)
			continue
		}
		if name := a.Name.Value; clause.Variant.Value == "local" {
			if _, saved := s.frame.shadowed[name]; !saved {
				s.frame.shadowed[name] = nil
				if outer, ok := s.vars[name]; ok {
					s.frame.shadowed[name] = &outer
				}
			}
			if a.Naked {
				s.set(a, name, "")
			}
		}
		if !a.Naked {
			s.assign(a)
		}
	}
	return success
}

// declareComputed evaluates an argument of export that is an option, is quoted as a whole, or results from an expansion.
func (s *Shell) declareComputed(clause *syntax.DeclClause, word *syntax.Word) {
	for _, field := range s.fields([]*syntax.Word{word}) {
		switch name, value, assigns := strings.Cut(field, "="); {
		case s.has(name, Unknown), field == "-n" && clause.Variant.Value != "export":
			s.skip(s.at(clause, Opaque, "the name of the variable can be computed only by a running shell"))
		case assigns && syntax.ValidName(name):
			s.set(clause, name, value)
		case assigns:
			s.skip(s.at(clause, BadSyntax, "the value contains spaces but is not quoted"))
		}
	}
}

func (s *Shell) call(call *syntax.CallExpr) status {
	args := s.fields(call.Args)
	if len(args) == 0 {
		gaps := len(s.gaps)
		for _, a := range call.Assigns {
			s.assign(a)
		}
		if slices.ContainsFunc(s.gaps[gaps:], func(gap Gap) bool { return gap.Kind == Unknown }) {
			return maybe // The status is that of the last command substitution.
		}
		return success
	}
	if len(call.Assigns) > 0 && strings.HasPrefix(args[0], "-") {
		return s.unquotedValue(call, args)
	}
	if f, ok := s.functions[args[0]]; ok {
		args[0], _ = s.get(call, "0")
		return s.inFrame(f.script, args, func() status { return s.statement(f.body) })
	}
	if len(args) > 1 && (args[0] == "builtin" || args[0] == "command") && !strings.HasPrefix(args[1], "-") {
		args = args[1:]
	}
	return s.builtin(call, args[0], args[1:])
}

// unquotedValue evaluates NAME=-a -b, which a shell rejects as the unknown command -b.
func (s *Shell) unquotedValue(call *syntax.CallExpr, args []string) status {
	if !s.options.UnitSyntax {
		s.skip(s.at(call, BadSyntax, "the value contains spaces but is not quoted"))
		return failure
	}
	last := call.Assigns[len(call.Assigns)-1]
	s.set(last, last.Name.Value, s.word(last.Value)+" "+strings.Join(args, " "))
	return success
}

func (s *Shell) builtin(call *syntax.CallExpr, name string, args []string) status {
	switch name {
	case "true", ":", "set", "shopt":
	case "exit": // A script that exits starts no server, so only the runs that continue matter.
	case "false":
		return failure
	case "return":
		s.jump = returnJump
		if len(args) == 0 {
			return maybe
		}
		return s.compare(args[0], "-eq", "0")
	case "break":
		s.jump = breakJump
	case "continue":
		s.jump = continueJump
	case "shift":
		if len(s.frame.args) > 1 {
			s.frame.args = slices.Delete(slices.Clone(s.frame.args), 1, 2)
		}
	case "test":
		return s.test(args)
	case "[":
		return s.test(args[:max(0, len(args)-1)])
	case ".", "source":
		return s.include(call, args)
	case "eval":
		return s.eval(call, strings.Join(args, " "))
	case "unset":
		for _, arg := range args {
			if syntax.ValidName(arg) && args[0] != "-f" {
				s.set(call, arg, "")
				if v, ok := s.vars[arg]; ok && v.Value == "" {
					v.unset = true
					s.vars[arg] = v
				}
			}
		}
	case "read", "mapfile", "readarray", "getopts", "printf":
		return s.input(call, name, args)
	default:
		return s.utility(call, name, args)
	}
	return success
}

// input evaluates the commands that store their result in the variables which their arguments name.
func (s *Shell) input(call *syntax.CallExpr, name string, args []string) status {
	if name == "printf" {
		if len(args) < 2 || args[0] != "-v" {
			return s.notRun(call)
		}
		args = args[1:2]
	}
	for _, arg := range append(args, "REPLY", "MAPFILE") {
		if syntax.ValidName(arg) {
			s.set(call, arg, s.unknown(call, notExecuted))
		}
	}
	return maybe
}

// utility computes the output of the commands with which files usually build paths and load secrets.
func (s *Shell) utility(call *syntax.CallExpr, name string, args []string) status {
	options := ""
	for len(args) > 0 && slices.Contains([]string{"--", "-e", "-f", "-n", "-L", "-P"}, args[0]) {
		options, args = options+args[0], args[1:]
	}
	isPath := len(args) == 1 && s.complete(args[0])
	switch name = strings.TrimPrefix(strings.TrimPrefix(name, "/usr"), "/bin/"); {
	case name == "echo" && strings.Contains(options, "-n"):
		s.print(strings.Join(args, " "))
	case name == "echo":
		s.print(strings.Join(args, " ") + "\n")
	case name == "cat" && len(args) > 0 && options == "" && s.output != nil:
		return s.cat(call, args)
	case name == "dirname" && isPath:
		dir, _ := filepath.Split(strings.TrimRight(args[0], "/"))
		if trimmed := strings.TrimRight(dir, "/"); trimmed != "" {
			s.print(trimmed + "\n")
		} else {
			s.print(filepath.Dir(args[0]) + "\n")
		}
	case name == "basename" && isPath:
		s.print(filepath.Base(args[0]) + "\n")
	case name == "cd" && len(args) == 1:
		s.set(call, "PWD", filepath.Clean(s.locate(args[0])))
	case name == "pwd":
		dir, _ := s.get(call, "PWD")
		s.print(dir + "\n")
	case (name == "realpath" || name == "readlink" && options != "") && isPath && s.options.ReadFile != nil:
		path := s.locate(args[0])
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			path = resolved
		}
		s.print(path + "\n")
	case name == "hostname" && len(args) == 0 && options == "" && s.options.ReadFile != nil:
		host, err := os.Hostname()
		if err != nil {
			return s.notRun(call)
		}
		s.print(host + "\n")
	default:
		return s.notRun(call)
	}
	return success
}

func (s *Shell) print(text string) {
	if s.output != nil {
		s.output.WriteString(text)
	}
}

// notRun records a command whose output and exit status are unknown.
func (s *Shell) notRun(node syntax.Node) status {
	if s.output != nil {
		s.print(s.unknown(node, notExecuted))
	} else {
		s.skip(s.at(node, Command, "commands are not run"))
	}
	return maybe
}

func (s *Shell) cat(node syntax.Node, paths []string) status {
	for _, path := range paths {
		if !s.complete(path) || strings.HasPrefix(path, "-") {
			return s.notRun(node)
		}
		text, err := s.read(s.locate(path))
		if err != nil {
			s.print(s.unknown(node, "a file cannot be read ("+err.Error()+")"))
			return maybe
		}
		s.print(string(text))
	}
	return success
}

// include evaluates the command source.
func (s *Shell) include(call *syntax.CallExpr, args []string) status {
	if len(args) == 0 || s.has(args[0], Unknown) {
		s.skip(s.at(call, Opaque, "the path of the sourced file can be computed only by a running shell"))
		return maybe
	}
	path := s.locate(s.Without(args[0], Unset))
	text, err := s.read(path)
	unset, unsetAt := s.Find(args[0], Unset)
	missing := errors.Is(err, fs.ErrNotExist)
	switch {
	case err == nil && len(args) > 1:
		args[0], _ = s.get(call, "0")
		return s.source(path, text, args)
	case err == nil:
		return s.source(path, text, s.frame.args)
	case unsetAt >= 0:
		s.skip(s.at(call, Opaque, "the sourced file cannot be found because "+unset.Reason))
	case missing && !filepath.IsAbs(path):
		s.skip(s.at(call, Opaque, "the sourced file "+path+" is not in the working directory"))
	case missing:
		gap := s.at(call, MissingFile, "the sourced file "+path+" does not exist")
		gap.Text = filepath.Base(path)
		s.skip(gap)
		return failure
	default:
		s.skip(s.at(call, Opaque, "the sourced file cannot be read ("+err.Error()+")"))
	}
	return maybe
}

func (s *Shell) eval(call *syntax.CallExpr, text string) status {
	if s.has(text, Unknown) {
		s.skip(s.at(call, Opaque, "the argument of eval can be computed only by a running shell"))
		return maybe
	}
	return s.inFrame(script{path: s.script.path, text: s.Without(text, Unset), evalLine: s.line(call)}, s.frame.args, s.runScript)
}

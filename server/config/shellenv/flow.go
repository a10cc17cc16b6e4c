package shellenv

import (
	"maps"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// status is the exit status of a command, or the result of a condition.
type status int

const (
	success status = iota
	failure
	maybe
)

func statusOf(ok bool) status {
	if ok {
		return success
	}
	return failure
}

func (st status) not() status {
	if st == maybe {
		return maybe
	}
	return statusOf(st == failure)
}

func (st status) and(other status) status {
	if st == failure || other == failure {
		return failure
	}
	return max(st, other)
}

func (st status) or(other status) status { return st.not().and(other.not()).not() }

// jump is a pending transfer of control.
type jump int

const (
	noJump jump = iota
	continueJump
	breakJump
	returnJump
)

// outcome is the state at a jump that depends on a condition that could not be decided.
type outcome struct {
	vars      map[string]Variable
	condition string // placeholder
	jump      jump
}

const undecided = "the condition can be decided only by a running shell"

func (s *Shell) list(stmts []*syntax.Stmt) status {
	result := success
	for _, stmt := range stmts {
		if s.jump != noJump {
			break
		}
		result = s.statement(stmt)
	}
	return result
}

func (s *Shell) statement(stmt *syntax.Stmt) status {
	if s.steps++; s.steps >= maxSteps {
		return maybe
	}
	if stmt.Background || stmt.Coprocess || s.options.PlainOnly && s.skipCompound(stmt) {
		return s.notRun(stmt)
	}
	output := s.output
	defer func() { s.output = output }()
	for _, redirect := range stmt.Redirs {
		switch op := redirect.Op.String(); {
		case stmt.Cmd == nil && op == "<":
			return s.cat(stmt, []string{s.word(redirect.Word)})
		case strings.Contains(op, ">") && (redirect.N == nil || redirect.N.Value == "1"):
			s.output = nil
		}
	}
	result := s.command(stmt)
	if stmt.Negated {
		return result.not()
	}
	return result
}

// skipCompound reports whether stmt is a compound command, and if so records the statements inside it as skipped.
func (s *Shell) skipCompound(stmt *syntax.Stmt) bool {
	switch stmt.Cmd.(type) {
	case *syntax.CallExpr, *syntax.DeclClause:
		return false
	}
	syntax.Walk(stmt, func(node syntax.Node) bool {
		if inner, ok := node.(*syntax.Stmt); ok {
			s.notRun(inner)
		}
		return true
	})
	return true
}

func (s *Shell) command(stmt *syntax.Stmt) status {
	switch cmd := stmt.Cmd.(type) {
	case nil:
		return success
	case *syntax.CallExpr:
		return s.call(cmd)
	case *syntax.DeclClause:
		return s.declare(cmd)
	case *syntax.Block:
		return s.list(cmd.Stmts)
	case *syntax.Subshell:
		return s.subshell(cmd.Stmts)
	case *syntax.IfClause:
		return s.ifClause(cmd)
	case *syntax.CaseClause:
		return s.caseItems(cmd, s.word(cmd.Word), cmd.Items)
	case *syntax.ForClause:
		return s.forClause(cmd)
	case *syntax.WhileClause:
		if result := s.list(cmd.Cond); result == statusOf(cmd.Until) {
			return success
		}
		return s.unknownLoop(cmd, cmd.Do)
	case *syntax.BinaryCmd:
		return s.binary(cmd)
	case *syntax.TestClause:
		return s.testExpr(cmd.X)
	case *syntax.ArithmCmd:
		value := s.arithmetic(cmd, cmd.X)
		return s.compare(value, "-ne", "0")
	case *syntax.FuncDecl:
		if cmd.Name != nil {
			s.functions[cmd.Name.Value] = function{cmd.Body, s.script}
		}
		return success
	case *syntax.TimeClause:
		if cmd.Stmt != nil {
			return s.statement(cmd.Stmt)
		}
	case *syntax.LetClause:
		for _, expr := range cmd.Exprs {
			s.arithmetic(cmd, expr)
		}
		return maybe
	}
	return s.notRun(stmt)
}

func (s *Shell) subshell(stmts []*syntax.Stmt) status {
	vars := s.vars
	s.vars = maps.Clone(vars)
	result := s.inFrame(s.script, s.frame.args, func() status { return s.list(stmts) })
	s.vars = vars
	return result
}

func (s *Shell) binary(cmd *syntax.BinaryCmd) status {
	if cmd.Op != syntax.AndStmt && cmd.Op != syntax.OrStmt {
		return s.notRun(cmd) // The commands of a pipeline run in subshells.
	}
	first := s.statement(cmd.X)
	if s.jump != noJump {
		return first
	}
	second := func() status { return s.statement(cmd.Y) }
	if cmd.Op == syntax.AndStmt {
		return s.branch(cmd, first, second, func() status { return failure })
	}
	return s.branch(cmd, first, func() status { return success }, second)
}

func (s *Shell) ifClause(clause *syntax.IfClause) status {
	if clause == nil {
		return success
	}
	return s.branch(clause, s.list(clause.Cond),
		func() status { return s.list(clause.Then) }, func() status { return s.ifClause(clause.Else) })
}

func (s *Shell) caseItems(clause *syntax.CaseClause, subject string, items []*syntax.CaseItem) status {
	if len(items) == 0 {
		return success
	}
	matches := failure
	for _, pattern := range items[0].Patterns {
		matches = matches.or(s.match(subject, pattern))
	}
	rest := func() status { return s.caseItems(clause, subject, items[1:]) }
	return s.branch(clause, matches, func() status {
		if items[0].Op != syntax.Break {
			s.skip(s.at(clause, Opaque, "case items that end with ;& or ;;& are not supported"))
		}
		return s.list(items[0].Stmts)
	}, rest)
}

func (s *Shell) forClause(clause *syntax.ForClause) status {
	loop, ok := clause.Loop.(*syntax.WordIter)
	if !ok {
		return s.unknownLoop(clause, clause.Do)
	}
	items := s.fields(loop.Items)
	if !loop.InPos.IsValid() && len(s.frame.args) > 0 {
		items = s.frame.args[1:]
	}
	outer := len(s.frame.pending)
	for _, item := range items {
		s.set(loop, loop.Name.Value, item)
		if s.has(item, Unknown) {
			s.unknownLoop(clause, clause.Do)
		} else {
			s.list(clause.Do)
		}
		if s.land(continueJump, outer); s.jump != noJump {
			break
		}
	}
	s.land(breakJump, outer)
	return maybe
}

// land completes the jumps up to a kind at their target, and reports whether an undecided one was among them. It leaves the first outer
// pending jumps, which belong to enclosing loops.
func (s *Shell) land(target jump, outer int) (merged bool) {
	if s.jump <= target {
		s.jump = noJump
	}
	remaining := s.frame.pending[:outer]
	for _, p := range s.frame.pending[outer:] {
		if p.jump > target {
			remaining = append(remaining, p)
			continue
		}
		s.vars, merged = s.merge(s.vars, p.vars, p.condition), true
		if s.jump != noJump { // The state continues here, and also at the target of the jump that the other run takes.
			remaining = append(remaining, outcome{maps.Clone(s.vars), p.condition, s.jump})
			s.jump = noJump
		}
	}
	s.frame.pending = remaining
	return merged
}

// unknownLoop evaluates a loop body that runs an unknown number of times. The second pass carries the gaps of the first one into the
// variables that are derived from them.
func (s *Shell) unknownLoop(loop syntax.Node, body []*syntax.Stmt) status {
	for range 2 {
		s.branch(loop, maybe, func() status {
			outer := len(s.frame.pending)
			s.list(body)
			s.land(breakJump, outer)
			return maybe
		}, func() status { return maybe })
	}
	return maybe
}

// branch evaluates then or otherwise. If the condition is undecided, it evaluates both and merges the variables.
func (s *Shell) branch(node syntax.Node, condition status, then, otherwise func() status) status {
	switch {
	case s.jump != noJump || s.steps >= maxSteps:
		return maybe
	case condition == success:
		return then()
	case condition == failure:
		return otherwise()
	}
	placeholder := s.unknown(node, undecided)
	if s.output != nil {
		defer s.print(placeholder)
	}
	s.steps += len(s.vars) / 8
	before := maps.Clone(s.vars)
	first := then()
	firstVars, firstJump := s.vars, s.jump
	s.vars, s.jump = before, noJump
	second := otherwise()
	switch {
	case firstJump == s.jump:
		s.vars = s.merge(firstVars, s.vars, placeholder)
	case firstJump > s.jump: // The state of the branch that jumps is merged at the target of the jump.
		s.frame.pending = append(s.frame.pending, outcome{firstVars, placeholder, firstJump})
	default:
		s.frame.pending = append(s.frame.pending, outcome{s.vars, placeholder, s.jump})
		s.vars, s.jump = firstVars, firstJump
	}
	if first != second {
		return maybe
	}
	return first
}

// merge combines the variables of two possible runs into a, and returns a.
func (s *Shell) merge(a, b map[string]Variable, condition string) map[string]Variable {
	for name, other := range b {
		if _, ok := a[name]; !ok {
			other.Value, _ = s.options.Lookup(name)
			a[name] = other
		}
	}
	for name, v := range a {
		other, ok := b[name]
		if !ok {
			other.Value, _ = s.options.Lookup(name)
		}
		if s.steps += (len(v.Value) + len(other.Value)) / bytesPerStep; v.Value != other.Value && s.steps < maxSteps {
			v.Value, v.unset = mergeWords(v.Value, other.Value, condition), false
			a[name] = v
		}
	}
	return a
}

// quantity matches a number, with an optional unit of size and the placeholders of conditions.
var quantity = regexp.MustCompile(`^\d+[kKmMgG]?\p{Co}*$`)

// mergeWords returns the words of both values. A word that only one value has ends with the placeholder condition.
func mergeWords(a, b, condition string) string {
	const inA, inB = 1, 2
	words, others := strings.Fields(a), strings.Fields(b)
	if len(words) == 1 && len(others) == 1 { // An alternative to a number is a part of an option too, and must not become a word.
		for _, value := range []string{a, b} {
			if quantity.MatchString(value) {
				return value + condition
			}
		}
	}
	found := map[string]int{}
	for _, word := range words {
		found[word] = inA
	}
	for _, word := range others {
		if found[word] |= inB; found[word] == inB {
			words = append(words, word)
		}
	}
	for i, word := range words {
		if found[word] != inA|inB {
			words[i] += condition
		}
	}
	return pad(a, b, strings.HasPrefix) + strings.Join(words, " ") + pad(a, b, strings.HasSuffix)
}

// pad returns a space if either value has one at the edge that has checks. The space separates the value from adjacent text.
func pad(a, b string, has func(s, edge string) bool) string {
	if has(a, " ") || has(b, " ") {
		return " "
	}
	return ""
}

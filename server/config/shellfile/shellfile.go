package shellfile

import (
	"regexp"
	"slices"
	"strings"
)

// Result holds the variables that a file sets.
type Result struct {
	Variables map[string]string
	Odd       []int // 1-based numbers of the unsupported lines
}

var (
	assignment = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_]*)(\+?)=`)
	// reference matches a variable reference in a value: $NAME, ${NAME} or ${NAME:-other}.
	reference = regexp.MustCompile(`^\$(?:([A-Za-z_][A-Za-z0-9_]*)|\{([A-Za-z_][A-Za-z0-9_]*)(?::?-([^{}$` + "`" + `"']*))?\})`)

	opens  = []string{"if", "for", "while", "until", "case", "{", "(", "function", "select"}
	closes = []string{"fi", "done", "esac", "}", ")"}
	// harmless lists commands that do not change the value of any variable.
	harmless = []string{"set", "shopt", "readonly", "true", ":"}
)

// Read parses a file. lookup returns the value of a variable that is already set, or "" if it is not set.
func Read(text string, lookup func(name string) string) Result {
	r := reader{text: strings.ReplaceAll(text, "\r\n", "\n"), line: 1, lookup: lookup, set: map[string]string{}}
	depth := 0
	for !r.done() {
		first := r.line
		words, supported := r.command()
		if len(words) == 0 && supported {
			continue
		}
		name := ""
		if len(words) > 0 {
			name = words[0].raw
		}
		switch {
		case slices.Contains(closes, name):
			depth = max(0, depth-1)
		case slices.Contains(opens, name) || len(words) > 0 && words[len(words)-1].raw == "{":
			depth++
			r.note(first)
		case depth > 0 || !supported || !r.assign(words):
			r.note(first)
		}
	}
	return Result{Variables: r.set, Odd: r.odd}
}

// maxValueSize limits the growth of variables that reference each other.
const maxValueSize = 1 << 20

// word is one word of a command, both as written and after expansion.
type word struct{ raw, value string }

type reader struct {
	text   string
	at     int
	line   int
	lookup func(string) string
	set    map[string]string
	odd    []int
}

func (r *reader) done() bool { return r.at >= len(r.text) }

func (r *reader) note(line int) {
	if n := len(r.odd); n == 0 || r.odd[n-1] != line {
		r.odd = append(r.odd, line)
	}
}

// assign executes a command that only sets variables. For any other command it sets nothing and returns false.
func (r *reader) assign(words []word) bool {
	if slices.Contains(harmless, words[0].raw) {
		return true
	}
	exported := words[0].raw == "export"
	if exported {
		words = words[1:]
	}
	set := map[string]string{}
	for _, w := range words {
		m := assignment.FindStringSubmatch(w.raw)
		if m == nil {
			if exported && assignment.MatchString(w.raw+"=") {
				continue // export NAME
			}
			return false // assignments before a command apply only to that command
		}
		value := strings.TrimPrefix(w.value, m[0])
		if m[2] == "+" {
			value = r.get(m[1]) + value
		}
		set[m[1]] = value
	}
	for name, value := range set {
		r.set[name] = value
	}
	return true
}

func (r *reader) get(name string) string {
	if value, ok := r.set[name]; ok {
		return value
	}
	return r.lookup(name)
}

// command reads words up to a newline or a semicolon. supported is false if the command contains anything that only a shell can
// evaluate.
func (r *reader) command() (words []word, supported bool) {
	supported = true
	for !r.done() {
		switch c := r.text[r.at]; c {
		case '\n':
			r.at++
			r.line++
			return words, supported
		case ';':
			r.at++
			return words, supported
		case ' ', '\t':
			r.at++
		case '#':
			for !r.done() && r.text[r.at] != '\n' {
				r.at++
			}
		case '&', '|', '<', '>', '(', ')':
			r.at++
			supported = false
			words = append(words, word{raw: string(c)})
		default:
			w, ok := r.word()
			supported = supported && ok
			words = append(words, w)
		}
	}
	return words, supported
}

// word reads one word, removing quotes and expanding variables.
func (r *reader) word() (w word, ok bool) {
	var value strings.Builder
	var quote byte
	start := r.at
	ok = true
	for ; !r.done(); r.at++ {
		c := r.text[r.at]
		if quote == 0 && strings.IndexByte(" \t\n;&|<>()", c) >= 0 {
			break
		}
		if c == '\n' {
			r.line++
		}
		switch {
		case c == quote:
			quote = 0
		case quote == '\'':
			value.WriteByte(c)
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case c == '\\':
			r.escape(&value, quote)
		case c == '$':
			ok = r.variable(&value) && ok
		case c == '`':
			ok = false
		default:
			value.WriteByte(c)
		}
	}
	r.at = min(r.at, len(r.text))
	return word{raw: r.text[start:r.at], value: value.String()}, ok && quote == 0
}

// escape reads the character after a backslash. A backslash at the end of a line continues the line.
func (r *reader) escape(value *strings.Builder, quote byte) {
	if r.at+1 >= len(r.text) {
		return
	}
	r.at++
	c := r.text[r.at]
	if c == '\n' {
		r.line++
		return
	}
	if quote == '"' && strings.IndexByte("\"\\$`", c) < 0 {
		value.WriteByte('\\')
	}
	value.WriteByte(c)
}

// variable expands a variable reference. It returns false if the expansion needs a shell.
func (r *reader) variable(value *strings.Builder) bool {
	m := reference.FindStringSubmatch(r.text[r.at:])
	if m == nil {
		value.WriteByte('$')
		next := r.text[r.at+1:]
		return next == "" || strings.IndexByte(" \t\n\"'", next[0]) >= 0
	}
	r.at += len(m[0]) - 1
	found := r.get(m[1] + m[2])
	if found == "" {
		found = m[3]
	}
	if value.Len()+len(found) > maxValueSize {
		return false
	}
	value.WriteString(found)
	return true
}

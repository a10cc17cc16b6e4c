package login

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/encoding/unicode"
)

// JAASFile is a parsed JAAS configuration.
type JAASFile struct {
	Path     string
	Sections []Section
}

// Section is a named login context, such as Server or Client.
type Section struct {
	Name    string
	Line    int
	Modules []Module
}

// Module is one login module entry of a section.
type Module struct {
	Class   string // fully qualified Java class name
	Flag    string // required, requisite, sufficient or optional
	Line    int
	Options map[string]string
}

// flags are the control flags that define how the modules of a section are combined.
var flags = []string{"required", "requisite", "sufficient", "optional"}

// ParseJAAS parses a JAAS file in any common text encoding. Errors contain path and the line number. property resolves Java system
// properties for ${name} in option values; if it is nil, no properties are defined.
func ParseJAAS(path string, s []byte, property func(name string) (string, bool)) (*JAASFile, error) {
	if property == nil {
		property = func(string) (string, bool) { return "", false }
	}
	s, _ = unicode.UTF8.NewDecoder().Bytes(s) // cannot fail: as in Java, invalid bytes become U+FFFD
	p := &parser{scan: scanner{text: string(s), line: 1}, property: property}
	f := &JAASFile{Path: path}
	p.next()
	for p.token.kind != tokenEnd && p.err == nil {
		f.add(p)
	}
	if p.err != nil {
		return nil, fmt.Errorf("%s:%w", path, p.err)
	}
	return f, nil
}

func (f *JAASFile) add(p *parser) {
	s := p.section()
	if f.Section(s.Name) != nil {
		p.fail(s.Line, "duplicate section %s: remove one of them", s.Name)
	}
	f.Sections = append(f.Sections, s)
}

// Section returns the section with the given name, or nil if there is none.
func (f *JAASFile) Section(name string) *Section {
	if i := slices.IndexFunc(f.Sections, func(s Section) bool { return s.Name == name }); i >= 0 {
		return &f.Sections[i]
	}
	return nil
}

// parser builds sections from tokens. It records only the first error, and every loop stops once an error is set.
type parser struct {
	scan     scanner
	token    token
	property func(string) (string, bool)
	err      error
}

func (p *parser) next() { p.token = p.scan.next() }

// fail records the first error. If the scanner has seen an unterminated quote, that is reported instead, because it is the more likely
// cause.
func (p *parser) fail(line int, format string, args ...any) {
	switch {
	case p.err != nil:
	case p.scan.openQuote > 0:
		p.err = fmt.Errorf(`%d: expected a closing " on this line`, p.scan.openQuote)
	default:
		p.err = fmt.Errorf("%d: %s", line, fmt.Sprintf(format, args...))
	}
}

func (p *parser) expected(what string) {
	text := "expected " + what
	switch p.token.kind {
	case tokenEnd:
		text += ", found end of file"
	case tokenSign:
		text += fmt.Sprintf(", found %q", p.token.text)
	case tokenNumber:
		text += `, found a number: put text that starts with a digit in "quotes"`
	case tokenSingleQuoted:
		text += `, found single quotes: use "double quotes"`
	case tokenText: // never included in the error, because the text may be a password
	}
	p.fail(p.token.line, "%s", text)
}

// `word` consumes a name or a quoted string.
func (p *parser) word(what string) (s string) {
	if p.token.kind != tokenText {
		p.expected(what)
	}
	s = p.token.text
	p.next()
	return s
}

func (p *parser) isSign(s string) bool { return p.token.kind == tokenSign && p.token.text == s }

func (p *parser) sign(s, where string) {
	if !p.isSign(s) {
		p.expected(s + " " + where)
	}
	p.next()
}

func (p *parser) section() (s Section) {
	s.Line = p.token.line
	if p.token.kind == tokenSingleQuoted {
		p.token.kind = tokenText
	}
	s.Name = p.word("the name of a section")
	p.sign("{", "after the name of a section")
	for p.err == nil && !p.isSign("}") {
		s.Modules = append(s.Modules, p.module())
	}
	p.next()
	if p.err == nil {
		p.sign(";", "after the } of a section")
	}
	return s
}

func (p *parser) module() Module {
	m := Module{Line: p.token.line, Options: map[string]string{}}
	if m.Class = p.word("the class of a login module, or }"); m.Class == "" {
		p.fail(m.Line, "expected the class of a login module")
	}
	line := p.token.line
	if m.Flag = strings.ToLower(p.word("a flag: " + strings.Join(flags, ", "))); !slices.Contains(flags, m.Flag) {
		p.fail(line, "expected a flag after the class of a login module: %s", strings.Join(flags, ", "))
	}
	for p.err == nil && !p.isSign(";") {
		name := p.word("the name of an option, or ; after the last one")
		p.sign("=", "after the name of an option")
		line := p.token.line
		m.Options[name] = p.expand(line, p.word("the value of an option"))
	}
	p.next()
	return m
}

// expand substitutes Java system properties in value.
func (p *parser) expand(line int, value string) string {
	var out strings.Builder
	rest := value
	for {
		before, after, found := strings.Cut(rest, "${")
		out.WriteString(before)
		if !found {
			break
		}
		end, whole := "}", strings.HasPrefix(after, "{") // ${{ … }} is not expanded
		if whole {
			end = "}}"
		}
		name, next, ended := strings.Cut(after, end)
		switch {
		case !ended:
			out.WriteString("${" + after)
			return out.String()
		case whole:
			out.WriteString("${" + name + end)
		default:
			out.WriteString(p.value(line, name))
		}
		rest = next
	}
	if out.Len() == 0 && value != "" {
		p.fail(line, "the value of an option is empty after property substitution")
	}
	return out.String()
}

func (p *parser) value(line int, name string) string {
	if name == "/" {
		return "/"
	}
	value, ok := p.property(name)
	if !ok {
		p.fail(line, "the value of an option refers to an undefined system property (${…}): define it with -Dname=value, or use a literal value")
	}
	return value
}

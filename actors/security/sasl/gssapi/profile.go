package gssapi

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/persistence/limited"
)

// profile holds the settings of krb5.conf, whose syntax MIT Kerberos calls a profile. The parser accepts the files that MIT Kerberos or
// Java accepts. The parser of the Kerberos library is not used, because it rejects many of them.
type profile struct {
	values map[string][]string // uninterpreted values in file order, keyed by the result of pathOf
	final  map[string]bool     // paths that an earlier file has marked with *, which later files cannot extend
	marked map[string]bool     // paths that the current file and its includes mark with *
}

func newProfile() *profile {
	return &profile{values: map[string][]string{}, final: map[string]bool{}, marked: map[string]bool{}}
}

// pathOf joins the names of a section, its subsections and a setting.
func pathOf(names ...string) string { return strings.Join(names, "\n") }

// maxIncludeDepth limits nested includes, which stops include cycles.
const maxIncludeDepth = 10

var (
	includeLine = regexp.MustCompile(`^(include|includedir)\s+([^=\s].*)$`)
	sectionLine = regexp.MustCompile(`^\[([^\]]*)\](\*?)`)
	// includedName matches the file names that are read from an included directory.
	includedName = regexp.MustCompile(`^([A-Za-z0-9_-]+|[^.].*\.conf)$`)
	lineEnds     = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	// usedSections are the sections whose syntax errors are reported. The other sections belong to other programs.
	usedSections = []string{"libdefaults", "realms", "domain_realm"}
)

// add reads one entry of the search path, which is a file or a directory.
func (p *profile) add(path string) error {
	read := p.readFile
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		read = p.readDir
	}
	err := read(path, 0)
	maps.Copy(p.final, p.marked)
	return err
}

// readDir reads the files of a directory in the order of their names. A missing directory is treated as empty, because OS packages
// include directories that other packages populate.
func (p *profile) readDir(dir string, depth int) error {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		file := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(file); !includedName.MatchString(entry.Name()) || err == nil && info.IsDir() {
			continue
		}
		if err := p.readFile(file, depth); err != nil {
			return err
		}
	}
	return nil
}

func (p *profile) readFile(file string, depth int) error {
	if depth > maxIncludeDepth {
		return errors.New("includes are cyclic or nested too deeply")
	}
	s, err := limited.ReadText(file, limited.Text)
	if err != nil {
		return err
	}
	lines := profileLines(string(s))
	var open []string // the current section and subsections
	for i, line := range lines {
		include, section := includeLine.FindStringSubmatch(line), sectionLine.FindStringSubmatch(line)
		switch {
		case line == "":
		case include != nil && include[1] == "include":
			err = p.readFile(include[2], depth+1)
		case include != nil:
			err = p.readDir(include[2], depth+1)
		case section != nil:
			open = []string{strings.ToLower(strings.TrimSpace(section[1]))}
			p.mark(open, section[2] == "*")
		case len(open) > 0: // text before the first section is a comment
			open, err = p.readLine(open, line)
		}
		if err != nil {
			return fmt.Errorf("%s:%d: %w", file, i+1, err)
		}
	}
	return nil
}

// profileLines returns the trimmed lines of a file, with comment lines emptied. An opening brace at the start of a line is moved to the
// setting that it belongs to.
func profileLines(text string) []string {
	lines := strings.Split(lineEnds.Replace(text), "\n")
	previous := 0
	for i := range lines {
		line := strings.TrimSpace(lines[i])
		if rest, found := strings.CutPrefix(line, "{"); found && strings.HasSuffix(lines[previous], "=") {
			lines[previous] += "{"
			line = strings.TrimSpace(rest)
		}
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") {
			line = ""
		}
		if lines[i] = line; line != "" {
			previous = i
		}
	}
	return lines
}

// readLine handles a line inside a section, and returns the section and subsections that are open after it.
func (p *profile) readLine(open []string, line string) ([]string, error) {
	if strings.HasPrefix(line, "}") {
		p.mark(open, strings.HasPrefix(line, "}*"))
		return open[:max(1, len(open)-1)], nil
	}
	name, value, found := strings.Cut(line, "=")
	if !found && (slices.Contains(usedSections, open[0]) || strings.HasPrefix(line, "[")) {
		return nil, errors.New("expected name = value, [section] or }")
	}
	name, final := strings.CutSuffix(strings.TrimSpace(name), "*")
	path := append(slices.Clone(open), name)
	p.mark(path, final)
	if withoutComment(value) == "{" {
		return path, nil
	}
	for i := range path {
		if p.final[pathOf(path[:i+1]...)] {
			return open, nil
		}
	}
	key := pathOf(path...)
	p.values[key] = append(p.values[key], strings.TrimSpace(value))
	return open, nil
}

func (p *profile) mark(path []string, final bool) {
	if final {
		p.marked[pathOf(path...)] = true
	}
}

// libdefault returns the first value of a setting in [libdefaults], which is the one that applies.
func (p *profile) libdefault(name string) (raw string, found bool) {
	if values := p.values[pathOf("libdefaults", name)]; len(values) > 0 {
		return values[0], true
	}
	return "", false
}

var quotedEscapes = strings.NewReplacer(`\\`, `\`, `\"`, `"`, `\n`, "\n", `\t`, "\t", `\b`, "\b")

// quotedValue matches a value in double quotes or, as only Java allows, in single quotes.
var quotedValue = regexp.MustCompile(`^"((?:[^"\\]|\\.)*)|^'(.*)'$`)

// plainValue returns a value without its quotes or its trailing comment.
func plainValue(raw string) string {
	if quoted := quotedValue.FindStringSubmatch(raw); quoted != nil {
		return strings.TrimSpace(quotedEscapes.Replace(quoted[1]) + quoted[2])
	}
	return withoutComment(raw)
}

func withoutComment(text string) string {
	if i := strings.IndexAny(text, "#;"); i >= 0 {
		text = text[:i]
	}
	return strings.TrimSpace(text)
}

// javaValue returns a value as Java reads it: Java removes enclosing quotes, but not a trailing comment.
func javaValue(raw string) string {
	if n := len(raw); n >= 2 && raw[0] == raw[n-1] && (raw[0] == '"' || raw[0] == '\'') {
		return strings.TrimSpace(raw[1 : n-1])
	}
	return raw
}

package stages

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/troupekeeper/troupe/messages"
)

const (
	maxRuleBytes = 128 << 10
	maxPatterns  = 100
	ruleExample  = `{"path": "/app/*", "schema": {"type": "object"}}`
)

// rule is the content of one schema node.
type rule struct {
	node       string
	source     []byte
	patterns   []pathPattern
	allowEmpty *bool // nil selects the default; see binding.allowsEmpty
	schema     any
	compiled   *jsonschema.Schema // nil until the first use, so that a new leader does not compile all schemas before its first write
	err        error              // why the rule is invalid
}

// parseRule parses a schema node. An invalid rule has an error, and keeps those of its patterns that could be read.
func parseRule(node string, data []byte) *rule {
	r := &rule{node: node, source: data}
	r.err = r.parse()
	return r
}

func (r *rule) parse() error {
	switch {
	case len(r.source) == 0:
		return errors.New("the value is empty; expected an object such as " + ruleExample)
	case len(r.source) > maxRuleBytes:
		return fmt.Errorf("the value has %d bytes, and the maximum is %d", len(r.source), maxRuleBytes)
	}
	doc, err := parseJSON(r.source)
	if err != nil {
		return err
	}
	fields, _ := doc.value.(map[string]any)
	if fields["path"] == nil {
		return errors.New(`missing field "path"; expected an object such as ` + ruleExample)
	}
	if err := r.parsePaths(fields["path"]); err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		switch name {
		case "path":
		case "schema":
			r.schema = fields[name]
		case "allowEmpty":
			allow, ok := fields[name].(bool)
			if !ok {
				return errors.New(`the field "allowEmpty" must be true or false`)
			}
			r.allowEmpty = &allow
		default:
			return fmt.Errorf(`unknown field %s; the fields are "path", "schema" and "allowEmpty"`, quote(name))
		}
	}
	if r.schema == nil {
		return errors.New(`missing field "schema"; expected an object such as ` + ruleExample)
	}
	return nil
}

func (r *rule) parsePaths(field any) error {
	list, ok := field.([]any)
	if !ok {
		list = []any{field}
	}
	if len(list) == 0 || len(list) > maxPatterns {
		return fmt.Errorf(`the field "path" must list between 1 and %d paths`, maxPatterns)
	}
	for _, element := range list {
		text, ok := element.(string)
		if !ok {
			return errors.New(`the field "path" must be a string or an array of strings`)
		}
		p, err := parsePattern(text)
		if err != nil {
			return err
		}
		r.patterns = append(r.patterns, p)
	}
	return nil
}

// compile compiles the schema, and charges the work to b.
func (r *rule) compile(b *budget) error {
	if r.compiled == nil && r.err == nil {
		r.compiled, r.err = compileSchema(r.schema, b)
		r.schema = nil
	}
	return r.err
}

// pathPattern selects paths. A * stands for any characters within one name, and a final /** for all descendants.
type pathPattern struct {
	text    string
	prefix  string     // the path before the first name with a wildcard
	names   [][]string // the names after prefix, each split at its wildcards
	subtree bool
}

func parsePattern(text string) (pathPattern, error) {
	rest, subtree := strings.CutSuffix(text, "/**")
	if !messages.ValidPath(text) || strings.Contains(rest, "**") {
		return pathPattern{}, fmt.Errorf("invalid path %s: expected an absolute path without a trailing slash, with ** only as its last name",
			quote(text))
	}
	p := pathPattern{text: text, prefix: rest, subtree: subtree}
	if star := strings.IndexByte(rest, '*'); star >= 0 {
		slash := strings.LastIndexByte(rest[:star], '/')
		p.prefix = rest[:slash]
		for name := range strings.SplitSeq(rest[slash+1:], "/") {
			p.names = append(p.names, strings.Split(name, "*"))
		}
	}
	p.prefix = cmp.Or(p.prefix, messages.RootPath)
	return p, nil
}

// matches reports whether the pattern selects the node whose path relative to the prefix is rest.
func (p *pathPattern) matches(rest string) bool {
	for _, parts := range p.names {
		var name string
		if name, rest, _ = strings.Cut(rest, "/"); name == "" || !matchName(parts, name) {
			return false
		}
	}
	return p.subtree == (rest != "")
}

// matchName reports whether a name consists of the parts, in order, with any characters between them.
func matchName(parts []string, name string) bool {
	name, ok := strings.CutPrefix(name, parts[0])
	if !ok || len(parts) == 1 {
		return ok && name == ""
	}
	for _, part := range parts[1 : len(parts)-1] {
		if _, name, ok = strings.Cut(name, part); !ok {
			return false
		}
	}
	return strings.HasSuffix(name, parts[len(parts)-1])
}

// binding is one pattern of a rule.
type binding struct {
	rule    *rule
	pattern *pathPattern
}

// allowsEmpty reports whether the value may be empty. By default, nodes in a subtree may be created empty, because clients create missing
// parents without a value.
func (b binding) allowsEmpty(creates bool) bool {
	if b.rule.allowEmpty != nil {
		return *b.rule.allowEmpty
	}
	return b.pattern.subtree && creates
}

// ruleSet finds the rules for a path, in a time that does not depend on the rules for unrelated paths.
type ruleSet struct {
	byNode   map[string]*rule
	byPrefix map[string][]binding // sorted by node
	longest  int                  // no prefix is longer
}

// put adds a rule, or replaces the rule of the same node.
func (s *ruleSet) put(r *rule) {
	if s.byNode == nil {
		s.byNode = map[string]*rule{}
		s.byPrefix = map[string][]binding{}
	}
	s.remove(r.node)
	s.byNode[r.node] = r
	for i := range slices.Backward(r.patterns) {
		p := &r.patterns[i]
		at, _ := slices.BinarySearchFunc(s.byPrefix[p.prefix], r.node, func(b binding, node string) int { return cmp.Compare(b.rule.node, node) })
		s.byPrefix[p.prefix] = slices.Insert(s.byPrefix[p.prefix], at, binding{r, p})
		s.longest = max(s.longest, len(p.prefix))
	}
}

// remove removes the rule of a node, if there is one.
func (s *ruleSet) remove(node string) {
	r := s.byNode[node]
	if r == nil {
		return
	}
	delete(s.byNode, node)
	for _, p := range r.patterns {
		s.byPrefix[p.prefix] = slices.DeleteFunc(s.byPrefix[p.prefix], func(b binding) bool { return b.rule == r })
		if len(s.byPrefix[p.prefix]) == 0 {
			delete(s.byPrefix, p.prefix)
		}
	}
}

// matchingWith is like matching, as if the rules in changed had been put into the set.
func (s *ruleSet) matchingWith(changed *ruleSet, path string) []binding {
	kept := slices.DeleteFunc(s.matching(path), func(b binding) bool { return changed.byNode[b.rule.node] != nil })
	return append(kept, changed.matching(path)...)
}

// matching returns the bindings that select a path, starting with those that have the shortest prefix.
func (s *ruleSet) matching(path string) (matches []binding) {
	for end := 1; end <= min(len(path), s.longest); end++ {
		if end > 1 && end < len(path) && path[end] != '/' {
			continue
		}
		for _, b := range s.byPrefix[path[:end]] {
			if b.pattern.matches(strings.TrimPrefix(path[end:], "/")) {
				matches = append(matches, b)
			}
		}
	}
	return matches
}

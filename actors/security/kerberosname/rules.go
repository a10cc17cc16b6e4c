package kerberosname

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// rule is one rule of security.auth_to_local: DEFAULT, or RULE:[parts:format](match)s/from/to/g/L.
type rule struct {
	standard bool // DEFAULT: maps a principal of the default realm to its first component
	parts    int  // number of components, excluding the realm, that a principal must have
	format   string
	match    *regexp.Regexp // must match the entire formatted name; nil matches anything
	from     *regexp.Regexp // nil if there is no substitution
	to       string         // replacement in the syntax of regexp.Expand
	all      bool           // replace every match of `from`, not only the first
	lower    bool
}

// `reference` matches a placeholder such as $1 in a rule's format, which stands for a component of the principal. $0 is the
// realm.
var reference = regexp.MustCompile(`\$\d*`)

// parseRules parses a sequence of rules, optionally separated by whitespace.
func parseRules(text string) ([]rule, error) {
	rest := strings.TrimSpace(text)
	if rest == "" {
		return []rule{{standard: true}}, nil
	}
	var rules []rule
	for rest != "" {
		r, after, err := parseRule(rest)
		if err != nil {
			return nil, fmt.Errorf("rule %d, at %q: %w", len(rules)+1, rest, err)
		}
		rules, rest = append(rules, r), strings.TrimSpace(after)
	}
	return rules, nil
}

// parseRule parses the first rule in text and returns the remaining text.
func parseRule(text string) (r rule, rest string, err error) {
	if after, found := strings.CutPrefix(text, "DEFAULT"); found {
		return rule{standard: true}, after, nil
	}
	rest, found := strings.CutPrefix(text, "RULE:[")
	if !found {
		return r, "", errors.New("a rule must be DEFAULT or start with RULE:[")
	}
	head, rest, found := strings.Cut(rest, "]")
	number, format, colon := strings.Cut(head, ":")
	if !found || !colon {
		return r, "", errors.New("expected [parts:format] after RULE:, for example [2:$1@$0]")
	}
	if r.parts, err = strconv.Atoi(number); err != nil || r.parts < 1 || r.parts > 2 {
		return r, "", fmt.Errorf("invalid number of components %q: use 1 (as in alice@REALM) or 2 (as in alice/host@REALM)", number)
	}
	r.format = format
	for _, part := range reference.FindAllString(format, -1) {
		if n, err := strconv.Atoi(part[1:]); err != nil || n > r.parts {
			return r, "", fmt.Errorf("invalid reference %s in format %q: use $0 (the realm) to $%d", part, format, r.parts)
		}
	}
	if after, found := strings.CutPrefix(rest, "("); found {
		var match string
		if match, rest, found = strings.Cut(after, ")"); !found {
			return r, "", errors.New("missing ) after the regular expression")
		}
		if r.match, err = compile(`\A(?:` + match + `)\z`); err != nil {
			return r, "", err
		}
	}
	rest, err = r.parseSubstitution(rest)
	return r, rest, err
}

// parseSubstitution parses s/from/to/g and /L, both of which are optional.
func (r *rule) parseSubstitution(text string) (rest string, err error) {
	rest = text
	if after, found := strings.CutPrefix(rest, "s/"); found {
		fields := strings.SplitN(after, "/", 3)
		if len(fields) < 3 {
			return "", errors.New("invalid substitution: expected s/from/to/ or s/from/to/g")
		}
		if r.from, err = compile(fields[0]); err != nil {
			return "", err
		}
		if r.to, err = replacement(fields[1], r.from.NumSubexp()); err != nil {
			return "", err
		}
		rest, r.all = strings.CutPrefix(fields[2], "g")
	}
	rest, r.lower = strings.CutPrefix(strings.TrimPrefix(rest, "/"), "L")
	return rest, nil
}

func compile(expression string) (*regexp.Regexp, error) {
	compiled, err := regexp.Compile(expression)
	if err != nil {
		return nil, fmt.Errorf("%w (regular expressions use RE2 syntax, which has no lookaround, backreferences or possessive quantifiers)", err)
	}
	return compiled, nil
}

// replacement converts a Java replacement string to Go's syntax. In Java, a group reference such as $1 consists of the longest run of
// digits that is a valid group number, and a backslash escapes the next character.
func replacement(java string, groups int) (string, error) {
	var b strings.Builder
	literal := func(c byte) {
		if c == '$' {
			b.WriteByte('$')
		}
		b.WriteByte(c)
	}
	for i := 0; i < len(java); i++ {
		switch {
		case java[i] == '\\' && i+1 < len(java):
			i++
			literal(java[i])
		case java[i] == '$':
			group, digits := 0, 0
			for _, c := range []byte(java[i+1:]) {
				if c < '0' || c > '9' || digits > 0 && group*10+int(c-'0') > groups {
					break
				}
				group, digits = group*10+int(c-'0'), digits+1
			}
			if digits == 0 || group > groups {
				return "", fmt.Errorf("replacement %q refers to a group that does not exist: the expression has %d", java, groups)
			}
			fmt.Fprintf(&b, "${%d}", group)
			i += digits
		case java[i] == '\\':
			return "", fmt.Errorf("replacement %q ends in a backslash", java)
		default:
			literal(java[i])
		}
	}
	return b.String(), nil
}

// apply returns the short name that the rule produces for a principal, given as realm, service and host. It returns false if the rule
// does not match.
func (r *rule) apply(parts []string, defaultRealm string) (string, bool) {
	if r.standard {
		return parts[1], parts[0] == defaultRealm
	}
	if len(parts)-1 != r.parts {
		return "", false
	}
	name := reference.ReplaceAllStringFunc(r.format, func(part string) string {
		n, _ := strconv.Atoi(part[1:])
		return parts[n]
	})
	if r.match != nil && !r.match.MatchString(name) {
		return "", false
	}
	switch {
	case r.from == nil:
	case r.all:
		name = r.from.ReplaceAllString(name, r.to)
	default:
		if found := r.from.FindStringSubmatchIndex(name); found != nil {
			name = name[:found[0]] + string(r.from.ExpandString(nil, r.to, name, found)) + name[found[1]:]
		}
	}
	if r.lower {
		name = strings.ToLower(name)
	}
	return name, true
}

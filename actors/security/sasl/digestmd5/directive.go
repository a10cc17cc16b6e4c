package digestmd5

import (
	"errors"
	"strings"
)

// maxToken is the maximum size of a token in bytes. RFC 2831 allows 2048 for challenges and 4096 for responses.
const maxToken = 4096

var (
	errTooLong   = errors.New("the token is longer than 4096 bytes")
	errSyntax    = errors.New("the token is not a valid list of directives")
	errDuplicate = errors.New("the token contains a duplicate directive")
)

// directives holds the fields of a token, keyed by lower-case name.
type directives map[string]string

// parse parses a list of name=value or name="value" directives. For names that may be repeated, the first value is kept.
func parse(token []byte) (directives, error) {
	if len(token) > maxToken {
		return nil, errTooLong
	}
	d := directives{}
	rest := string(token)
	for {
		rest = strings.TrimLeft(rest, ", \t\r\n")
		if rest == "" {
			return d, nil
		}
		name, after, ok := strings.Cut(rest, "=")
		if !ok {
			return nil, errSyntax
		}
		name = strings.ToLower(strings.TrimRight(name, " \t\r\n"))
		var value string
		if value, rest, ok = cutValue(strings.TrimLeft(after, " \t\r\n")); !ok {
			return nil, errSyntax
		}
		if _, has := d[name]; !has {
			d[name] = value
		} else if name != "realm" && name != "auth-param" {
			return nil, errDuplicate
		}
	}
}

// cutValue parses the value at the start of s, up to the following comma.
func cutValue(s string) (value, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		value, rest, _ = strings.Cut(s, ",")
		return strings.TrimRight(value, " \t\r\n"), rest, true
	}
	var out strings.Builder
	for i := 1; i < len(s); i++ {
		switch s[i] {
		case '"':
			rest = strings.TrimLeft(s[i+1:], " \t\r\n")
			return out.String(), rest, rest == "" || rest[0] == ','
		case '\\':
			if i++; i == len(s) {
				return "", "", false
			}
		}
		out.WriteByte(s[i])
	}
	return "", "", false
}

// quote returns s as a quoted string.
func quote(s string) string {
	var out strings.Builder
	out.WriteByte('"')
	for i := range len(s) {
		c := s[i]
		if c == '"' || c == '\\' || c == 0x7f || c < ' ' && c != '\t' && c != '\r' && c != '\n' {
			out.WriteByte('\\')
		}
		out.WriteByte(c)
	}
	out.WriteByte('"')
	return out.String()
}

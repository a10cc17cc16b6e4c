package properties

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
)

// Entry is one setting.
type Entry struct {
	Key, Value  string
	First, Last int // its lines, from 1
}

// Error is a malformed escape, the only syntax error that exists.
type Error struct {
	Line int
	Text string
}

// Parse reads text in the syntax of Java properties files: `key=value`, `key:value` or `key value`, comments
// from # or ! at the start of a line, a backslash at the end of a line continues it, \t \n \r \f and \uXXXX are escapes,
// a backslash before any other character means that character. Text is UTF-8 without a byte order mark. Keys and
// values lose the white space around them, as in ZooKeeper.
func Parse(s []byte) (entries []Entry, wrong []Error) {
	lines := Lines(string(s))
	for i := 0; i < len(lines); i++ {
		logical := trimLeftBlank(lines[i])
		if logical == "" || logical[0] == '#' || logical[0] == '!' {
			continue
		}
		first := i
		logical, i = joinContinued(logical, lines, i)
		rawKey, rawValue := splitProperty(logical)
		key, err := unescapeProperty(rawKey)
		value := ""
		if err == nil {
			value, err = unescapeProperty(rawValue)
		}
		if err != nil {
			wrong = append(wrong, Error{Line: first + 1, Text: err.Error()})
			continue
		}
		entries = append(entries, Entry{Key: strings.TrimSpace(key), Value: strings.TrimSpace(value), First: first + 1, Last: i + 1})
	}
	return entries, wrong
}

// Lines cuts at \n, \r\n and a lone \r.
func Lines(text string) []string {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	return strings.Split(strings.ReplaceAll(text, "\r", "\n"), "\n")
}

// joinContinued appends the following lines while the line ends in an odd number of backslashes. It returns the joined line
// and the index of the last line used.
func joinContinued(line string, lines []string, index int) (string, int) {
	var b strings.Builder
	for continues(line) {
		b.WriteString(line[:len(line)-1])
		if index+1 >= len(lines) {
			return b.String(), index
		}
		index++
		line = trimLeftBlank(lines[index])
	}
	b.WriteString(line)
	return b.String(), index
}

func continues(line string) bool {
	count := len(line) - len(strings.TrimRight(line, `\`))
	return count%2 == 1
}

func isBlank(c byte) bool { return c == ' ' || c == '\t' || c == '\f' }

func trimLeftBlank(s string) string { return strings.TrimLeft(s, " \t\f") }

// splitProperty cuts at the first =, : or white space that no backslash protects; white space around a = or : is dropped.
func splitProperty(line string) (key, value string) {
	end := 0
	for end < len(line) && line[end] != '=' && line[end] != ':' && !isBlank(line[end]) {
		if line[end] == '\\' {
			end++
		}
		end++
	}
	if end >= len(line) {
		return line, ""
	}
	rest := trimLeftBlank(line[end:])
	if rest != "" && (rest[0] == '=' || rest[0] == ':') {
		rest = trimLeftBlank(rest[1:])
	}
	return line[:end], rest
}

func unescapeProperty(s string) (string, error) {
	if !strings.Contains(s, `\`) {
		return s, nil
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' {
			b.WriteByte(s[i])
			continue
		}
		i++
		if i == len(s) {
			break
		}
		switch s[i] {
		case 't':
			b.WriteByte('\t')
		case 'n':
			b.WriteByte('\n')
		case 'r':
			b.WriteByte('\r')
		case 'f':
			b.WriteByte('\f')
		case 'u':
			char, used, err := unescapeUnicode(s[i-1:])
			if err != nil {
				return "", err
			}
			b.WriteRune(char)
			i += used - 2
		default:
			b.WriteByte(s[i])
		}
	}
	return b.String(), nil
}

// unescapeUnicode reads \uXXXX at the start of s, and a second one when the first is half of a surrogate pair.
func unescapeUnicode(s string) (char rune, used int, err error) {
	first, ok := hexUnit(s)
	if !ok {
		return 0, 0, fmt.Errorf("malformed escape %.6q: \\u must be followed by four hexadecimal digits", s)
	}
	if utf16.IsSurrogate(first) && len(s) > 6 {
		if second, ok := hexUnit(s[6:]); ok {
			if pair := utf16.DecodeRune(first, second); pair != '\uFFFD' {
				return pair, 12, nil
			}
		}
	}
	return first, 6, nil
}

func hexUnit(s string) (rune, bool) {
	if len(s) < 6 || s[0] != '\\' || s[1] != 'u' {
		return 0, false
	}
	n, err := strconv.ParseUint(s[2:6], 16, 16)
	return rune(n), err == nil
}

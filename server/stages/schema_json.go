package stages

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Numbers are compared exactly, as fractions, so their size must be limited. The range includes every float64.
const (
	maxDepth       = 64
	maxNumberBytes = 100
	maxExponent    = 400
)

// document is a parsed JSON text. Its numbers have the type json.Number.
type document struct {
	value any
	depth int // deepest nesting of arrays and objects
}

// parseJSON parses exactly one JSON value. It rejects texts that JSON libraries interpret in different ways, because a reader could
// otherwise see another value than the one that was validated. Its errors do not quote values, which may be secret.
func parseJSON(data []byte) (*document, error) {
	if !utf8.Valid(data) {
		return nil, errors.New("invalid JSON: the value is not valid UTF-8")
	}
	var doc document
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var syntax *json.SyntaxError
	if err := decoder.Decode(&doc.value); errors.As(err, &syntax) {
		if strings.HasPrefix(err.Error(), "invalid escape sequence") { // the message quotes the characters after the backslash
			err = errors.New("invalid escape sequence in a string")
		}
		return nil, fmt.Errorf("invalid JSON at byte %d: %w", syntax.Offset, err)
	} else if err != nil {
		return nil, errors.New("invalid JSON: unexpected end of the value")
	}
	if rest := bytes.TrimLeft(data[decoder.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return nil, fmt.Errorf("invalid JSON at byte %d: unexpected data after the value", len(data)-len(rest)+1)
	}
	if at, err := doc.scan(data); err != nil {
		return nil, fmt.Errorf("invalid JSON at byte %d: %w", at+1, err)
	}
	return &doc, nil
}

// scan makes the checks that encoding/json omits, on a text with valid syntax. It returns the offset of the first problem.
func (d *document) scan(data []byte) (int, error) {
	var open []map[string]bool // the keys of each enclosing array or object
	var lastString []byte
	var n int // length of the token at i
	for i := 0; i < len(data); i += n {
		var err error
		n = 1
		switch c := data[i]; {
		case c == '{' || c == '[':
			open = append(open, nil)
			if d.depth = max(d.depth, len(open)); d.depth > maxDepth {
				err = fmt.Errorf("more than %d levels of nesting", maxDepth)
			}
		case c == '}' || c == ']':
			open = open[:len(open)-1]
		case c == '"':
			n, err = scanString(data[i:])
			lastString = data[i : i+n]
		case c == ':':
			err = addKey(&open[len(open)-1], lastString)
		case c >= '0' && c <= '9':
			n, err = scanNumber(data[i:])
		}
		if err != nil {
			return i, err
		}
	}
	return 0, nil
}

func addKey(keys *map[string]bool, literal []byte) error {
	key := string(literal[1 : len(literal)-1])
	if bytes.IndexByte(literal, '\\') >= 0 {
		var unescaped string
		if err := json.Unmarshal(literal, &unescaped); err != nil {
			return err
		}
		key = unescaped
	}
	if (*keys)[key] {
		return fmt.Errorf("duplicate key %s", quote(key))
	}
	if *keys == nil {
		*keys = map[string]bool{}
	}
	(*keys)[key] = true
	return nil
}

// scanString returns the length of the string literal at the start of data.
func scanString(data []byte) (int, error) {
	const escapeLength = len(`\u0000`)
	i := 1
	for data[i] != '"' {
		switch {
		case data[i] != '\\':
			i++
		case !utf16.IsSurrogate(escapedRune(data[i:])):
			i += 2
		case utf16.DecodeRune(escapedRune(data[i:]), escapedRune(data[i+escapeLength:])) == unicode.ReplacementChar:
			return 0, errors.New("the string contains an unpaired surrogate")
		default:
			i += 2 * escapeLength
		}
	}
	return i + 1, nil
}

// escapedRune returns the value of the \u escape at the start of data, or 0 if there is none.
func escapedRune(data []byte) rune {
	if !bytes.HasPrefix(data, []byte(`\u`)) {
		return 0
	}
	r, _ := strconv.ParseUint(string(data[2:6]), 16, 16) // the decoder has checked the digits
	return rune(r)
}

// scanNumber returns the length of the unsigned number at the start of data.
func scanNumber(data []byte) (int, error) {
	n := len(data) - len(bytes.TrimLeft(data, "0123456789.eE+-"))
	if n > maxNumberBytes {
		return 0, fmt.Errorf("the number has more than %d characters", maxNumberBytes)
	}
	if e := bytes.IndexAny(data[:n], "eE"); e >= 0 {
		if exponent, err := strconv.Atoi(string(data[e+1 : n])); err != nil || exponent > maxExponent || exponent < -maxExponent {
			return 0, fmt.Errorf("the number's exponent is not between -%d and %d", maxExponent, maxExponent)
		}
	}
	return n, nil
}

// quote formats a name for a reason.
func quote(name string) string { return strconv.Quote(truncate(name, 100)) }

func truncate(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	for !utf8.RuneStart(text[maxBytes]) {
		maxBytes--
	}
	return text[:maxBytes] + "…"
}

package stages

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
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
	var err error
	decoder := jsontext.NewDecoder(bytes.NewBuffer(data))
	if doc.value, err = doc.read(decoder); err != nil {
		return nil, syntaxError(data, err)
	}
	if rest := bytes.TrimLeft(data[decoder.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return nil, fmt.Errorf("invalid JSON at byte %d: unexpected data after the value", len(data)-len(rest)+1)
	}
	return &doc, nil
}

// read returns the next value. The decoder rejects duplicate keys and unpaired surrogates.
func (d *document) read(decoder *jsontext.Decoder) (any, error) {
	token, err := decoder.ReadToken()
	if err != nil {
		return nil, err
	}
	d.depth = max(d.depth, decoder.StackDepth())
	if d.depth > maxDepth {
		return nil, &jsontext.SyntacticError{ByteOffset: decoder.InputOffset() - 1, Err: fmt.Errorf("more than %d levels of nesting", maxDepth)}
	}
	switch token.Kind() {
	case jsontext.KindBeginObject:
		return d.readObject(decoder)
	case jsontext.KindBeginArray:
		return d.readArray(decoder)
	case jsontext.KindString:
		return token.String(), nil
	case jsontext.KindNumber:
		number := token.String()
		if err := checkNumber(number); err != nil {
			return nil, &jsontext.SyntacticError{ByteOffset: decoder.InputOffset() - int64(len(number)), Err: err}
		}
		return json.Number(number), nil
	case jsontext.KindTrue, jsontext.KindFalse:
		return token.Bool(), nil
	default:
		return nil, nil // null
	}
}

func (d *document) readObject(decoder *jsontext.Decoder) (map[string]any, error) {
	object := map[string]any{}
	for {
		token, err := decoder.ReadToken()
		if err != nil || token.Kind() == jsontext.KindEndObject {
			return object, err
		}
		key := token.String()
		if object[key], err = d.read(decoder); err != nil {
			return nil, err
		}
	}
}

func (d *document) readArray(decoder *jsontext.Decoder) ([]any, error) {
	array := []any{}
	for decoder.PeekKind() != jsontext.KindEndArray {
		element, err := d.read(decoder)
		if err != nil {
			return nil, err
		}
		array = append(array, element)
	}
	_, err := decoder.ReadToken()
	return array, err
}

func checkNumber(number string) error {
	if len(strings.TrimPrefix(number, "-")) > maxNumberBytes {
		return fmt.Errorf("the number has more than %d characters", maxNumberBytes)
	}
	if e := strings.IndexAny(number, "eE"); e >= 0 {
		if exponent, err := strconv.Atoi(number[e+1:]); err != nil || exponent > maxExponent || exponent < -maxExponent {
			return fmt.Errorf("the number's exponent is not between -%d and %d", maxExponent, maxExponent)
		}
	}
	return nil
}

// syntaxError describes an error of read.
func syntaxError(data []byte, err error) error {
	syntax, ok := errors.AsType[*jsontext.SyntacticError](err)
	if !ok || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("invalid JSON: unexpected end of the value")
	}
	cause := syntax.Err
	switch {
	case errors.Is(cause, jsontext.ErrDuplicateName):
		cause = fmt.Errorf("duplicate key %s", quote(syntax.JSONPointer.LastToken()))
	case bytes.HasPrefix(data[syntax.ByteOffset:], []byte(`\`)): // the decoder's message quotes the characters that follow
		cause = errors.New("invalid escape sequence or unpaired surrogate")
	}
	return fmt.Errorf("invalid JSON at byte %d: %w", syntax.ByteOffset+1, cause)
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

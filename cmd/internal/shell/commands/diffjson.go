package commands

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"io"
	"math/big"
	"strings"
)

// canonicalJSON formats JSON so that equivalent documents are identical: sorted keys, no whitespace, and numbers without insignificant
// zeros.
func canonicalJSON(data []byte) ([]byte, bool) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, false
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, false // more than one document
	}
	var text bytes.Buffer
	err := PrintJSON(&text, plainNumbers(v))
	return text.Bytes(), err == nil
}

// maxIndentedDepth is the deepest nesting that is indented, because the size of the indentation grows with the square of the depth.
const maxIndentedDepth = 32

// jsonLines formats two results of canonicalJSON alike, with one value per line.
func jsonLines(a, b []byte) (linesA, linesB string) {
	indent := "  "
	if max(depthOf(a), depthOf(b)) > maxIndentedDepth {
		indent = ""
	}
	format := func(document []byte) string {
		var lines bytes.Buffer
		_ = json.Indent(&lines, document, "", indent) // the document is valid
		return lines.String()
	}
	return format(a), format(b)
}

// depthOf returns the deepest nesting of arrays and objects in a document.
func depthOf(document []byte) (depth int) {
	d := jsontext.NewDecoder(bytes.NewBuffer(document))
	for {
		if _, err := d.ReadToken(); err != nil {
			return depth
		}
		depth = max(depth, d.StackDepth())
	}
}

func plainNumbers(v any) any {
	switch v := v.(type) {
	case json.Number:
		return plainNumber(v)
	case []any:
		for i := range v {
			v[i] = plainNumbers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = plainNumbers(v[name])
		}
	}
	return v
}

// numberDigits is the maximum length of a number that is normalized. Longer numbers are left unchanged.
const numberDigits = 40

// plainNumber returns a number without an exponent and without insignificant zeros.
func plainNumber(n json.Number) json.Number {
	text := string(n)
	if strings.ContainsAny(text, "eE") || len(text) > numberDigits/2 {
		text = exactDecimal(n)
		if text == "" {
			return n
		}
	}
	if strings.Contains(text, ".") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	if text == "-0" {
		return "0"
	}
	return json.Number(text)
}

// exactDecimal returns a number with a fixed count of decimal places, or "" if it is too long, too large or too small.
func exactDecimal(n json.Number) string {
	f, _, err := big.ParseFloat(string(n), 10, 0, big.ToNearestEven)
	if err != nil || len(n) > numberDigits || f.Sign() != 0 && (f.MantExp(nil) > 3*numberDigits || f.MantExp(nil) < -3*numberDigits) {
		return ""
	}
	r, ok := new(big.Rat).SetString(string(n))
	if !ok {
		return ""
	}
	return r.FloatString(2 * numberDigits)
}

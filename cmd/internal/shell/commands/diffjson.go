package commands

import (
	"bytes"
	"encoding/json"
	"io"
	"math/big"
	"strings"
)

// canonicalJSON formats JSON so that equivalent documents are identical: sorted keys, one value per line, and numbers without
// insignificant zeros.
func canonicalJSON(data []byte) (string, bool) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return "", false
	}
	if _, err := d.Token(); err != io.EOF {
		return "", false // more than one document
	}
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err := e.Encode(plainNumbers(v))
	return text.String(), err == nil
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

func plainNumber(n json.Number) json.Number {
	f, _, err := big.ParseFloat(string(n), 10, 0, big.ToNearestEven)
	if err != nil || len(n) > numberDigits || f.Sign() != 0 && (f.MantExp(nil) > 3*numberDigits || f.MantExp(nil) < -3*numberDigits) {
		return n
	}
	r, ok := new(big.Rat).SetString(string(n))
	if !ok {
		return n
	}
	text := r.FloatString(2 * numberDigits)
	return json.Number(strings.TrimSuffix(strings.TrimRight(text, "0"), "."))
}

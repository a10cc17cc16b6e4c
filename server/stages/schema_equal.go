package stages

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// oneOfValues replaces the library's checks of enum and const, which compare a value with each constant in turn.
type oneOfValues struct {
	budget    *budget
	canonical map[string]bool
	composite bool // a constant is an array or an object
	violation jsonschema.ErrorKind
}

func newOneOfValues(b *budget, values []any, violation jsonschema.ErrorKind) oneOfValues {
	o := oneOfValues{budget: b, canonical: map[string]bool{}, violation: violation}
	unlimited := &budget{left: 1 << 62} // the size of a schema limits this work, and a stored schema must keep compiling
	for _, v := range values {
		o.canonical[string(unlimited.appendCanonical(nil, v))], o.composite = true, o.composite || isComposite(v)
	}
	b.spent += unlimited.spent
	return o
}

// Validate implements jsonschema.SchemaExt.
func (o oneOfValues) Validate(ctx *jsonschema.ValidatorContext, v any) {
	if isComposite(v) && !o.composite || !o.canonical[string(o.budget.appendCanonical(nil, v))] {
		ctx.AddError(o.violation)
	}
}

func isComposite(v any) bool {
	switch v.(type) {
	case []any, map[string]any:
		return true
	}
	return false
}

// uniqueItems replaces the library's check, which takes quadratic time for nested arrays that differ only in their structure.
type uniqueItems struct{ budget *budget }

// Validate implements jsonschema.SchemaExt.
func (u uniqueItems) Validate(ctx *jsonschema.ValidatorContext, v any) {
	list, _ := v.([]any)
	seen := map[string]bool{}
	for _, element := range list {
		u.budget.charge(step / 2)
		key := string(u.budget.appendCanonical(nil, element))
		if seen[key] {
			ctx.AddError(&kind.UniqueItems{})
			return
		}
		seen[key] = true
	}
}

// appendCanonical appends a text that is the same for two values only if they are equal.
func (b *budget) appendCanonical(text []byte, v any) []byte {
	b.charge(step / 4)
	switch v := v.(type) {
	case json.Number:
		if v != "-0" && !strings.ContainsAny(string(v), ".eE") { // JSON has no leading zeros
			b.charge(len(v) / 16)
			return append(append(text, v...), ';')
		}
		b.charge(compareCost(v))
		n, _ := new(big.Rat).SetString(string(v)) // parseJSON has limited the size
		text = append(text, n.RatString()...)
	case string:
		b.charge(len(v) / 4)
		text = strconv.AppendQuote(text, v)
	case []any:
		text = append(text, '[')
		for _, element := range v {
			text = b.appendCanonical(text, element)
		}
	case map[string]any:
		b.charge(step + len(v)*step/2)
		text = append(text, '{')
		for _, name := range slices.Sorted(maps.Keys(v)) {
			text = b.appendCanonical(b.appendCanonical(text, name), v[name])
		}
	default:
		text = fmt.Append(text, v)
	}
	return append(text, ';')
}

package stages

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// A small schema can take exponential time, and the library can be neither canceled nor limited. Each compiled subschema therefore gets a
// format check that charges the subschema's work to a budget before the work is done. Counting work instead of time makes the result
// independent of the server's load.

const (
	step     = 16 // cost of applying one subschema to one value; a cost of 1 is roughly one map lookup
	maxChain = 64 // maximum number of nested subschemas that apply to the same value, which limits the stack
)

type budget struct {
	perWrite int64
	left     int64 // for the current write
	spent    int64 // in the current batch
	depth    int   // of the current value; the library copies the location for each violation, so deep values cost more
}

type budgetExhausted struct{}

// parseCost is the cost of parsing one byte of JSON.
const parseCost = 3

// reset starts the budget for a write.
func (b *budget) reset() { b.left = b.perWrite }

// allow extends the budget for a value of the given size, and accounts for parsing it.
func (b *budget) allow(size int) {
	b.left += int64(size) * step
	b.spent += int64(size) * parseCost
}

func (b *budget) charge(cost int) {
	total := int64(cost) * int64(1+b.depth/16)
	b.spent += total
	if b.left -= total; b.left < 0 {
		panic(budgetExhausted{})
	}
}

// meter makes all subschemas charge their work. It returns an error for a schema whose recursion it cannot limit.
func (b *budget) meter(root *jsonschema.Schema) error {
	all, seen, tracksEvaluated := []*jsonschema.Schema{root}, map[*jsonschema.Schema]bool{root: true}, false
	for i := 0; i < len(all); i++ {
		s := all[i]
		if s.DynamicRef != nil || s.RecursiveRef != nil {
			return errors.New(`"$dynamicRef" and "$recursiveRef" are not supported; use "$ref"`)
		}
		tracksEvaluated = tracksEvaluated || s.UnevaluatedItems != nil || s.UnevaluatedProperties != nil
		for _, sub := range append(sameValueSchemas(s), memberSchemas(s)...) {
			if !seen[sub] {
				seen[sub], all = true, append(all, sub)
			}
		}
	}
	lengths := map[*jsonschema.Schema]int{}
	for _, s := range all {
		if chainLength(s, lengths) > maxChain {
			return fmt.Errorf(`"$ref" forms a cycle, or more than %d nested subschemas apply to the same value`, maxChain)
		}
	}
	for _, s := range all {
		b.meterOne(s, tracksEvaluated)
	}
	return nil
}

// sameValueSchemas returns the subschemas that apply to the same value as s.
func sameValueSchemas(s *jsonschema.Schema) []*jsonschema.Schema {
	list := slices.Concat(s.AllOf, s.AnyOf, s.OneOf, slices.Collect(maps.Values(s.DependentSchemas)))
	list = appendSchemas(list, s.Ref, s.Not, s.If, s.Then, s.Else)
	return appendSchemas(list, slices.Collect(maps.Values(s.Dependencies))...)
}

// memberSchemas returns the subschemas that apply to the elements, properties or property names of a value.
func memberSchemas(s *jsonschema.Schema) []*jsonschema.Schema {
	list := slices.Concat(s.PrefixItems, slices.Collect(maps.Values(s.Properties)), slices.Collect(maps.Values(s.PatternProperties)))
	return appendSchemas(list, s.PropertyNames, s.AdditionalProperties, s.UnevaluatedProperties, s.Contains, s.Items, s.AdditionalItems,
		s.Items2020, s.UnevaluatedItems)
}

// appendSchemas appends the subschemas in the given fields of a compiled schema.
func appendSchemas(list []*jsonschema.Schema, fields ...any) []*jsonschema.Schema {
	for _, field := range fields {
		switch f := field.(type) {
		case []*jsonschema.Schema:
			list = append(list, f...)
		case *jsonschema.Schema:
			if f != nil {
				list = append(list, f)
			}
		}
	}
	return list
}

// chainLength returns the length of the longest chain of sameValueSchemas from s. A cycle is longer than maxChain.
func chainLength(s *jsonschema.Schema, known map[*jsonschema.Schema]int) int {
	if n, ok := known[s]; ok {
		return n
	}
	known[s] = maxChain
	longest := 0
	for _, sub := range sameValueSchemas(s) {
		longest = max(longest, chainLength(sub, known))
	}
	known[s] = longest + 1
	return longest + 1
}

// meterOne makes s charge for its own keywords and for starting its subschemas. The subschemas cannot charge for that themselves, because
// the library skips the format check for a boolean schema and for a value of the wrong type.
func (b *budget) meterOne(s *jsonschema.Schema, tracksEvaluated bool) {
	branches := len(sameValueSchemas(s))
	started := branches - b.meterAnyOf(s)
	if s.Then != nil && s.Else != nil {
		started--
	}
	fixed := started*step + len(s.Required) + len(s.Dependencies) + len(s.DependentRequired)
	for _, names := range s.DependentRequired {
		fixed += len(names)
	}
	for _, dependency := range s.Dependencies {
		names, _ := dependency.([]string)
		fixed += len(names)
	}
	b.replaceComparisons(s)
	numeric := s.Minimum != nil || s.Maximum != nil || s.ExclusiveMinimum != nil || s.ExclusiveMaximum != nil || s.MultipleOf != nil ||
		s.Types != nil && slices.Contains(s.Types.ToStrings(), "integer")
	perProperty := 2 + step*len(s.PatternProperties)
	perProperty += step * len(appendSchemas(nil, s.PropertyNames, s.AdditionalProperties, s.UnevaluatedProperties))
	perItem := step * min(len(appendSchemas(nil, s.Items, s.AdditionalItems, s.Items2020, s.UnevaluatedItems)), 1)
	perItem += step * len(appendSchemas(nil, s.Contains))
	if tracksEvaluated { // each branch gets its own set of the members that are not evaluated yet
		perProperty, perItem = perProperty+4*(branches+1), perItem+4*(branches+1)
	}
	format, metered := s.Format, &jsonschema.Format{}
	if format != nil {
		metered.Name = format.Name
	}
	metered.Validate = func(v any) error {
		cost := fixed
		switch v := v.(type) {
		case map[string]any:
			cost += len(v)*perProperty + min(len(v), len(s.Properties))*step
			for name := range v {
				cost += len(name) / 16
			}
		case []any:
			cost += len(v)*perItem + min(len(v), len(s.PrefixItems))*step
		case string:
			if cost += len(v) / 16; format != nil {
				cost += len(v)
			}
		case json.Number:
			if numeric {
				cost += compareCost(v) / 2
			}
		}
		if b.charge(cost); format == nil {
			return nil
		}
		return format.Validate(v)
	}
	s.Format = metered
}

// meterAnyOf makes the later alternatives of anyOf charge only when they are reached, because the library stops at the first match. It
// inserts an alternative that never matches and charges for the next few. It returns the number of alternatives that are charged this way.
func (b *budget) meterAnyOf(s *jsonschema.Schema) (deferred int) {
	const group = 4
	var list []*jsonschema.Schema
	for alternatives := range slices.Chunk(s.AnyOf, group) {
		if list != nil {
			deferred += len(alternatives)
			list = append(list, &jsonschema.Schema{Location: s.Location, Format: &jsonschema.Format{Validate: func(any) error {
				b.charge((len(alternatives) + 1) * step)
				return errors.ErrUnsupported
			}}})
		}
		list = append(list, alternatives...)
	}
	s.AnyOf = list
	return deferred
}

// replaceComparisons replaces the keywords that compare values by checks that use a set and charge their own work.
func (b *budget) replaceComparisons(s *jsonschema.Schema) {
	if s.Enum != nil {
		s.Enum, s.Extensions = nil, append(s.Extensions, newOneOfValues(b, s.Enum.Values, &kind.Enum{}))
	}
	if s.Const != nil {
		s.Const, s.Extensions = nil, append(s.Extensions, newOneOfValues(b, []any{*s.Const}, &kind.Const{}))
	}
	if s.UniqueItems {
		s.UniqueItems, s.Extensions = false, append(s.Extensions, uniqueItems{b})
	}
}

// compareCost returns the maximum cost of comparing v with another value.
func compareCost(v any) int {
	cost := 1
	switch v := v.(type) {
	case json.Number:
		if cost = 2*step + len(v); strings.ContainsAny(string(v), "eE") {
			cost += 4 * step
		}
	case string:
		cost += len(v) / 64
	case []any:
		for _, element := range v {
			cost += compareCost(element)
		}
	case map[string]any:
		for name, member := range v {
			cost += compareCost(name) + compareCost(member)
		}
	}
	return cost
}

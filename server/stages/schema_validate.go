package stages

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
)

// The library's compiler takes quadratic time in the number of subschemas, and stores the location of each.
const (
	maxSubschemas    = 2000
	maxLocationBytes = 1024
	schemaURL        = "troupe:///schema"
)

// compileSchema compiles a schema whose compilation and later use are charged to b.
func compileSchema(doc any, b *budget) (compiled *jsonschema.Schema, err error) {
	defer recoverAs(&err)
	count, err := countSubschemas(doc, 0)
	if err != nil {
		return nil, err
	}
	if count > maxSubschemas {
		return nil, fmt.Errorf("the schema has %d objects and booleans, and the maximum is %d", count, maxSubschemas)
	}
	b.charge((200 + 30*count + count*count/200) * step)
	chargeUniqueness(doc, b)
	c := jsonschema.NewCompiler()
	c.DefaultDraft(jsonschema.Draft2020)
	c.UseLoader(nil) // the default loader reads files
	c.UseRegexpEngine(b.compileRegexp)
	c.AssertFormat()
	if err := c.AddResource(schemaURL, doc); err != nil {
		return nil, err
	}
	if compiled, err = c.Compile(schemaURL); err != nil {
		return nil, describeCompileError(err)
	}
	if err := b.meter(compiled); err != nil {
		return nil, err
	}
	return compiled, nil
}

// countSubschemas counts the values that can be subschemas. location is the length of the location of v.
func countSubschemas(v any, location int) (count int, err error) {
	if location > maxLocationBytes {
		return 0, fmt.Errorf("the nested names and ids in the schema add up to more than %d bytes", maxLocationBytes)
	}
	add := func(child any, name int) {
		n, childErr := countSubschemas(child, location+1+name)
		count, err = count+n, cmp.Or(err, childErr)
	}
	switch v := v.(type) {
	case bool:
		count++
	case []any:
		for _, child := range v {
			add(child, 1)
		}
	case map[string]any:
		count++
		for _, key := range []string{"$id", "id"} {
			id, _ := v[key].(string)
			location += len(id)
		}
		for name, child := range v {
			add(child, len(name))
		}
	}
	return count, err
}

// chargeUniqueness charges for the metaschemas' uniqueItems checks, which can compare all pairs of arrays and objects in a list.
func chargeUniqueness(v any, b *budget) {
	switch v := v.(type) {
	case []any:
		cost := compareCost(v) / 8
		for _, element := range v {
			switch element.(type) {
			case []any, map[string]any:
				b.charge(cost)
				chargeUniqueness(element, b)
			}
		}
	case map[string]any:
		for _, member := range v {
			chargeUniqueness(member, b)
		}
	}
}

func describeCompileError(err error) error {
	var load *jsonschema.LoadURLError
	var invalid *jsonschema.SchemaValidationError
	var violation *jsonschema.ValidationError
	switch {
	case errors.As(err, &load):
		return fmt.Errorf(`cannot load %s: "$ref" must refer to a part of the same schema, and "$schema" to a standard draft`,
			quote(strings.TrimPrefix(load.URL, "troupe:///")))
	case errors.As(err, &invalid) && errors.As(invalid.Err, &violation):
		first := firstViolation(violation)
		if _, ok := first.ErrorKind.(*kind.AnyOf); ok && len(first.Causes) > 0 { // the metaschemas list the usual form first
			first = firstViolation(first.Causes[0])
		}
		switch k := first.ErrorKind.(type) {
		case *kind.Format:
			return fmt.Errorf("not a valid JSON Schema: %s: %w", location(first), k.Err)
		case *kind.Enum:
			return fmt.Errorf("not a valid JSON Schema: %s must be one of %v", location(first), k.Want)
		}
		return fmt.Errorf("not a valid JSON Schema: %s", describeViolation(first))
	}
	return errors.New(strings.ReplaceAll(err.Error(), schemaURL, ""))
}

// validateDocument returns an error that describes one violation, or nil.
func validateDocument(schema *jsonschema.Schema, doc *document, b *budget) (err error) {
	defer recoverAs(&err)
	b.depth = doc.depth
	defer func() { b.depth = 0 }()
	b.charge(step)
	var violation *jsonschema.ValidationError
	if err := schema.Validate(doc.value); !errors.As(err, &violation) {
		return err
	}
	return errors.New(describeViolation(firstViolation(violation)))
}

// recoverAs turns a panic into an error. An exhausted budget interrupts the library with a panic. A bug in the library likewise rejects
// only the write that triggers it, instead of failing the stage.
func recoverAs(err *error) {
	switch reason := recover().(type) {
	case nil:
	case budgetExhausted:
		*err = errors.New("validation takes too many steps; simplify the schema, write less at a time, or raise stage.schema.steps")
	default:
		*err = fmt.Errorf("internal error in the JSON Schema library: %v", reason)
	}
}

// firstViolation selects the same violation for the same input, although the library reports them in map order.
func firstViolation(e *jsonschema.ValidationError) *jsonschema.ValidationError {
	switch e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.Reference, *kind.AllOf:
	default:
		return e
	}
	first := e
	for i, cause := range e.Causes {
		v := firstViolation(cause)
		if i == 0 || cmp.Or(slices.Compare(v.InstanceLocation, first.InstanceLocation), strings.Compare(v.SchemaURL, first.SchemaURL)) < 0 {
			first = v
		}
	}
	return first
}

// describeViolation names the location and the keyword. It omits the library's message, which quotes the value and the schema's constants:
// the writer may not be allowed to read the schema, and readers of the log may not be allowed to read the value.
func describeViolation(e *jsonschema.ValidationError) string {
	keyword, detail := "", ""
	if path := e.ErrorKind.KeywordPath(); len(path) > 0 {
		keyword = path[0]
	}
	switch k := e.ErrorKind.(type) {
	case *kind.FalseSchema:
		return location(e) + " is not allowed"
	case *kind.PropertyNames: // the library's location is unreliable for this keyword
		return fmt.Sprintf(`the property name %s violates "propertyNames"`, quote(k.Property))
	case *kind.Not:
		keyword = "not"
	case *kind.Dependency:
		keyword, detail = "dependencies", ": missing property "+quote(k.Missing[0])
	case *kind.DependentRequired:
		detail = ": missing property " + quote(k.Missing[0])
	case *kind.Required:
		detail = ": missing property " + quote(k.Missing[0])
	case *kind.AdditionalProperties:
		detail = ": unexpected property " + quote(slices.Min(k.Properties))
	case *kind.Type:
		detail = fmt.Sprintf(": expected %s, found %s", strings.Join(k.Want, " or "), k.Got)
	}
	return fmt.Sprintf("%s violates %q%s", location(e), keyword, detail)
}

var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

// location formats the position of a violation as a JSON Pointer.
func location(e *jsonschema.ValidationError) string {
	if len(e.InstanceLocation) == 0 {
		return "the value"
	}
	var pointer strings.Builder
	for _, name := range e.InstanceLocation {
		pointer.WriteString("/" + pointerEscaper.Replace(name))
	}
	return "the value at " + quote(pointer.String())
}

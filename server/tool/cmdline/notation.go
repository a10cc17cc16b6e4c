package cmdline

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/messages/notation"
)

// value converts a flag's text before the flag's own value reads it.
type value[T any] struct {
	pflag.Value
	parse func(string) (T, error)
}

// Set implements pflag.Value.
func (v value[T]) Set(text string) error {
	parsed, err := v.parse(text)
	if err != nil {
		return err
	}
	return v.Value.Set(fmt.Sprint(parsed))
}

// ParseWith makes a flag read its text with parse. The flag's value must accept the result in the form that fmt.Sprint gives it.
func ParseWith[T any](flag *pflag.Flag, parse func(string) (T, error)) {
	flag.Value = value[T]{flag.Value, parse}
}

// UseNotation replaces pflag's parser of a count, number or duration. It leaves other flags unchanged, including those that already have
// a parser of their own.
func UseNotation(flag *pflag.Flag) {
	switch fmt.Sprintf("%T", flag.Value) {
	case "*pflag.intValue", "*pflag.int32Value", "*pflag.int64Value", "*pflag.uintValue", "*pflag.uint32Value", "*pflag.uint64Value":
		ParseWith(flag, notation.Count)
	case "*pflag.float64Value":
		ParseWith(flag, notation.Number)
	case "*pflag.durationValue":
		ParseWith(flag, notation.Duration)
		if flag.DefValue == "0s" { // the help omits a default of 0, but recognizes 0s only for pflag's own type
			flag.DefValue = "0"
		}
	}
}

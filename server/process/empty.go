package process

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// CheckEmpty returns an error if args has an empty value before --, either for a flag or among the first n positional arguments. It sets
// no flag, and leaves other mistakes to the parser. All commands use it, so none needs a check of its own.
//
// An empty value usually comes from an unset shell variable, and a command would take it for an omitted one: --path "" would select the
// whole tree, and --context "" another ensemble.
func CheckEmpty(flags *pflag.FlagSet, args []string, n int) error {
	var empty error
	err := flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		switch {
		case f.Name == "key-file": // an empty value overrides $TROUPE_AGE_KEY_FILE
		case value == "", value == "=" && slices.Contains(args, "-"+f.Shorthand+"="): // pflag takes the = of -s= for the value
			empty = fmt.Errorf("the value of --%s is empty", f.Name)
		case strings.HasSuffix(f.Value.Type(), "Slice") && slices.Contains(strings.Split(value, ","), ""):
			empty = fmt.Errorf("the list in --%s has an empty element", f.Name)
		}
		return empty
	})
	if dash := flags.ArgsLenAtDash(); dash >= 0 {
		n = min(n, dash)
	}
	if i := slices.Index(flags.Args(), ""); err == nil && i >= 0 && i < n {
		return fmt.Errorf("argument %d is empty", i+1)
	}
	return empty
}

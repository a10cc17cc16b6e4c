package operate

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// NearestFlag adds a suggestion to an unknown-flag error. It also handles a long flag written with a single dash.
func NearestFlag(c *cobra.Command, err error) error {
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return err
	}
	name := unknown.GetSpecifiedName()
	if letters := unknown.GetSpecifiedShortnames(); letters != "" {
		name = strings.TrimLeft(letters, "-")
	}
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	return fmt.Errorf("%w%s; see %s --help", err, DidYouMean("--", Nearest(name, names)), c.CommandPath())
}

// DidYouMean returns the end of an error message that suggests a name, or "" if the name is empty.
func DidYouMean(dashes, name string) string {
	if name == "" {
		return ""
	}
	return "; did you mean " + dashes + name + "?"
}

package operate

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/messages/text"
)

// maxLength limits the length of a word, because the cost of a comparison is the product of both lengths.
const maxLength = 100

// Nearest returns the name that is most similar to word, or "" if none is similar. It ignores case. A name is similar if it needs one
// edit, or two for a word of more than four characters, or if it starts with word. Of equally similar names, the first is returned.
func Nearest(word string, names []string) string {
	word = strings.ToLower(word)
	typed := []rune(word)
	if len(typed) < 2 || len(typed) > maxLength {
		return ""
	}
	limit := 1
	if len(typed) > 4 {
		limit = 2
	}
	best, bestEdits := "", limit+1
	for _, name := range names {
		lower := strings.ToLower(name)
		edits := limit + 1
		if known := []rune(lower); len(known) <= len(typed)+limit {
			edits = text.EditDistance(typed, known)
		}
		if strings.HasPrefix(lower, word) {
			edits = min(edits, limit)
		}
		if edits < bestEdits {
			best, bestEdits = name, edits
		}
	}
	return best
}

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

//go:build full

package shell

import (
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// FuzzParse checks that a script without quotes is split at whitespace, and that each command's text has the same words by itself.
func FuzzParse(f *testing.F) {
	for _, text := range []string{"# x\nset /a {\"a\":1}\n\nls\t/", `set /a "say \"hi\"" 'C:\'`, "create /a 'two\n# lines' x\nget \"open"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := parse(text)
		for _, c := range list {
			fields := strings.FieldsFunc(c.text, func(r rune) bool { return strings.ContainsRune(blanks, r) })
			same := func(w commands.Word, field string) bool { return w == commands.Word{Text: field} }
			if !strings.ContainsAny(c.text, `"'`) && !slices.EqualFunc(c.words, fields, same) {
				t.Errorf("%q is split into %+v", c.text, c.words)
			}
			if again, err := parse(c.text); err != nil || len(again) != 1 || !slices.Equal(again[0].words, c.words) {
				t.Errorf("%q has the words %+v in a script, and %+v by itself: %v", c.text, c.words, again, err)
			}
		}
	})
}

package config

import (
	"slices"
	"strings"
	"testing"
)

// FuzzSplitJavaOptions checks that the options of a variable and of an argument file read back when they are quoted.
func FuzzSplitJavaOptions(f *testing.F) {
	f.Add("-Da='b c' \"-Dd=it's\" # x\r\n\"-De=\\t\\\n   f\\")
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	f.Fuzz(func(t *testing.T, text string) {
		for _, word := range splitArgFile(text) {
			if again := splitArgFile(`"` + escape.Replace(word) + `"`); !slices.Equal(again, []string{word}) {
				t.Errorf("%q is read back from a file as %q", word, again)
			}
		}
		words, _ := splitQuoted(text)
		for _, word := range words {
			if again := splitOptions(`"`+strings.ReplaceAll(word, `"`, `"'"'"`)+`"`, true); !slices.Equal(again, []string{word}) {
				t.Errorf("%q is read back from a variable as %q", word, again)
			}
		}
	})
}

package text

import (
	"strings"
	"unicode"
)

// ShellWord returns text as one word of a POSIX shell, for a command that a message suggests. It adds quotes only if they are necessary.
func ShellWord(text string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/._-+:@%,=", r)
	}
	if text != "" && !strings.ContainsFunc(text, special) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

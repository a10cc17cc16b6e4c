package config

import (
	"slices"
	"strings"
)

// splitOptions splits the value of a variable into Java options. The JVM removes quotes from the variables that it reads itself. A
// shell does not remove them from an expanded variable, but operators write them there too. In such a variable, quotes are therefore
// removed unless they are unbalanced or enclose a further option, as an apostrophe in a password may do.
func splitOptions(value string, readByJVM bool) []string {
	words, balanced := splitQuoted(value)
	swallows := func(word string) bool { return strings.Contains(strings.Join(strings.Fields(word), " "), " -D") }
	if !balanced || !readByJVM && slices.ContainsFunc(words, swallows) {
		return strings.Fields(value)
	}
	return words
}

// splitQuoted splits s at whitespace outside single and double quotes, and removes the quotes.
func splitQuoted(s string) (words []string, balanced bool) {
	var word strings.Builder
	var quote rune
	open := false
	for _, c := range s {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '"' || c == '\'':
			quote, open = c, true
		case c == ' ' || c == '\t' || c == '\n' || c == '\r':
			if open {
				words = append(words, word.String())
				word.Reset()
				open = false
			}
		default:
			word.WriteRune(c)
			open = true
		}
	}
	if open {
		words = append(words, word.String())
	}
	return words, quote == 0
}

// splitArgFile splits a Java argument file into options. Outside quotes, # starts a comment. Inside quotes, a backslash escapes the next
// character or continues the line. The end of a line closes an open quote.
func splitArgFile(text string) []string {
	var words []string
	var word []byte
	var quote byte
	text = strings.Join(splitLines(text), "\n") + "\n"
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\n', quote == 0 && strings.IndexByte(" \t\f", c) >= 0:
			if len(word) > 0 {
				words = append(words, string(word))
			}
			word, quote = nil, 0
		case quote == 0 && c == '#':
			i += strings.IndexByte(text[i:], '\n') - 1
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0 && c == '\\':
			i++
			if text[i] == '\n' {
				i = len(text) - len(strings.TrimLeft(text[i:], " \t\f\n")) - 1
			} else if escape := strings.IndexByte("nrtf", text[i]); escape >= 0 {
				word = append(word, "\n\r\t\f"[escape])
			} else {
				word = append(word, text[i])
			}
		default:
			word = append(word, c)
		}
	}
	return words
}

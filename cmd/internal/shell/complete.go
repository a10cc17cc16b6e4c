package shell

import (
	"context"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
)

// complete proposes ends for the word in front of the cursor. The only one that fits gets a slash if there is something below it, and else
// the end of the word.
func (s *Shell) complete(line string, pos int) terminal.Completion {
	runes := []rune(line)
	before, tail := string(runes[:pos]), string(runes[pos:])
	if s.openQuote != 0 { // a tab means itself in the text of several lines, and behind it nothing is proposed
		if endOfQuote(before, s.openQuote, true) < 0 {
			return terminal.Completion{Head: before, Words: []string{"\t"}, Tail: tail}
		}
		return terminal.Completion{Head: before, Tail: tail}
	}
	start := lastWord(before)
	head, word := before[:start], before[start:]
	var words splitter
	words.split(head, true)
	quote, begun := "", word
	if word != "" && (word[0] == '"' || word[0] == '\'') {
		quote = word[:1]
		begun = strings.ReplaceAll(strings.TrimSuffix(word[1:], quote), `\`+quote, quote)
	}
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	found := s.propose(ctx, words.words, begun)
	c := terminal.Completion{Head: head, Words: written(found.list, quote), Tail: tail, More: found.more}
	if quote != "" && len(c.Words) == 0 {
		c.Words = []string{word + "\t"} // text, in which a tab means itself
	}
	if len(found.list) == 1 {
		c.Words[0], c.Tail = joinTail(c.Words[0], strings.TrimPrefix(found.list[0].text, begun), quote, tail)
	}
	return c
}

// joinTail adapts a completed word to the text after the cursor. The added argument is the part of the name that completion inserts. If
// the tail already has some of that part, it is not repeated. If the word continues in the tail, it gets no slash, quote or space.
func joinTail(word, added, quote, tail string) (newWord, newTail string) {
	ends := blanks + "/"
	if quote != "" {
		ends = quote + "/"
	}
	rest := tail
	if end := strings.IndexAny(tail, ends); end >= 0 {
		rest = tail[:end]
	}
	if strings.HasPrefix(added, rest) || strings.HasSuffix(added, rest) {
		tail = tail[len(rest):]
	}
	tail = strings.TrimPrefix(tail, quote)
	switch {
	case tail == "" || strings.ContainsRune(blanks, rune(tail[0])):
		return word, tail
	case strings.HasSuffix(word, "/"):
		return strings.TrimSuffix(word, "/"), tail
	}
	word = strings.TrimSuffix(word, " ")
	if word[0] == '"' || word[0] == '\'' {
		word = word[:len(word)-1]
	}
	return word, tail
}

// written gives the proposals as they have to be typed, in quotes if one of them has blanks: else they would have no beginning in common.
func written(list []proposal, quote string) []string {
	if quote == "" && slices.ContainsFunc(list, func(p proposal) bool { return strings.ContainsAny(p.text, blanks) }) {
		quote = `"`
	}
	words := make([]string, len(list))
	for i, p := range list {
		if words[i] = p.text; quote != "" {
			words[i] = quote + strings.ReplaceAll(p.text, quote, `\`+quote)
		}
		switch {
		case len(list) > 1:
		case p.partial && !strings.HasSuffix(p.text, "/"):
			words[i] += "/"
		case !p.partial:
			words[i] += quote + " "
		}
	}
	return words
}

// lastWord is where the last word of text starts, a quoted one with its quote.
func lastWord(text string) int {
	start, quote := 0, byte(0)
	fresh := true // the next character starts a word
	for i := range len(text) {
		c := text[i]
		switch {
		case quote != 0:
			if c == quote && text[i-1] != '\\' {
				quote, fresh = 0, true
			}
		case c == ' ' || c == '\t' || c == '\n':
			fresh, start = true, i+1
		case fresh:
			start, fresh = i, false
			if c == '"' || c == '\'' {
				quote = c
			}
		}
	}
	return start
}

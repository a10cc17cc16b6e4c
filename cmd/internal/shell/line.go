package shell

import (
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
	"github.com/troupekeeper/troupe/messages"
)

const blanks = " \t\r\n"

// command is one command as it was written: its words, and its lines.
type command struct {
	words   []commands.Word
	text    string
	line    int    // where it begins in a script, from 1
	program string // the command line that receives the results; "" if they are printed
}

// holdsCredential tells of addauth, also where it is misspelt.
func (c command) holdsCredential() bool {
	return strings.EqualFold(c.words[0].Text, "addauth") || len(c.words) > 2 && c.words[1].Text == messages.SchemeDigest
}

// shown is the command's text as others may read it.
func (c command) shown() string {
	if !c.holdsCredential() || len(c.words) < 3 {
		return c.text
	}
	return c.words[0].Text + " " + c.words[1].Text + " ***"
}

// collector makes commands of lines. A command ends with its line, unless a quote is open there: that goes on in the next one. Lines
// that begin with # are comments.
type collector struct {
	split splitter
	text  []string // the lines of the unfinished command
	lines int      // all so far
}

// add takes a line and gives back the command that ends with it. One without words is a comment or an empty line. A line
// includes the CR that ends it, but not an LF.
func (c *collector) add(line string) (done command, complete bool) {
	if c.split.atCR { // a CR within quotes is data, so the line continues
		c.text[len(c.text)-1] += line
	} else {
		c.lines++
		if len(c.text) == 0 && strings.HasPrefix(line, "#") {
			return command{}, true
		}
		c.text = append(c.text, line)
	}
	if c.split.add(line); c.split.quote != 0 {
		return command{}, false
	}
	done = command{words: c.split.words, text: strings.Join(c.text, "\n"), line: c.lines - len(c.text) + 1}
	c.split, c.text = splitter{}, nil
	return done, true
}

// err tells of a quote that was open when the lines ended.
func (c *collector) err() error {
	if c.split.quote == 0 {
		return nil
	}
	return fmt.Errorf("unterminated quote %c at column %d", c.split.quote, c.split.column)
}

// parse takes all commands from a text.
func parse(text string) ([]command, error) {
	var c collector
	var found []command
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\r", "\r\n"), "\n") {
		if cmd, complete := c.add(line); complete && len(cmd.words) > 0 {
			found = append(found, cmd)
		}
	}
	return found, c.err()
}

// splitCommands returns the words of each command in a text.
func splitCommands(text string) ([][]commands.Word, error) {
	list, err := parse(text)
	words := make([][]commands.Word, len(list))
	for i, c := range list {
		words[i] = c.words
	}
	return words, err
}

// splitter cuts the lines of a command into words as zkCli does: blanks separate, a word that begins with a quote goes to the next quote
// of that kind. Quotes within a word mean themselves, so {"a":1} is one word, and so do backslashes, but for one in front of a quote
// that would end its word too early: "say \"hi\"" is say "hi".
type splitter struct {
	words  []commands.Word
	quote  byte   // that is open at the end of the lines so far, or 0
	column int    // where it began
	open   []byte // the word with that quote, so far
	lines  int
	atCR   bool // the last line has brought its own line end
}

// add takes the next line of the command.
func (s *splitter) add(line string) {
	if s.lines++; s.lines > 1 {
		if !s.atCR {
			s.open = append(s.open, '\n')
		}
		s.split(line, true)
		return
	}
	if !endsAtBackslash(line) {
		s.split(line, true)
		return
	}
	plain, escaped := splitter{lines: 1}, splitter{lines: 1}
	if plain.split(line, false) {
		*s = plain
	} else if escaped.split(line, true) {
		*s = escaped
	} else {
		*s = plain
	}
}

// endsAtBackslash tells whether the line has what can be read in two ways: a quote behind a backslash. A backslash is no escape in
// zkCli, so "C:\" must keep its meaning.
func endsAtBackslash(line string) bool {
	return strings.Contains(line, `\"`) || strings.Contains(line, `\'`)
}

// split takes the words of a line, with backslashes that escape a quote or without. It tells whether the reading makes sense: behind
// the quote that ends a word there is a blank or nothing, and no quote is left over.
func (s *splitter) split(line string, escapes bool) (sensible bool) {
	s.atCR = strings.HasSuffix(line, "\r")
	sensible = true
	rest := line
	for {
		if s.quote == 0 {
			if rest = strings.TrimLeft(rest, blanks); rest == "" {
				return sensible
			}
			if rest[0] != '"' && rest[0] != '\'' {
				end := strings.IndexAny(rest, blanks)
				if end < 0 {
					end = len(rest)
				}
				s.words = append(s.words, commands.Word{Text: rest[:end]})
				rest = rest[end:]
				continue
			}
			s.quote, s.column = rest[0], len(line)-len(rest)+1
			rest = rest[1:]
		}
		end := endOfQuote(rest, s.quote, escapes)
		text := rest[:max(end, 0)]
		if end < 0 {
			text = rest
		}
		if escapes {
			text = strings.ReplaceAll(text, `\`+string(s.quote), string(s.quote))
		}
		s.open = append(s.open, text...)
		if end < 0 {
			return sensible && escapes
		}
		rest = rest[end+1:]
		closed := rest == "" || strings.ContainsRune(blanks, rune(rest[0]))
		if !closed || (!escapes && strings.HasSuffix(text, `\`) && oddQuotes(rest, s.quote)) {
			sensible = false
		}
		s.words = append(s.words, commands.Word{Text: string(s.open), Quoted: true})
		s.open = s.open[:0]
		s.quote = 0
	}
}

// endOfQuote finds the quote that ends a word, -1 if there is none.
func endOfQuote(text string, quote byte, escapes bool) int {
	for i := 0; i < len(text); i++ {
		switch {
		case escapes && text[i] == '\\' && i+1 < len(text) && text[i+1] == quote:
			i++
		case text[i] == quote:
			return i
		}
	}
	return -1
}

// oddQuotes tells whether a quote without a backslash in front is left over in the text: it is what ends the word that seemed to have
// ended before.
func oddQuotes(text string, quote byte) bool {
	n := 0
	for i := range len(text) {
		if text[i] == quote && (i == 0 || text[i-1] != '\\') {
			n++
		}
	}
	return n%2 == 1
}

package login

import (
	"strings"
	"unicode/utf8"
)

type tokenKind uint8

const (
	tokenEnd          tokenKind = iota // end of file
	tokenText                          // a word or a quoted string
	tokenSign                          // any other character
	tokenNumber                        // unquoted text that starts like a number, which Java does not accept as a word
	tokenSingleQuoted                  // a string in single quotes, which Java accepts only as the name of a section
)

type token struct {
	kind tokenKind
	text string
	line int
}

// scanner splits a file into tokens as Java's StreamTokenizer does when it is configured for JAAS files.
type scanner struct {
	text      string
	at        int
	line      int
	openQuote int // line of the first unterminated quote; 0 if there is none
}

func (s *scanner) peek(ahead int) byte {
	if s.at+ahead < len(s.text) {
		return s.text[s.at+ahead]
	}
	return 0
}

func (s *scanner) next() token {
	s.skip()
	if s.at >= len(s.text) {
		return token{kind: tokenEnd, line: s.line}
	}
	c, line := s.text[s.at], s.line
	switch {
	case c == '"':
		s.at++
		return token{tokenText, s.quoted(c), line}
	case c == '\'':
		s.at++
		return token{tokenSingleQuoted, s.quoted(c), line}
	case isDigit(c) || c == '.' || c == '-' && (isDigit(s.peek(1)) || s.peek(1) == '.'):
		s.word()
		return token{tokenNumber, "", line}
	case isWord(c) && c != '-':
		return token{tokenText, s.word(), line}
	}
	s.at++
	return token{tokenSign, string(c), line}
}

// skip skips whitespace and comments. A single / also starts a comment.
func (s *scanner) skip() {
	for s.at < len(s.text) {
		switch c := s.text[s.at]; {
		case c == '/' && s.peek(1) == '*':
			end := strings.Index(s.text[s.at+2:], "*/")
			if end < 0 {
				s.advanceTo(len(s.text))
				return
			}
			s.advanceTo(s.at + 2 + end + 2)
		case c == '/':
			end := strings.IndexAny(s.text[s.at:], "\r\n")
			if end < 0 {
				end = len(s.text) - s.at
			}
			s.at += end
		case c <= ' ':
			s.advanceTo(s.at + 1)
		default:
			return
		}
	}
}

// advanceTo moves to the given offset and counts the lines on the way. A line ends in \n, \r\n or \r.
func (s *scanner) advanceTo(at int) {
	for ; s.at < at; s.at++ {
		if c := s.text[s.at]; c == '\n' || c == '\r' && s.peek(1) != '\n' {
			s.line++
		}
	}
}

func (s *scanner) word() string {
	start := s.at
	for s.at < len(s.text) && (isWord(s.text[s.at]) || isDigit(s.text[s.at]) || s.text[s.at] == '.') {
		s.at++
	}
	return s.text[start:s.at]
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isWord(c byte) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= utf8.RuneSelf || strings.IndexByte("$_-*", c) >= 0
}

// escapes maps the letters that have a special meaning after a backslash. Any other escaped character stands for itself.
var escapes = map[byte]byte{'a': '\a', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', 'v': '\v'}

// `quoted` reads a string up to its closing quote. As in Java, the end of the line also ends the string.
func (s *scanner) quoted(quote byte) string {
	var out strings.Builder
	for s.at < len(s.text) {
		c := s.text[s.at]
		if c == '\n' || c == '\r' {
			break
		}
		s.at++
		switch {
		case c == quote:
			return out.String()
		case c != '\\' || s.at == len(s.text):
			out.WriteByte(c)
		case isOctal(s.peek(0)):
			out.WriteRune(s.octal())
		default:
			c = s.text[s.at]
			s.advanceTo(s.at + 1)
			if e, ok := escapes[c]; ok {
				c = e
			}
			out.WriteByte(c)
		}
	}
	if s.openQuote == 0 && quote == '"' {
		s.openQuote = s.line
	}
	return out.String()
}

func isOctal(c byte) bool { return c >= '0' && c <= '7' }

// octal reads an octal character code of up to three digits, at most 377.
func (s *scanner) octal() (r rune) {
	digits := 2
	if s.peek(0) <= '3' {
		digits = 3
	}
	for ; digits > 0 && isOctal(s.peek(0)); digits-- {
		r = r<<3 + rune(s.peek(0)-'0')
		s.at++
	}
	return r
}

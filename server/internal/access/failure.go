package access

import "regexp"

// hiddenCause replaces a text that only admins may see.
const hiddenCause = "[hidden: the cause may quote private data, so it requires the role admin]"

// quoting matches the server's messages that include a text from a stage or a panic. Such a text can quote any name or value, from any
// earlier request and in any encoding, so no ACL can prove that a caller may see it.
var quoting = regexp.MustCompile(`stage [\w.-]+ (failed|panicked|rejected a \w+)|actor \S+ panicked|the consumer is not making progress`)

// Cause returns the text of a failure or a panic to an admin, and a placeholder to other callers.
func (f *Filter) Cause(text string) (visible string, hidden bool) {
	if text == "" || f.All() {
		return text, false
	}
	return hiddenCause, true
}

// Quotes reports whether a message includes a text from a stage or a panic.
func Quotes(message string) bool { return quoting.MatchString(message) }

// WithoutCause truncates a message before any text from a stage or a panic.
func WithoutCause(message string) string {
	if at := quoting.FindStringIndex(message); at != nil {
		return message[:at[1]] + " (see the server's log)"
	}
	return message
}

// LogLine is like Line for a line of the log. Of a line that quotes a stage or a panic it keeps only the event, because the fields that
// precede the message can quote them too.
func (f *Filter) LogLine(line string) (visible string, truncated bool) {
	if f.All() {
		return line, false
	}
	if event := quoting.FindString(line); event != "" {
		return event + " " + hiddenCause, true
	}
	return f.Line(line)
}

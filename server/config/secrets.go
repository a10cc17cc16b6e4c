package config

import (
	"regexp"
	"strings"
)

// hidden replaces a secret in output.
const hidden = "***"

// hides reports whether the value of a key must be redacted. The argument is the key as the user spelled it. Unknown keys are matched
// against more patterns than known keys.
func hides(written string) bool {
	if key, _ := lookupKey(written); key != nil && !key.family {
		return key.secret || secretName.MatchString(written)
	}
	return secretName.MatchString(written) || secretEnd.MatchString(written)
}

const (
	secretWords = `password|passwd|passphrase|passwort|secret|superdigest|credential|authorization|(?:webhook|admission)[._-]?url`
	// secretEnds are suffixes that mark a name as secret. JAAS lists users as user_NAME="password".
	secretEnds = `pass|pwd|token|api[._-]?key|access[._-]?key|private[._-]?key|\buser_\w+|\bsuper`
	nameChars  = `[\w.$-]*`
)

var (
	secretName = regexp.MustCompile(`(?i)` + secretWords)
	secretEnd  = regexp.MustCompile(`(?i)(` + secretEnds + `)$`)
	// secretSet matches an assignment to a secret name anywhere in a text, such as a comment, a -D option or a JAAS line.
	secretSet = regexp.MustCompile(`(?i)(` + nameChars + `(?:(?:` + secretWords + `)` + nameChars + `|(?:` + secretEnds + `))` +
		`["']?\s*[=:]\s*)\S.*`)
	// secretAfterSpace matches a secret name followed by whitespace and a value. In prose it may redact harmless text, which is safer than
	// missing a secret.
	secretAfterSpace = regexp.MustCompile(`(?i)(` + nameChars + `(?:password|passwd|passphrase|superdigest|addauth)` + nameChars +
		`["']?\s+)\S.*`)
	// secretURL matches the password in a URL.
	secretURL = regexp.MustCompile(`(://[^/\s:@]*:)\S*@`)
	// secretID matches the text after the user name in a digest identity or in curl's -u option.
	secretID = regexp.MustCompile(`(?i)(\bdigest:[^\s:,]*:|\s-u\s*[^\s:]+:)[^\s,]+`)
)

// HideSecrets replaces anything in line that looks like a password with asterisks. It redacts up to the end of the line, because the
// end of a password cannot be detected.
func HideSecrets(line string) string {
	for _, pattern := range []*regexp.Regexp{secretSet, secretAfterSpace} {
		line = pattern.ReplaceAllString(line, "${1}"+hidden)
	}
	return hideUser(line)
}

func hideUser(value string) string {
	return secretID.ReplaceAllString(secretURL.ReplaceAllString(value, "${1}"+hidden+"@"), "${1}"+hidden)
}

// shownValue returns a key's value as messages and commands display it, with secrets redacted.
func shownValue(key, value string) string {
	if value != "" && hides(key) {
		return hidden
	}
	return hideUser(value)
}

// redactText returns the file's text with secrets redacted, for display by the admin server. Settings are identified by their parsed
// keys, however those are spelled. Comments, which may also contain settings, are matched by pattern.
func redactText(s []byte, entries []sourceEntry) string {
	lines := splitLines(string(s))
	settled := make([]bool, len(lines))
	for _, e := range entries {
		if !hides(e.key) {
			continue
		}
		lines[e.origin.line-1] = e.key + "=" + hidden
		for i := e.origin.line; i < e.endLine && i < len(lines); i++ {
			lines[i] = hidden
		}
		for i := e.origin.line - 1; i < e.endLine && i < len(lines); i++ {
			settled[i] = true
		}
	}
	continued := false // this line continues a line that was redacted
	for i, line := range lines {
		switch {
		case settled[i]:
			continued = false
			continue
		case continued:
			lines[i] = hidden
		default:
			lines[i] = HideSecrets(line)
		}
		continued = lines[i] != line && strings.HasSuffix(line, `\`)
	}
	return strings.Join(lines, "\n")
}

package connect

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// ProfileText is the editable text of a profiles file. Edits preserve comments and order.
type ProfileText struct {
	lines []string
	end   string // line terminator
	err   error  // the first value that Set could not store
}

// ParseProfileText splits the contents of a file into an editable Text.
func ParseProfileText(s []byte) *ProfileText {
	whole := string(s)
	t := &ProfileText{end: "\n"}
	if strings.Contains(whole, "\r\n") {
		t.end = "\r\n"
	}
	if whole != "" {
		t.lines = properties.Lines(whole)
	}
	if n := len(t.lines); n > 0 && t.lines[n-1] == "" {
		t.lines = t.lines[:n-1]
	}
	return t
}

// Bytes returns the contents of the file.
func (t *ProfileText) Bytes() []byte {
	if len(t.lines) == 0 {
		return nil
	}
	return []byte(strings.Join(t.lines, t.end) + t.end)
}

// section returns a profile's header entry followed by its settings, or nil if the profile does not exist.
func (t *ProfileText) section(name string) []properties.Entry {
	entries, _ := parseEntries([]byte(strings.Join(t.lines, "\n")))
	isName := func(e properties.Entry) bool { return strings.HasPrefix(e.Key, "[") }
	from := slices.IndexFunc(entries, func(e properties.Entry) bool { return e.Key == "["+name+"]" })
	if from < 0 {
		return nil
	}
	if next := slices.IndexFunc(entries[from+1:], isName); next >= 0 {
		return entries[from : from+1+next]
	}
	return entries[from:]
}

// Add appends a profile unless it already exists. The name must be valid both in the file and as a path prefix, as in prod:/app.
func (t *ProfileText) Add(name string) error {
	if t.section(name) != nil {
		return nil
	}
	if name == "" || strings.ContainsAny(name, "[]=:/\\@") || strings.ContainsFunc(name, unicode.IsSpace) || name != text.Printable(name) {
		return fmt.Errorf("invalid context name %q: it must not be empty or contain spaces, control characters or any of []=:/\\@", name)
	}
	if len(t.lines) > 0 {
		t.lines = append(t.lines, "")
	}
	t.lines = append(t.lines, "["+name+"]")
	return nil
}

// Set replaces the values of a profile's setting. Only repeatable keys may have more than one value, and passing none removes the
// setting. Set does nothing if the profile does not exist. If a value would not be read back unchanged, Write fails.
func (t *ProfileText) Set(name, key string, values ...string) {
	found := t.section(name)
	if found == nil {
		return
	}
	at := found[len(found)-1].Last // number of lines before the new ones
	for _, e := range slices.Backward(found[1:]) {
		if e.Key == key {
			t.lines = slices.Delete(t.lines, e.First-1, e.Last)
			at = e.First - 1
		}
	}
	added := make([]string, len(values))
	for i, value := range values {
		added[i] = key + " = " + escapeValue(value)
	}
	t.lines = slices.Insert(t.lines, at, added...)
	if t.err == nil {
		t.err = t.checkStored(name, key, values)
	}
}

// escapeValue returns a value in properties syntax, on one line and without control characters.
func escapeValue(value string) string {
	var b strings.Builder
	for _, r := range value {
		switch {
		case r == '\\':
			b.WriteString(`\\`)
		case r < ' ':
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteString(text.Printable(string(r))) // its escapes for these characters have the form \uXXXX
		}
	}
	return b.String()
}

// checkStored returns an error if a setting does not have the given values. The error omits the values, which may be passwords.
func (t *ProfileText) checkStored(name, key string, values []string) error {
	var stored []string
	for _, e := range t.section(name) {
		if e.Key == key {
			stored = append(stored, e.Value)
		}
	}
	if slices.Equal(stored, values) {
		return nil
	}
	cause := "the line before it ends with a backslash; remove that with troupe context edit"
	for _, value := range values {
		if value != strings.TrimSpace(value) {
			cause = "the file format does not keep whitespace at the start or end of a value"
		} else if !utf8.ValidString(value) {
			cause = "the value is not valid UTF-8"
		} else if comment.MatchString(value) && !literalKey.MatchString(key) {
			cause = "a part of the value would be read as a comment"
		}
	}
	return fmt.Errorf("cannot store %s in context %s: %s", key, name, cause)
}

// Remove deletes a profile. Comments above it are kept, because they may refer to other profiles.
func (t *ProfileText) Remove(name string) {
	found := t.section(name)
	if found == nil {
		return
	}
	from, to := found[0].First-1, found[len(found)-1].Last
	if to < len(t.lines) && strings.TrimSpace(t.lines[to]) == "" {
		to++
	} else if to == len(t.lines) && from > 0 && strings.TrimSpace(t.lines[from-1]) == "" {
		from--
	}
	t.lines = slices.Delete(t.lines, from, to)
}

// Write atomically replaces the file with one that only its owner can read. A symbolic link is followed and preserved.
func (t *ProfileText) Write(path string) error {
	if t.err != nil {
		return t.err
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".profiles-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(t.Bytes())
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return os.Rename(f.Name(), path)
}

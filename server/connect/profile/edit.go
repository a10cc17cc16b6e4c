package profile

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// Text is the editable text of a profiles file. Edits preserve comments and order.
type Text struct {
	lines []string
	end   string // line terminator
}

// ParseText splits the contents of a file into an editable Text.
func ParseText(text []byte) *Text {
	whole := string(messages.DecodeText(text))
	t := &Text{end: "\n"}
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
func (t *Text) Bytes() []byte {
	if len(t.lines) == 0 {
		return nil
	}
	return []byte(strings.Join(t.lines, t.end) + t.end)
}

// section returns a profile's header entry followed by its settings, or nil if the profile does not exist.
func (t *Text) section(name string) []properties.Entry {
	entries, _ := properties.Parse([]byte(strings.Join(t.lines, "\n")))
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
func (t *Text) Add(name string) error {
	if t.section(name) != nil {
		return nil
	}
	if name == "" || strings.ContainsAny(name, " []=:/\\@") || name != messages.Printable(name) {
		return fmt.Errorf("invalid context name %q: it must not be empty or contain spaces or any of []=:/\\@", name)
	}
	if len(t.lines) > 0 {
		t.lines = append(t.lines, "")
	}
	t.lines = append(t.lines, "["+name+"]")
	return nil
}

// Set replaces the values of a profile's setting. Only repeatable keys may have more than one value, and passing none removes the
// setting. Set does nothing if the profile does not exist.
func (t *Text) Set(name, key string, values ...string) {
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
		added[i] = key + " = " + strings.ReplaceAll(value, `\`, `\\`)
	}
	t.lines = slices.Insert(t.lines, at, added...)
}

// Remove deletes a profile. Comments above it are kept, because they may refer to other profiles.
func (t *Text) Remove(name string) {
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
func (t *Text) Write(path string) error {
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
	if closed := f.Close(); err == nil {
		err = closed
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return os.Rename(f.Name(), path)
}

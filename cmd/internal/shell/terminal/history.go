package terminal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"
)

const (
	historyLines = 1000
	// historyLineMax is the maximum size of a saved entry, in bytes. The history is for commands, not for data.
	historyLineMax = 4000
	// lineEnd represents a newline within an entry in the file. Typed or pasted text never contains this character.
	lineEnd = "\x1e"
)

// history holds the entered lines, oldest first. Each entry is appended to the file immediately, so entries from concurrent shells are
// preserved.
type history struct {
	file     string // "" disables saving
	warnings io.Writer
	entries  []string
	warned   bool
}

// load reads the file and truncates it if it has grown too long.
func (h *history) load() {
	if h.file == "" {
		return
	}
	data, err := os.ReadFile(h.file)
	if err != nil {
		return // a missing or unreadable history must not prevent startup
	}
	lines := strings.Split(strings.TrimSuffix(string(data), "\n"), "\n")
	recent := lines[max(0, len(lines)-historyLines):]
	for _, line := range recent {
		if line != "" && utf8.ValidString(line) {
			h.entries = append(h.entries, strings.ReplaceAll(line, lineEnd, "\n"))
		}
	}
	if len(lines) > 2*historyLines {
		h.warn(replaceFile(h.file, strings.Join(recent, "\n")+"\n"))
	}
}

// add records an entry unless it repeats the previous one.
func (h *history) add(text string) {
	if n := len(h.entries); n > 0 && h.entries[n-1] == text {
		return
	}
	h.entries = append(h.entries, text)
	if h.file == "" || len(text) > historyLineMax {
		return
	}
	h.warn(appendLine(h.file, strings.ReplaceAll(text, "\n", lineEnd)))
}

func (h *history) warn(err error) {
	if err != nil && !h.warned {
		fmt.Fprintf(h.warnings, "cannot save the history: %v\n", err)
		h.warned = true
	}
}

func appendLine(file, line string) error {
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line + "\n")
	return errors.Join(err, f.Close())
}

// replaceFile writes a temporary file and renames it, so that a crash leaves either the old or the new contents.
func replaceFile(file, text string) error {
	f, err := os.CreateTemp(filepath.Dir(file), "history-*") // readable only by its owner
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		os.Remove(f.Name())
	}
	return err
}

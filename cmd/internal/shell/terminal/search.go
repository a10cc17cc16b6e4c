package terminal

import "strings"

// search is a history search started with Ctrl-R.
type search struct {
	pattern string
	before  string // the line before the search started
	index   int    // index of the entry shown
	missed  bool   // no entry matches the pattern
}

func (s *search) prompt() string {
	if s.missed {
		return "(failed reverse-i-search)`" + s.pattern + "': "
	}
	return "(reverse-i-search)`" + s.pattern + "': "
}

// seek handles a key during a search and reports whether it was consumed. Any other key ends the search and applies to the line that
// was found.
func (e *Editor) seek(k key) bool {
	s := e.searched
	switch {
	case k == ctrlR:
		e.find(s.index)
	case k == backspace || k == ctrlH:
		if pattern := []rune(s.pattern); len(pattern) > 0 {
			s.pattern = string(pattern[:len(pattern)-1])
		}
		e.find(len(e.history.entries))
	case k == ctrlG:
		e.line.set(s.before)
		e.searched = nil
	case k == keyPaste:
		s.pattern += e.keys.pasted
		e.find(len(e.history.entries))
	case k >= ' ':
		s.pattern += string(rune(k))
		e.find(min(s.index+1, len(e.history.entries)))
	default:
		e.searched = nil
		e.historyIndex = len(e.history.entries)
		return k == keyEscape
	}
	return true
}

// find shows the newest matching history entry whose index is less than the argument.
func (e *Editor) find(before int) {
	s := e.searched
	if s.pattern == "" {
		return
	}
	for i := before - 1; i >= 0; i-- {
		entry := e.history.entries[i]
		if at := strings.Index(entry, s.pattern); at >= 0 {
			s.index, s.missed = i, false
			e.line.set(entry)
			e.line.at = len([]rune(entry[:at]))
			return
		}
	}
	s.missed = true
}

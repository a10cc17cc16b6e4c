package process

import (
	"bytes"
	"sync"
)

// maxRecent is the number of bytes that a Recent keeps, enough for a few thousand lines.
const maxRecent = 512 << 10

// Recent keeps the most recent lines written to it, for troubleshooting.
type Recent struct {
	mu   sync.Mutex
	text []byte // up to twice maxRecent, so that old lines are rarely copied
}

// Write implements io.Writer. It expects complete lines and never fails.
func (r *Recent) Write(lines []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.text)+len(lines) > 2*maxRecent {
		r.text = append(r.text[:0], latest(r.text)...)
	}
	r.text = append(r.text, latest(lines)...)
	return len(lines), nil
}

// Lines returns a copy of the most recent lines.
func (r *Recent) Lines() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return bytes.Clone(latest(r.text))
}

// latest returns at most the last maxRecent bytes of text, starting at a line boundary.
func latest(text []byte) []byte {
	if len(text) <= maxRecent {
		return text
	}
	text = text[len(text)-maxRecent-1:]
	return text[bytes.IndexByte(text, '\n')+1:]
}

package words

import (
	"bytes"
	"maps"
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
)

// sessionLineBytes is the maximum length of a line that holds only a session id, with a tab or a colon.
const sessionLineBytes = len("\t0x0123456789abcdef\n")

// pathsBytes returns the size of the output of writePaths, unless a path needs escapes. Growing a buffer by doubling would allocate up to
// four times as much.
func pathsBytes(paths map[messages.SessionID][]string) (size int) {
	for _, list := range paths {
		size += sessionLineBytes
		for _, path := range list {
			size += len(path) + len("\t\n")
		}
	}
	return size
}

// writePaths writes a line with each session and the suffix, followed by the session's paths.
func writePaths(w *bytes.Buffer, paths map[messages.SessionID][]string, suffix string) {
	for _, id := range slices.Sorted(maps.Keys(paths)) {
		writeLine(w, id.String(), suffix)
		for _, path := range paths[id] {
			writeLine(w, "\t", text.Printable(path))
		}
	}
}

// writeLine writes a line of a long list, several times faster than package fmt.
func writeLine(w *bytes.Buffer, start, end string) {
	w.WriteString(start)
	w.WriteString(end)
	w.WriteByte('\n')
}

package status

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/server/internal/visibility"
)

// withoutHiddenNames removes the node names that the caller may not list from a member's file. If it removes any, it also returns a note
// for the list of contents.
func withoutHiddenNames(visible *visibility.Filter, name string, text []byte) (filtered []byte, note string) {
	isLog, isMetrics := name == "log.txt", name == "metrics.txt"
	if visible.All() || !isLog && !isMetrics {
		return text, ""
	}
	var out bytes.Buffer
	hidden := 0
	for line := range strings.Lines(string(text)) {
		if isMetrics && strings.Contains(line, visibility.NamespaceMetric) && !visible.TopLevel() {
			hidden++
			continue
		}
		if isLog {
			if start, truncated := visible.LogLine(line); truncated {
				line = start + "\n"
				hidden++
			}
		}
		out.WriteString(line)
	}
	if hidden > 0 {
		note = fmt.Sprintf(" (lines with node names hidden by ACLs: %d; an admin's bundle is complete)", hidden)
	}
	return out.Bytes(), note
}

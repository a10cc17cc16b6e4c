package status

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/server/internal/access"
)

// withoutHiddenNames removes the node names that the caller may not list from a member's file. If it removes any, it also returns a note
// for the list of contents.
func withoutHiddenNames(visible *access.Filter, name string, text []byte) (filtered []byte, note string) {
	isLog, isMetrics := name == "log.txt", name == "metrics.txt"
	if visible.All() || !isLog && !isMetrics {
		return text, ""
	}
	var out bytes.Buffer
	hidden := 0
	for line := range strings.Lines(string(text)) {
		if isMetrics && strings.Contains(line, access.NamespaceMetric) && !visible.Namespace(namespaceOf(line)) {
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

// namespaceOf returns the label of a per-namespace sample in Prometheus' text format, or "".
func namespaceOf(line string) string {
	_, rest, _ := strings.Cut(line, "{key=")
	quoted, _ := strconv.QuotedPrefix(rest)
	name, _ := strconv.Unquote(quoted)
	return name
}

// withoutStageSettings removes the text settings of custom stages from a file. Each member does this, because only it knows its values.
// The server that assembles the bundle does the same for the files that it adds.
func withoutStageSettings(f access.SecretFilter, name string, text []byte) []byte {
	switch path.Base(name) {
	case "zoo.cfg", "log.txt":
		return []byte(f.HideValues(f.Hide(string(text))))
	case "status.json":
		return jsonString.ReplaceAllFunc(text, func(quoted []byte) []byte {
			var s string
			if json.Unmarshal(quoted, &s) != nil { // the name of a field, with its colon
				return quoted
			}
			return bytes.TrimSpace(document(f.HideValues(f.Hide(s))))
		})
	}
	return text
}

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*":?`)

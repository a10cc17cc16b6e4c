package process

import (
	"fmt"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/server/config"
)

// DescribeKeys returns the output of --help-config for a program that adds the given stages. If there are search terms, it describes only
// the keys that have every term in their name or description, and returns an error if no key does.
func DescribeKeys(terms []string, stages []custom.Spec) (string, error) {
	var all, found strings.Builder
	if err := config.WriteHelp(&all, stages); err != nil || len(terms) == 0 {
		return all.String(), err
	}
	const keyIndent, textIndent = "  ", "      "
	var entries []string
	for line := range strings.Lines(all.String()) {
		switch {
		case strings.HasPrefix(line, textIndent) && len(entries) > 0:
			entries[len(entries)-1] += line
		case strings.HasPrefix(line, keyIndent):
			entries = append(entries, line)
		}
	}
	for _, entry := range entries {
		lacks := func(term string) bool { return !strings.Contains(strings.ToLower(entry), strings.ToLower(term)) }
		if !slices.ContainsFunc(terms, lacks) {
			found.WriteString(entry)
		}
	}
	if found.Len() == 0 {
		return "", fmt.Errorf("no configuration key has %q in its name or description", strings.Join(terms, " "))
	}
	return found.String(), nil
}

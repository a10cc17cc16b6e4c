package main

import (
	"crypto/sha256"
	"fmt"
	"go/token"
	"slices"
	"strings"
)

// oldLinesList has the fingerprints of the lines that predate the rules for new lines. It is a file so that these rules also work in
// an archive or a shallow clone.
const oldLinesList = "cmd/tidy/oldlines.txt"

const oldLinesHeader = `# The fingerprints of the lines in commit 1280ed43 that break the rules if-action and mixed-logic.
# Do not add entries or update the paths: a line stays exempt when it moves.
# If one of these rules changes, build tidy and run it with -fingerprints in a checkout of that commit.
`

// occurrence is a place that breaks a rule for new lines.
type occurrence struct {
	path        string
	line        int
	fingerprint string
}

// occurrenceAt returns an occurrence on the line of pos. Its fingerprint covers that line and the line of other, which is usually the
// same one, and ignores indentation and alignment.
func occurrenceAt(f *File, pos, other token.Pos) occurrence {
	words := strings.Fields(f.Lines[f.Line(pos)-1] + "\n" + f.Lines[f.Line(other)-1])
	sum := sha256.Sum256([]byte(strings.Join(words, " ")))
	return occurrence{f.Path, f.Line(pos), fmt.Sprintf("%x", sum[:4])}
}

// newLineRules maps the name of each rule for new lines to the function that finds its occurrences.
var newLineRules = map[string]func(*File) []occurrence{"if-action": findIfActions, "mixed-logic": findMixedLogic}

// listOldLines returns the content of oldLinesList that exempts all occurrences in the tree. Each line has a rule, a path and fingerprints.
func listOldLines(t *Tree) string {
	var lines []string
	for rule, find := range newLineRules {
		t.Go(func(f *File) {
			var fingerprints []string
			for _, o := range find(f) {
				fingerprints = append(fingerprints, o.fingerprint)
			}
			if len(fingerprints) > 0 {
				lines = append(lines, fmt.Sprintln(rule, f.Path, strings.Join(fingerprints, " ")))
			}
		})
	}
	slices.Sort(lines)
	return oldLinesHeader + strings.Join(lines, "")
}

// inNewLines returns a finding with the text for each occurrence of the rule that oldLinesList does not exempt. Each fingerprint exempts
// one occurrence in any file, so a moved line stays old and a copy is new. The listed file has priority, so that the copy is reported.
func inNewLines(t *Tree, rule, text string) (found []Finding) {
	unused := map[string][]string{} // the listed paths by fingerprint
	if list := t.byPath[oldLinesList]; list != nil {
		for _, line := range list.Lines {
			if fields := strings.Fields(line); len(fields) > 2 && fields[0] == rule {
				for _, fingerprint := range fields[2:] {
					unused[fingerprint] = append(unused[fingerprint], fields[1])
				}
			}
		}
	}
	var elsewhere []occurrence
	t.Go(func(f *File) {
		for _, o := range newLineRules[rule](f) {
			if i := slices.Index(unused[o.fingerprint], o.path); i >= 0 {
				unused[o.fingerprint] = slices.Delete(unused[o.fingerprint], i, i+1)
			} else {
				elsewhere = append(elsewhere, o)
			}
		}
	})
	for _, o := range elsewhere {
		if paths := unused[o.fingerprint]; len(paths) > 0 {
			unused[o.fingerprint] = paths[1:]
		} else {
			found = append(found, Finding{o.path, o.line, rule, text})
		}
	}
	return found
}

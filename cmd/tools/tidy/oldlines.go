package main

import (
	"crypto/sha256"
	"fmt"
	"go/token"
	"maps"
	"path"
	"slices"
	"strings"
)

// oldLinesList has the fingerprints of the lines that predate the rules for new lines. It is a file so that these rules also work in
// an archive or a shallow clone.
const oldLinesList = "cmd/tools/tidy/oldlines.txt"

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
var newLineRules = map[string]func(*File) []occurrence{
	"if-action":    findIfActions,
	"mixed-logic":  findMixedLogic,
	"multi-assign": findMultiAssigns,
}

// listOldLines returns the lines of oldLinesList that exempt all occurrences of a rule of newLineRules in the tree. Each line has the
// rule, a directory, and the names of its files, each followed by its fingerprints.
func listOldLines(t *Tree, rule string) string {
	byDir := map[string][]string{}
	t.Go(func(f *File) {
		dir := path.Dir(f.Path)
		for i, o := range newLineRules[rule](f) {
			if i == 0 {
				byDir[dir] = append(byDir[dir], path.Base(f.Path))
			}
			byDir[dir] = append(byDir[dir], o.fingerprint)
		}
	})
	var list strings.Builder
	for _, dir := range slices.Sorted(maps.Keys(byDir)) {
		fmt.Fprintln(&list, rule, dir, strings.Join(byDir[dir], " "))
	}
	return list.String()
}

// readOldLines returns the paths that oldLinesList has for each fingerprint of a rule.
func readOldLines(t *Tree, rule string) map[string][]string {
	paths := map[string][]string{}
	list := t.byPath[oldLinesList]
	if list == nil {
		return paths
	}
	for _, line := range list.Lines {
		fields := strings.Fields(line)
		if len(fields) < 2 || fields[0] != rule {
			continue
		}
		var file string
		for _, field := range fields[2:] {
			if strings.HasSuffix(field, ".go") {
				file = path.Join(fields[1], field)
			} else {
				paths[field] = append(paths[field], file)
			}
		}
	}
	return paths
}

// inNewLines returns a finding with the text for each occurrence of the rule that oldLinesList does not exempt. Each fingerprint exempts
// one occurrence in any file, so a moved line stays old and a copy is new. The listed file has priority, so that the copy is reported.
func inNewLines(t *Tree, rule, text string) (found []Finding) {
	unused := readOldLines(t, rule)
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

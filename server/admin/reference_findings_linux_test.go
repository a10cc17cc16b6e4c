package admin_test

import (
	"slices"
	"strings"
	"testing"
)

const findingsFile = "testdata/findings.yaml"

type findingSection struct {
	Title, Intro string
	Rows         [][3]string // the codes, their meaning and the fix
}

// TestReferenceOfFindings checks that the manual has one row for each code of a status finding, and no other rows.
func TestReferenceOfFindings(t *testing.T) {
	missing := map[string]bool{}
	for _, code := range findingCodes(t) {
		missing[code] = true
	}
	var b strings.Builder
	for _, s := range readSections[findingSection](t, findingsFile) {
		var rows [][]string
		for _, row := range s.Rows {
			codes := strings.Fields(row[0])
			for _, code := range codes {
				if !missing[code] {
					t.Errorf("%s lists %s twice, or findingCodes does not find it in the source", findingsFile, code)
				}
				delete(missing, code)
			}
			rows = append(rows, []string{codeList(codes...), row[1], row[2]})
		}
		writeSection(&b, s.Title, s.Intro, []string{"Finding", "Meaning", "Fix"}, rows)
	}
	for code := range missing {
		t.Errorf("describe the finding %s in %s", code, findingsFile)
	}
	checkPage(t, "findings", "Status findings", "findings", b.String())
}

// findingCodes returns the codes that findings are created with, and those in the tables of texts for callers without a role. Only those
// tables spell out the codes that are composed at run time.
func findingCodes(t *testing.T) (codes []string) {
	names := slices.Concat(
		inSource(t, `(?:\.find\(|\bCode: +)("[a-z_]+"|\w+),`, "../status", "../internal", "../../actors/security/tlsconfig"),
		inSource(t, `\n\t("[a-z_]+"|\w+): +(?:"|true)`, "../status/overview.go"),
		inSource(t, `\n\t(\w+) += "[a-z_]+"`, "../status/findings.go"),
	)
	constants := map[string]string{}
	for _, declaration := range inSource(t, `\n(?:\t|const )(\w+ += "[a-z_]+)"`, "../internal", "../status") {
		name, value, _ := strings.Cut(declaration, `= "`)
		constants[strings.TrimSpace(name)] = value
	}
	for _, name := range names {
		if name[0] == '"' {
			codes = append(codes, strings.Trim(name, `"`))
		} else if value, ok := constants[name]; ok {
			codes = append(codes, value)
		}
	}
	return codes
}

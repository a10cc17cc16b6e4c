package feature

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

var update = flag.Bool("update", false, "regenerate the manual's reference of findings")

const updateCommand = "go test ./server/feature -run TestReference -update"

// TestReference checks that each entry is complete, and that the manual matches the catalog.
func TestReference(t *testing.T) {
	var sections []struct {
		Title, Intro string
		Rows         []struct {
			Meaning, Fix string
			Kinds        []FindingKind
		}
	}
	d := yaml.NewDecoder(bytes.NewReader(catalog))
	d.KnownFields(true)
	if err := d.Decode(&sections); err != nil {
		t.Fatal(err)
	}
	page := "# Status findings\n\n<!-- Generated from server/feature/catalog.yaml: " + updateCommand + " -->\n"
	seen := map[string]bool{}
	for _, s := range sections {
		page += "\n" + s.Intro
		if s.Title != "" {
			page += "## " + s.Title + "\n\n| Finding | Meaning | Fix |\n|---|---|---|\n"
		}
		for _, row := range s.Rows {
			var codes []string
			for _, k := range row.Kinds {
				if seen[k.Code] || slices.Contains([]string{k.Next, row.Meaning, row.Fix}, "") || (k.Text == "") != (k.Public != k.Secret) {
					t.Errorf("%s must be listed once, with meaning, fix, next, and one of text, public and secret", k.Code)
				}
				seen[k.Code] = true
				codes = append(codes, k.Code)
			}
			page += fmt.Sprintf("| `%s` | %s | %s |\n", strings.Join(codes, "`, `"), row.Meaning, row.Fix)
		}
	}
	const file = "../../cmd/troupe/manual/findings.md"
	if *update {
		if err := os.WriteFile(file, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(file); err != nil || string(text) != page {
		t.Errorf("%s is out of date (%v); run: %s", file, err, updateCommand)
	}
}

// composed lists the codes that the packages monitor and memory assemble at run time.
var composed = strings.Fields("snapshot_failing purge_failing sync_learner_failing watch_memory_low watch_memory_full " +
	"session_memory_low session_memory_full")

func TestCatalogMatchesTheChecks(t *testing.T) {
	source := readSource(t, ".", "*", "../admin", "../../actors/security/tlsconfig")
	constants := map[string]string{}
	for _, m := range regexp.MustCompile(`\n(?:\t|const )(\w+) += "([a-z_]+)"`).FindAllStringSubmatch(source, -1) {
		constants[m[1]] = m[2]
	}
	used := slices.Clone(composed)
	for prefix, text := range map[string]string{`\bCode: +`: source, `(?:\.find|\.advise|\tadd)\(`: readSource(t, "status")} {
		for _, m := range regexp.MustCompile(prefix+`(?:"([a-z_]+)"|(\w+)),`).FindAllStringSubmatch(text, -1) {
			used = append(used, m[1]+constants[m[2]])
		}
	}
	for _, code := range used {
		if _, ok := kinds()[code]; !ok && code != "" {
			t.Errorf("add the finding %s to catalog.yaml", code)
		}
	}
	for code := range kinds() {
		if !slices.Contains(used, code) && !strings.Contains(source, `"`+code+`"`) {
			t.Errorf("no check reports the finding %s", code)
		}
	}
}

// readSource returns the text of the non-test Go files in the directories that match the patterns.
func readSource(t *testing.T, patterns ...string) string {
	var source strings.Builder
	for _, pattern := range patterns {
		files, _ := filepath.Glob(pattern + "/*.go") // the patterns are valid
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(file, "_test.go") {
				source.Write(text)
			}
		}
	}
	return source.String()
}

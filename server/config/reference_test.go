package config

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/custom"
)

var updateReference = flag.Bool("update", false, "regenerate the manual's configuration reference")

const (
	manualDir        = "../../cmd/troupe/manual"
	updateCommand    = "go test ./server/config -run TestReference -update"
	referenceColumns = "| Key | Description |\n|---|---|\n"
)

// referencePage is one page of the configuration reference. The first page has every group that no other page lists.
type referencePage struct {
	topic, title string
	groups       []*keyGroup
}

func referencePages() []referencePage {
	pages := []referencePage{
		{topic: "configuration", title: "Configuration reference"},
		{"configuration-ensemble", "Configuration reference: ensembles", []*keyGroup{ensembleGroup, joinGroup, followGroup, ensembleTimingGroup}},
		{"configuration-security", "Configuration reference: TLS and authentication", []*keyGroup{
			clientTLSGroup, accessGroup, saslGroup, kerberosGroup, adminTLSGroup, quorumTLSGroup, quorumSASLGroup,
		}},
		{"configuration-stages", "Configuration reference: stages", []*keyGroup{stagesGroup}},
		{"configuration-ignored", "Configuration reference: ZooKeeper keys without effect", []*keyGroup{laterGroup, noUseGroup}},
	}
	for _, group := range keyGroups {
		if !slices.ContainsFunc(pages, func(p referencePage) bool { return slices.Contains(p.groups, group) }) {
			pages[0].groups = append(pages[0].groups, group)
		}
	}
	return pages
}

// TestReference checks that the manual's configuration reference matches the key definitions.
func TestReference(t *testing.T) {
	pages := referencePages()
	for i, page := range pages {
		var b strings.Builder
		fmt.Fprintf(&b, "# %s\n\n<!-- Generated from the key definitions in server/config: %s -->\n\n", page.title, updateCommand)
		if i == 0 {
			writeReferenceIntro(&b, pages[1:])
		} else {
			b.WriteString("The [main configuration reference](configuration.md) explains the file syntax, environment variables and precedence.\n")
		}
		for _, group := range page.groups {
			writeReferenceGroup(&b, group)
		}
		if slices.Contains(page.groups, stagesGroup) {
			writeReferenceStages(&b)
		}
		file := filepath.Join(manualDir, page.topic+".md")
		if *updateReference {
			if err := os.WriteFile(file, []byte(b.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if text, err := os.ReadFile(file); err != nil || string(text) != b.String() {
			t.Errorf("%s is out of date (%v); run: %s", file, err, updateCommand)
		}
	}
}

func writeReferenceIntro(b *strings.Builder, others []referencePage) {
	b.WriteString("This page lists the general server settings. `troupe serve --help-config WORD` searches all keys. See also:\n\n")
	for _, p := range others {
		fmt.Fprintf(b, "- [%s](%s.md)\n", p.title, p.topic)
	}
	_, intro, _ := strings.Cut(helpIntro, "\n\n")
	b.WriteString("\n## Syntax and precedence\n\n" + escapeMarkdown(intro))
}

func writeReferenceGroup(b *strings.Builder, group *keyGroup) {
	fmt.Fprintf(b, "\n## %s\n\n", group.title)
	if group.intro != "" {
		b.WriteString(escapeMarkdown(markKeys(group.intro)) + "\n\n")
	}
	b.WriteString(referenceColumns)
	for _, k := range group.keys {
		writeReferenceRow(b, k.helpName(), k.helpRange(), strings.TrimLeft(strings.TrimPrefix(k.helpDefault(), "default"), ": "), k.helpText())
	}
}

func writeReferenceStages(b *strings.Builder) {
	for _, s := range custom.Registered() {
		fmt.Fprintf(b, "\n## Built-in stage: %s\n\n%s\n\n%s", s.ID, escapeMarkdown(s.Help), referenceColumns)
		for _, k := range s.AllKeys() {
			writeReferenceRow(b, stagePrefix+s.ID+"."+k.Name, k.Range(), cmp.Or(k.Default, "none"), k.Help+" ["+stageVariable(s.ID, k.Name)+"]")
		}
	}
}

func writeReferenceRow(b *strings.Builder, key, values, defaultValue, text string) {
	text = escapeMarkdown(markKeys(strings.TrimSpace(text)))
	if values = spellOutValues(values); values != "" {
		text += " **Values:** " + escapeMarkdown(values) + "."
	}
	if defaultValue != "" {
		text += " **Default:** " + escapeMarkdown(markKeys(defaultValue))
	}
	fmt.Fprintf(b, "| `%s` | %s |\n", key, text)
}

// spellOutValues expands the short form in which the terminal help gives a key's allowed values. It returns "" for free text.
func spellOutValues(values string) string {
	switch values {
	case "text":
		return ""
	case "list":
		return "a comma-separated list"
	case "number":
		return "a decimal number"
	}
	units := map[string]string{"ms": "milliseconds", "s": "seconds", "hours": "hours", "ticks": "ticks", "bytes": "bytes", "KiB": "KiB"}
	if i := strings.LastIndexByte(values, ' '); i >= 0 && units[values[i+1:]] != "" {
		values = values[:i] + ", in " + units[values[i+1:]]
	}
	return strings.NewReplacer(" or more", " or higher", "(empty)", "empty").Replace(strings.TrimPrefix(values, "port "))
}

// keyWords matches code spans and anything that may be a key, with an optional value.
var keyWords = regexp.MustCompile("`[^`]*`|" + `[\w.-]*\w(=\w+)?`)

// markKeys formats the key names in text as code. Names that are ordinary words, such as join, must be marked in the text itself.
func markKeys(text string) string {
	return keyWords.ReplaceAllStringFunc(text, func(word string) string {
		name, _, _ := strings.Cut(word, "=")
		isKey := name == "server.N" || slices.ContainsFunc(keyTable, func(k *keyRow) bool { return k.name == name })
		if isKey && (strings.ContainsAny(name, "._") || name != strings.ToLower(name)) {
			return "`" + word + "`"
		}
		return word
	})
}

// escapeMarkdown keeps characters in help texts from being read as Markdown. Code spans are left as they are.
func escapeMarkdown(text string) string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.NewReplacer(`\`, `\\`, "*", `\*`, "<", `\<`, "$", `\$`, "](", `]\(`).Replace(parts[i])
	}
	return strings.ReplaceAll(strings.Join(parts, "`"), "|", `\|`)
}

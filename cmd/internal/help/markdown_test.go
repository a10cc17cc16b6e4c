package help

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// minShared is the number of commands from which a flag is described once, instead of with each command.
const minShared = 5

const flagColumns = "\n| Flag | Meaning |\n|---|---|\n"

// Markdown returns the command reference, without a title.
func (r Reference) Markdown() string {
	var b strings.Builder
	shared := r.sharedFlags()
	writeCommandList(&b, r.Root)
	b.WriteString("\n## Shared flags\n\nEach command names the shared flags that it accepts. Every command accepts `-h` and `--help`.\n")
	for _, g := range shared {
		fmt.Fprintf(&b, "\n### %s flags\n", g.title)
		writeFlags(&b, g.flags)
	}
	for _, c := range descendants(r.Root) {
		level := strings.Repeat("#", 1+strings.Count(c.CommandPath(), " "))
		fmt.Fprintf(&b, "\n%s %s\n", level, c.CommandPath())
		writeCode(&b, synopsis(c))
		if c.Long != "" && c.Long == c.Parent().Long {
			fmt.Fprintf(&b, "\n%s.\n", escapeMarkdown(c.Short))
		} else {
			writeDescription(&b, c)
		}
		writeCommandList(&b, c)
		r.writeFlagsOf(&b, c, shared)
		if c.HasExample() {
			b.WriteString("\nExamples:\n")
			writeCode(&b, examples(c))
		}
		writeVerbs(&b, r.Verbs[c.CommandPath()])
	}
	return b.String()
}

// sharedGroup holds the flags of one heading that many commands define identically.
type sharedGroup struct {
	title string
	flags []flagText
}

// sharedFlags returns the flags to describe only once. If a name has several definitions under one heading, only the most frequent
// one is shared.
func (r Reference) sharedFlags() (groups []sharedGroup) {
	uses, titles, commonest := map[flagText]int{}, map[flagText]string{}, map[string]flagText{}
	var order []flagText
	for _, c := range descendants(r.Root) {
		for _, s := range r.sections(c) {
			for _, f := range s.texts() {
				title := cmp.Or(s.title, "Other")
				if f.name == "yes" || f.name == "confirm" {
					title = "Confirmation"
				}
				if f.name == "help" {
					continue
				}
				uses[f]++
				if uses[f] == minShared {
					order = append(order, f)
					titles[f] = title
				}
				if uses[f] > uses[commonest[title+f.name]] {
					commonest[title+f.name] = f
				}
			}
		}
	}
	for _, f := range slices.DeleteFunc(order, func(f flagText) bool { return commonest[titles[f]+f.name] != f }) {
		i := slices.IndexFunc(groups, func(g sharedGroup) bool { return g.title == titles[f] })
		if i < 0 {
			i, groups = len(groups), append(groups, sharedGroup{title: titles[f]})
		}
		groups[i].flags = append(groups[i].flags, f)
	}
	return groups
}

// writeFlagsOf describes a command's own flags and names its shared ones.
func (r Reference) writeFlagsOf(b *strings.Builder, c *cobra.Command, shared []sharedGroup) {
	var own []flagText
	for _, s := range r.sections(c) {
		own = append(own, slices.DeleteFunc(s.texts(), func(f flagText) bool { return f.name == "help" })...)
	}
	var mentions []string
	for _, g := range shared {
		var names []string
		for _, f := range g.flags {
			if i := slices.Index(own, f); i >= 0 {
				own = slices.Delete(own, i, i+1)
				names = append(names, mention(f, shared))
			}
		}
		if len(names) == len(g.flags) {
			names = []string{fmt.Sprintf("[%s flags](#%s-flags)", g.title, strings.ToLower(strings.ReplaceAll(g.title, " ", "-")))}
		}
		mentions = append(mentions, names...)
	}
	writeFlags(b, own)
	if len(mentions) > 0 {
		fmt.Fprintf(b, "\n[Shared](#shared-flags): %s.\n", strings.Join(mentions, ", "))
	}
}

// mention returns the name of a shared flag, with its value if another shared flag has the same name.
func mention(f flagText, shared []sharedGroup) string {
	for _, g := range shared {
		if slices.ContainsFunc(g.flags, func(other flagText) bool { return other != f && other.name == f.name }) {
			return "`" + f.spelling + "`"
		}
	}
	return "`--" + f.name + "`"
}

func writeFlags(b *strings.Builder, flags []flagText) {
	if len(flags) > 0 {
		b.WriteString(flagColumns)
	}
	for _, f := range flags {
		writeRow(b, "`"+f.spelling+"`", escapeMarkdown(f.usage))
	}
}

func writeCommandList(b *strings.Builder, c *cobra.Command) {
	for _, g := range groupsOf(c) {
		if len(c.Groups()) == 0 {
			g.title = "Command"
		}
		fmt.Fprintf(b, "\n| %s | Purpose |\n|---|---|\n", g.title)
		for _, below := range g.commands {
			writeRow(b, fmt.Sprintf("[`%s`](#%s)", below.Name(), pageName(below)), escapeMarkdown(below.Short))
		}
	}
}

func writeDescription(b *strings.Builder, c *cobra.Command) {
	for _, block := range description(c) {
		if block.indented {
			writeCode(b, block.lines)
		} else {
			fmt.Fprintf(b, "\n%s\n", escapeMarkdown(strings.Join(block.lines, "\n")))
		}
	}
}

func writeVerbs(b *strings.Builder, list []*commands.Command) {
	if len(list) > 0 {
		b.WriteString("\n### Shell commands\n\nThe option `-o form` selects the output format of one command.\n")
	}
	for _, v := range list {
		fmt.Fprintf(b, "\n**`%s`** %s. Example: `%s`\n", v.Line(), escapeMarkdown(v.About), v.Example)
		for i, o := range v.Options {
			if i == 0 {
				b.WriteString("\n")
			}
			fmt.Fprintf(b, "- `%s`: %s\n", optionSpelling(o), escapeMarkdown(o.About))
		}
	}
}

func writeCode(b *strings.Builder, lines []string) {
	fmt.Fprintf(b, "\n```text\n%s\n```\n", strings.Join(lines, "\n"))
}

func writeRow(b *strings.Builder, term, text string) {
	fmt.Fprintf(b, "| %s | %s |\n", strings.ReplaceAll(term, "|", `\|`), strings.ReplaceAll(text, "|", `\|`))
}

// markup matches a code span, or a character that Markdown would interpret.
var markup = regexp.MustCompile("`[^`]*`" + `|[\\*<$~]|\]\(`)

func escapeMarkdown(text string) string {
	return markup.ReplaceAllStringFunc(text, func(s string) string {
		if s[0] == '`' {
			return s
		}
		return s[:len(s)-1] + `\` + s[len(s)-1:]
	})
}

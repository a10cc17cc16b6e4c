package help

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/shell/commands"
)

// ManPages returns a page in section 1 for each command, by file name. The date for the footer may be empty.
func (r Reference) ManPages(date string) map[string]string {
	pages := map[string]string{}
	for _, c := range append(descendants(r.Root), r.Root) {
		pages[pageName(c)+".1"] = r.manPage(c, date)
	}
	return pages
}

func (r Reference) manPage(c *cobra.Command, date string) string {
	var p roff
	fmt.Fprintf(&p, ".TH %q 1 %q \"Troupe %s\" \"Troupe Manual\"\n", strings.ToUpper(pageName(c)), date, r.Root.Version)
	// Hyphenation would split flags and paths. Groff resets the adjustment from AD, and the hyphenation from HY, at each paragraph.
	p.WriteString(".ds AD l\n.nr HY 0\n.ad l\n.nh\n")
	p.text(".SH NAME", pageName(c)+" - "+c.Short)
	p.text(".SH SYNOPSIS")
	p.verbatim(synopsis(c))
	p.text(".SH DESCRIPTION")
	for i, b := range description(c) {
		p.block(b, i == 0)
	}
	for i, g := range groupsOf(c) {
		if i == 0 {
			p.text(".SH COMMANDS")
		}
		if len(c.Groups()) > 0 {
			p.text(".SS " + escapeRoff(g.title))
		}
		for _, below := range g.commands {
			p.item(pageName(below)+"(1)", below.Short)
		}
	}
	p.text(".SH OPTIONS")
	for _, s := range r.sections(c) {
		if s.title != "" {
			p.text(".SS " + escapeRoff(s.title))
		}
		for _, f := range s.texts() {
			p.item(f.spelling, f.usage)
		}
	}
	p.verbs(r.Verbs[c.CommandPath()])
	if c.HasExample() {
		p.text(".SH EXAMPLES")
		p.verbatim(examples(c))
	}
	p.text(".SH SEE ALSO")
	if c.HasParent() {
		p.text(".BR " + escapeRoff(pageName(c.Parent())) + " (1).")
	}
	p.text(".B troupe help", "lists the pages of the manual.")
	return p.String()
}

// roff is the source of a man page.
type roff struct{ strings.Builder }

// text writes a request, unless it is empty, and the lines of plain text that follow it.
func (p *roff) text(request string, lines ...string) {
	if request != "" {
		p.WriteString(request + "\n")
	}
	for _, line := range lines {
		if strings.HasPrefix(line, ".") {
			p.WriteString(`\&`)
		}
		p.WriteString(escapeRoff(line) + "\n")
	}
}

func (p *roff) verbatim(lines []string) {
	p.text(".nf", lines...)
	p.text(".fi")
}

func (p *roff) item(term string, lines ...string) {
	p.text(".TP\n\\fB"+escapeRoff(term)+`\fR`, lines...)
}

// twoColumns matches a line of a list of terms and their meanings.
var twoColumns = regexp.MustCompile(`^(\S.*?)  +(\S.*)$`)

// block writes a block of a description. Two columns become a list, so that they adapt to the width of the terminal.
func (p *roff) block(b block, first bool) {
	switch {
	case first:
		p.text("", b.lines...)
	case !b.indented:
		p.text(".PP", b.lines...)
	case slices.ContainsFunc(b.lines, func(line string) bool { return !twoColumns.MatchString(line) }):
		p.text(".IP")
		p.verbatim(b.lines)
	default:
		for _, line := range b.lines {
			m := twoColumns.FindStringSubmatch(line)
			p.item(m[1], m[2])
		}
	}
}

func (p *roff) verbs(list []*commands.Command) {
	if len(list) > 0 {
		p.text(".SH COMMANDS")
	}
	for _, v := range list {
		p.item(v.Line(), v.About+".", "Example: "+v.Example)
		for _, o := range v.Options {
			p.text(".RS")
			p.item(optionSpelling(o), o.About)
			p.text(".RE")
		}
	}
}

// roffEscapes keeps roff from interpreting characters, or from replacing them with typographic ones that a shell does not accept.
var roffEscapes = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`, "~", `\(ti`, "^", `\(ha`, "…", `\&...`)

// longList matches a comma-separated list that may not fit on a line.
var longList = regexp.MustCompile(`\S{50,}`)

// escapeRoff returns plain text as roff input in ASCII.
func escapeRoff(text string) string {
	var b strings.Builder
	for _, r := range roffEscapes.Replace(text) {
		if r > unicode.MaxASCII {
			fmt.Fprintf(&b, `\[u%04X]`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return longList.ReplaceAllStringFunc(b.String(), func(list string) string { return strings.ReplaceAll(list, ",", `,\:`) })
}

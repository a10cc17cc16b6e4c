package help

import (
	"cmp"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// Manual holds the pages that `troupe help TOPIC` prints.
type Manual struct{ Files fs.FS }

// Page is a Markdown file named after its topic. Its first line is "# " and the title.
type Page struct{ Topic, Text string }

// aliasComment matches a heading and the HTML comment after it, which lists further topics that lead to this page or section. The
// console also parses that comment.
var aliasComment = regexp.MustCompile(`(?m)^#.*\n+<!-- aliases: (.*) -->$`)

// aliasList matches only the comment. Its literal prefix makes it much faster to find.
var aliasList = regexp.MustCompile(`(?m)\n<!-- aliases: (.*) -->$`)

// Pages returns all pages, sorted by topic.
func (m Manual) Pages() (pages []Page) {
	files, _ := fs.Glob(m.Files, "*.md") // the pattern is valid
	for _, file := range files {
		text, _ := fs.ReadFile(m.Files, file) // reading an embedded file cannot fail
		pages = append(pages, Page{strings.TrimSuffix(file, ".md"), string(text)})
	}
	slices.SortFunc(pages, func(a, b Page) int { return cmp.Compare(a.Topic, b.Topic) })
	return pages
}

func (p Page) title() string {
	line, _, _ := strings.Cut(p.Text, "\n")
	return strings.TrimPrefix(line, "# ")
}

// Names returns the page's topic and its aliases.
func (p Page) Names() []string {
	names := []string{p.Topic}
	for _, m := range aliasList.FindAllStringSubmatch(p.Text, -1) {
		names = append(names, strings.Fields(m[1])...)
	}
	return names
}

// from returns the page without the text before the section that has the given alias.
func (p Page) from(alias string) Page {
	for _, m := range aliasComment.FindAllStringSubmatch(p.Text, -1) {
		if start := strings.Index(p.Text, m[0]); start > 0 && slices.Contains(strings.Fields(m[1]), alias) {
			p.Text = "# " + p.title() + "\n\n`troupe help " + p.Topic + "` prints this page from its start.\n\n" + p.Text[start:]
			break
		}
	}
	return p
}

// FindPage returns the page with the given topic or alias. For the alias of a section, the text starts at that section. The name may be
// written as in a link, such as tls.md#renew-certificates.
func (m Manual) FindPage(name string) (Page, bool) {
	name, _, _ = strings.Cut(name, "#")
	name = strings.TrimSuffix(name, ".md")
	for _, p := range m.Pages() {
		if slices.ContainsFunc(p.Names(), func(own string) bool { return strings.EqualFold(own, name) }) {
			return p.from(strings.ToLower(name)), true
		}
	}
	return Page{}, false
}

// Topics returns the topics of all pages except the index.
func (m Manual) Topics() (names []string) {
	for _, p := range m.Pages() {
		if p.Topic != indexTopic {
			names = append(names, p.Topic)
		}
	}
	return names
}

// indexTopic is the page that groups all other pages by reader. The console's navigation is also read from it.
const indexTopic = "README"

// indexLine matches a heading of the index, or an entry with a page's topic.
var indexLine = regexp.MustCompile(`(?m)^(?:## (.*)|- \[.*?\]\(([\w.-]+)\.md\))`)

// pageGroup is a section of the index.
type pageGroup struct {
	title string
	pages []Page
}

// index returns the pages in the groups and the order of the index. It omits sections that list no pages, such as the glossary.
func (m Manual) index() (groups []pageGroup) {
	byTopic := map[string]Page{}
	for _, p := range m.Pages() {
		byTopic[p.Topic] = p
	}
	for _, line := range indexLine.FindAllStringSubmatch(byTopic[indexTopic].Text, -1) {
		if line[1] != "" {
			groups = append(groups, pageGroup{title: line[1]})
		} else if p, ok := byTopic[line[2]]; ok && len(groups) > 0 {
			last := &groups[len(groups)-1]
			last.pages = append(last.pages, p)
		}
	}
	return slices.DeleteFunc(groups, func(g pageGroup) bool { return len(g.pages) == 0 })
}

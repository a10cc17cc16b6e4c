package command

import (
	"cmp"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// manual holds the pages that `troupe help TOPIC` prints.
type manual struct{ files fs.FS }

// manualPage is a Markdown file named after its topic. Its first line is "# " and the title.
type manualPage struct{ topic, text string }

// aliasComment matches a heading and the HTML comment after it, which lists further topics that lead to this page or section. The
// console also parses that comment.
var aliasComment = regexp.MustCompile(`(?m)^#.*\n+<!-- aliases: (.*) -->$`)

// aliasList matches only the comment. Its literal prefix makes it much faster to find.
var aliasList = regexp.MustCompile(`(?m)\n<!-- aliases: (.*) -->$`)

// pages returns all pages, sorted by topic.
func (m manual) pages() (pages []manualPage) {
	files, _ := fs.Glob(m.files, "*.md") // the pattern is valid
	for _, file := range files {
		text, _ := fs.ReadFile(m.files, file) // reading an embedded file cannot fail
		pages = append(pages, manualPage{strings.TrimSuffix(file, ".md"), string(text)})
	}
	slices.SortFunc(pages, func(a, b manualPage) int { return cmp.Compare(a.topic, b.topic) })
	return pages
}

func (p manualPage) title() string {
	line, _, _ := strings.Cut(p.text, "\n")
	return strings.TrimPrefix(line, "# ")
}

// names returns the page's topic and its aliases.
func (p manualPage) names() []string {
	names := []string{p.topic}
	for _, m := range aliasList.FindAllStringSubmatch(p.text, -1) {
		names = append(names, strings.Fields(m[1])...)
	}
	return names
}

// from returns the page without the text before the section that has the given alias.
func (p manualPage) from(alias string) manualPage {
	for _, m := range aliasComment.FindAllStringSubmatch(p.text, -1) {
		if start := strings.Index(p.text, m[0]); start > 0 && slices.Contains(strings.Fields(m[1]), alias) {
			p.text = "# " + p.title() + "\n\n`troupe help " + p.topic + "` prints this page from its start.\n\n" + p.text[start:]
			break
		}
	}
	return p
}

// findPage returns the page with the given topic or alias. For the alias of a section, the text starts at that section. The name may be
// written as in a link, such as tls.md#renew-certificates.
func (m manual) findPage(name string) (manualPage, bool) {
	name, _, _ = strings.Cut(name, "#")
	name = strings.TrimSuffix(name, ".md")
	for _, p := range m.pages() {
		if slices.ContainsFunc(p.names(), func(own string) bool { return strings.EqualFold(own, name) }) {
			return p.from(strings.ToLower(name)), true
		}
	}
	return manualPage{}, false
}

// topics returns the topics of all pages except the index.
func (m manual) topics() (names []string) {
	for _, p := range m.pages() {
		if p.topic != indexTopic {
			names = append(names, p.topic)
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
	pages []manualPage
}

// index returns the pages in the groups and the order of the index. It omits sections that list no pages, such as the glossary.
func (m manual) index() (groups []pageGroup) {
	byTopic := map[string]manualPage{}
	for _, p := range m.pages() {
		byTopic[p.topic] = p
	}
	for _, line := range indexLine.FindAllStringSubmatch(byTopic[indexTopic].text, -1) {
		if line[1] != "" {
			groups = append(groups, pageGroup{title: line[1]})
		} else if p, ok := byTopic[line[2]]; ok && len(groups) > 0 {
			last := &groups[len(groups)-1]
			last.pages = append(last.pages, p)
		}
	}
	return slices.DeleteFunc(groups, func(g pageGroup) bool { return len(g.pages) == 0 })
}

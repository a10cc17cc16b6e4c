package help

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// An excerpt has at most excerptWords words, of which leadingWords precede the match.
const (
	excerptWords = 28
	leadingWords = 8
)

// The weights of a match's location. Further passages with a match add one point each.
const (
	inTitle   = 40
	inHeading = 20
	asTerm    = 30 // the phrase is the first cell of a table row, which therefore defines it
	inText    = 4
	// A section that describes a command of that name comes first, and one that has only parts of other words comes last.
	asCommand, asWords = 2000, 1000
)

// match is a section of the manual that mentions the search words.
type match struct {
	topic, heading, excerpt string
	score                   int
}

// query holds the patterns of a search. All of them ignore case.
type query struct {
	phrase, wholePhrase, term, command *regexp.Regexp
	words, wholeWords                  []*regexp.Regexp
}

func newQuery(words []string) query {
	phrase := literal(strings.Join(words, " "))
	q := query{
		phrase:      regexp.MustCompile(`(?i)` + phrase),
		wholePhrase: regexp.MustCompile(`(?i)(^|\W)` + phrase + `s?(\W|$)`),
		term:        regexp.MustCompile(`(?i)^(GET |POST )?\W*` + phrase + ` \|`),
		command:     regexp.MustCompile(`(?i)^(troupe ([\w-]+ )*` + phrase + `$|` + phrase + ` )`),
	}
	for _, word := range words {
		q.words = append(q.words, regexp.MustCompile(`(?i)`+literal(word)))
		q.wholeWords = append(q.wholeWords, regexp.MustCompile(`(?i)(^|\W)`+literal(word)+`(s|ing)?(\W|$)`))
	}
	return q
}

// literal returns the pattern for a text. It also matches the configuration reference's spelling of a variable, [NAME] for TROUPE_NAME.
func literal(text string) string {
	if name, ok := strings.CutPrefix(text, "TROUPE_"); ok {
		return `(?:` + regexp.QuoteMeta(text) + `|\[` + regexp.QuoteMeta(name) + `\])`
	}
	return regexp.QuoteMeta(text)
}

// partial is the rating of a text in which one of the words is only part of another word.
const partial = 1

// rate returns 0 if text lacks one of the words, and otherwise more for a closer match.
func (q query) rate(text string) int {
	switch {
	case slices.ContainsFunc(q.words, func(word *regexp.Regexp) bool { return !word.MatchString(text) }):
		return 0
	case q.wholePhrase.MatchString(text):
		return 4
	case slices.ContainsFunc(q.wholeWords, func(word *regexp.Regexp) bool { return !word.MatchString(text) }):
		return partial
	}
	return 2
}

// search returns the sections whose heading, or one of whose passages, contains all words of the text. The best matches come first.
func (m Manual) search(text string) (found []match) {
	words := strings.Fields(strings.ToValidUTF8(text, "\uFFFD"))
	if len(words) == 0 {
		return nil
	}
	q := newQuery(words)
	for _, p := range m.Pages() {
		if p.Topic == indexTopic {
			continue
		}
		for i, s := range Sections([]byte(p.Text)) {
			weight := inHeading
			if i == 0 {
				weight = inTitle
			}
			passage, score := q.bestPassage(s)
			if i == 0 && len(s.Passages) > 0 && q.rate(s.Heading) > partial {
				passage = s.Passages[0] // the whole page matches, so its introduction describes it best
			}
			if max(q.rate(s.Heading), q.rate(passage)) > partial {
				score += asWords
			}
			if command := slices.IndexFunc(s.Passages, q.command.MatchString); command >= 0 && s.Heading == "Shell commands" {
				passage = s.Passages[command]
				score += asCommand
			} else if strings.HasPrefix(s.Heading, "troupe ") && q.command.MatchString(s.Heading) {
				score += 2 * asCommand
			}
			if score += weight * q.rate(s.Heading); score > 0 {
				found = append(found, match{p.Topic, s.Heading, q.excerpt(passage), score})
			}
		}
	}
	slices.SortStableFunc(found, func(a, b match) int { return b.score - a.score })
	return found
}

// bestPassage returns the passage that matches best, or else the first one, and the score of the section's text.
func (q query) bestPassage(s Section) (best string, score int) {
	matching := 0
	for i, passage := range s.Passages {
		rating, weight := q.rate(passage), inText
		if rating > 0 {
			matching++
		}
		if q.term.MatchString(passage) {
			weight = asTerm
		}
		if i == 0 || rating*weight > score {
			best, score = passage, rating*weight
		}
	}
	return best, score + min(matching, inText)
}

// excerpt returns the words around the first match in a passage.
func (q query) excerpt(passage string) string {
	words, first := strings.Fields(passage), 0
	for _, pattern := range []*regexp.Regexp{q.wholePhrase, q.wholeWords[0], q.phrase, q.words[0]} {
		if at := pattern.FindStringIndex(passage); at != nil {
			first = max(0, min(strings.Count(passage[:at[0]], " ")-leadingWords, len(words)-excerptWords))
			break
		}
	}
	last := min(first+excerptWords, len(words))
	text := strings.Join(words[first:last], " ")
	if first > 0 {
		text = "… " + text
	}
	if last < len(words) {
		text += " …"
	}
	return text
}

// formatMatches lists the matches for a terminal.
func formatMatches(found []match, o Options) string {
	var entries []string
	for _, m := range found {
		entries = append(entries, Entry(fmt.Sprintf("%s (troupe help %s)", m.heading, m.topic), m.excerpt, o))
	}
	return strings.Join(entries, "\n")
}

package access

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
)

const (
	hidden = "***"
	// minValueLength is the length from which a value is recognized without its name. Shorter ones would match unrelated text.
	minValueLength = 6
)

var (
	// assignment matches a stage's key or variable, the separator, and the rest of the line with its continuation lines.
	assignment  = regexp.MustCompile(`(?i)(stage[._][\w-]+[._][^\s=:"']+)([ \t\f=:]+)((?:.*\\\r?\n)*.*)`)
	punctuation = strings.NewReplacer(".", "", "_", "", "-", "")
)

// SecretFilter removes settings from texts.
type SecretFilter struct {
	shown  map[string]bool // by bare name
	values []string        // the longest first, because one may contain another
}

func bare(name string) string { return strings.ToLower(punctuation.Replace(name)) }

// SecretsOfAll returns a filter for all custom stages.
func SecretsOfAll(stages []custom.Active) SecretFilter { return newFilter(stages, true) }

// SecretsOfCodecs returns a filter that keeps the settings of the given stages, unless they are codecs.
func SecretsOfCodecs(stages []custom.Active) SecretFilter { return newFilter(stages, false) }

func newFilter(stages []custom.Active, all bool) SecretFilter {
	f := SecretFilter{shown: map[string]bool{}}
	for _, s := range custom.Registered() {
		for _, k := range s.AllKeys() {
			f.shown[bare("stage"+s.ID+k.Name)] = k.Kind != custom.KeyText || custom.IsBuiltIn(s.ID)
		}
	}
	for _, s := range stages {
		_, codec := s.Codec()
		for _, k := range s.AllKeys() {
			name := bare("stage" + s.ID + k.Name)
			if f.shown[name] || k.Kind != custom.KeyText || (!all && !codec) {
				f.shown[name] = true
			} else if value := s.Settings.Text(k.Name); len(value) >= minValueLength {
				quoted := strconv.Quote(value)
				f.values = append(f.values, quoted[1:len(quoted)-1], value)
			}
		}
	}
	slices.SortFunc(f.values, func(a, b string) int { return len(b) - len(a) })
	return f
}

// Hide removes the settings from a configuration file or a log, including former values in comments.
func (f SecretFilter) Hide(text string) string {
	return assignment.ReplaceAllStringFunc(text, func(match string) string {
		parts := assignment.FindStringSubmatch(match)
		name, separator, rest := parts[1], parts[2], parts[3]
		if f.shown[bare(name)] {
			return name + separator + f.Hide(rest)
		}
		return name + separator + hidden
	})
}

// HideValues removes the current values from a text in which a stage may have quoted them.
func (f SecretFilter) HideValues(text string) string {
	for _, value := range f.values {
		text = strings.ReplaceAll(text, value, hidden)
	}
	return text
}

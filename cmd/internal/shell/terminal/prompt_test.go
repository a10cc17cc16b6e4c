//go:build full

package terminal

import (
	"strings"
	"testing"

	"github.com/mattn/go-runewidth"
)

// TestPromptShortening checks that the path is shortened before the context name, and that half of a narrow terminal stays free.
func TestPromptShortening(t *testing.T) {
	p := func(name, place string) Prompt {
		return Prompt{{Text: name, Color: "red"}, {Text: " "}, {Text: place, GivesWay: true}, {Text: "> "}}
	}
	for _, c := range []struct {
		prompt  Prompt
		columns int
		want    string
		fits    bool
	}{
		{p("prod", "/services"), 80, "prod /services> ", true},
		{p("prod", "/services/production/eu-west-1/payments"), 50, "prod …ion/eu-west-1/payments> ", true},
		{p("prod", "/services/production/eu-west-1/payments"), 44, "prod …-west-1/payments> ", true},
		{p("prod", "/services/支払い/東京"), 44, "prod …ices/支払い/東京> ", true},
		{p("prod", "/services/支払い/東京"), 40, "prod …/支払い/東京> ", true},
		{p("prod", "/services/payments"), 30, "prod …ayments> ", true},
		{p("production", "/services/payments"), 20, "production …ayments> ", false},
	} {
		got, fits := c.prompt.fit(c.columns)
		if got.String() != c.want || fits != c.fits {
			t.Errorf("%d columns: %q (%d wide), %v", c.columns, got, runewidth.StringWidth(got.String()), fits)
		}
	}
	if got := p("prod", "/").colored(); !strings.HasPrefix(got, "\x1b[1;31mprod\x1b[0m /") {
		t.Errorf("colours: %q", got)
	}
}

package help_test

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/cmd/internal/help"
)

func TestRender(t *testing.T) {
	const table = "| Key | Effect |\n|---|---|\n| `a\\|b` | The first setting, with a long description. |\n| c | |\n"
	for _, c := range []struct {
		name, page string
		width      int
		want       string
	}{
		{"paragraphs are wrapped", "# Title\none two\nthree four five\n\nsix", 14, "# Title\n\none two three\nfour five\n\nsix"},
		{"wide characters take two columns", "日本語 日本語", 12, "日本語\n日本語"},
		{"code is not wrapped", "```sh\ntroupe serve *a* [b](c)\n\n  x\n```", 10, "    troupe serve *a* [b](c)\n\n      x"},
		{"comments and images are omitted", "<!-- ci: skip -->\n![a](a.png)\n\ntext", 80, "text"},
		{"escapes and placeholders", "a\\_b `c\\_d` ZOO_<NAME> **e**", 80, "a_b `c\\_d` ZOO_<NAME> e"},
		{
			"links", "[a](a-b.md#c), [d](#d), [e](../e/README.md), [f](https://example.com)", 80,
			"a (troupe help a-b), d, e, f (https://example.com)",
		},
		{"lists", "9. one two three\n10. four\n    - five six", 12, "9. one two\n   three\n10. four\n    - five\n      six"},
		{
			"a table that fits", table, 80,
			"Key    Effect\n-----  " + strings.Repeat("-", 43) + "\n`a|b`  The first setting, with a long description.\nc",
		},
		{
			"a table with a wrapped column", table, 33,
			"Key    Effect\n-----  " + strings.Repeat("-", 26) + "\n`a|b`  The first setting, with a\n       long description.\n\nc",
		},
		{"a stacked table", table, 30, "`a|b`\n    Effect: The first setting,\n    with a long description.\n\nc"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := help.Render([]byte(c.page), help.Options{Width: c.width}); got != c.want+"\n" {
				t.Errorf("got:\n%s\nwant:\n%s", got, c.want)
			}
		})
	}
}

func TestColorDoesNotCountAsWidth(t *testing.T) {
	got := help.Render([]byte("**one** `two three`."), help.Options{Width: 7, Color: true})
	if want := "\x1b[1mone\x1b[0m \x1b[36mtwo\x1b[0m\n\x1b[36mthree\x1b[0m.\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

package stages

import (
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/tokenbucket"
)

// FuzzParseLimits checks that every accepted rate limit admits a request and has a finite rate.
func FuzzParseLimits(f *testing.F) {
	f.Add("# x\na = 5, 10\n*=0.5\r\nb=0")
	f.Add("a=NaN")
	f.Fuzz(func(t *testing.T, text string) {
		limits, _ := tokenbucket.ParseTable(text, nil)
		for name, l := range limits {
			if usable := l.Rate >= 0 && l.Rate <= 1e9 && l.Burst > 0 && l.Burst <= 1e9; !usable {
				t.Errorf("%q has the limit %+v", name, l)
			}
		}
	})
}

// FuzzParsePattern compares the path patterns of schema rules with regular expressions.
func FuzzParsePattern(f *testing.F) {
	f.Add("/a/*x*/b/**", "/a/1x/b/c/d")
	f.Add("/a*a", "/a")
	f.Add("/**", "/a")
	f.Fuzz(func(t *testing.T, text, path string) {
		p, err := parsePattern(text)
		if err != nil || !messages.ValidPath(path) || path == messages.RootPath || len(text) > 100 {
			return
		}
		expression := strings.NewReplacer(`\*\*`, `.+`, `\*`, `[^/]*`).Replace(regexp.QuoteMeta(text))
		rest, below := strings.CutPrefix(path+"/", strings.TrimSuffix(p.prefix, "/")+"/")
		if got := below && p.matches(strings.TrimSuffix(rest, "/")); got != regexp.MustCompile("(?s)^"+expression+"$").MatchString(path) {
			t.Fatalf("%q matches %q: %v", text, path, got)
		}
	})
}

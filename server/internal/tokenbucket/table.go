package tokenbucket

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/troupekeeper/troupe/server/config/properties"
)

// thousands matches numbers such as 10,000, 2,500 and 10.000, but not a plausible rate and burst, such as 10,100 or 100,500.
var thousands = regexp.MustCompile(`^([1-9]\d{0,2},0|[1-9],\d|[1-4]\d,[5-9])\d\d\b|(^|[ ,])[1-9]\d{0,2}\.\d{3}\b`)

// severalLimits matches a line such as "red=5 blue=5", but not the subject of a certificate, as in "CN=1 north=5".
var severalLimits = regexp.MustCompile(`^[^=]*[^=A-Z\s]\s*=\s*[\d.]+([\s,;][^=]+=[\d.,\s]+)+$`)

// maxKeptName bounds the search for the name in an invalid line, in bytes.
const maxKeptName = 1024

// ParseTable reads lines of the form name=rate or name=rate,burst; # begins a comment. A name that has only an invalid line keeps its
// previous limit. The other results are the numbers of the first invalid line and of the first with a likely thousands separator, or 0.
func ParseTable(text string, previous map[string]Limit) (limits map[string]Limit, invalid, grouped int) {
	limits = map[string]Limit{}
	for n, line := range properties.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		at := strings.LastIndexByte(line, '=') // a hash or a certificate's subject may contain "="
		numbers := strings.TrimSpace(line[at+1:])
		first, second, two := strings.Cut(numbers, ",")
		rate, wrong := strconv.ParseFloat(strings.TrimSpace(first), 64)
		burst := 0.0
		if two && wrong == nil {
			burst, wrong = strconv.ParseFloat(strings.TrimSpace(second), 64)
		}
		if at >= 0 && wrong == nil && rate >= 0 && rate <= 1e9 && burst >= 0 && burst <= 1e9 {
			limits[strings.TrimSpace(line[:at])] = NewLimit(rate, burst)
			if grouped == 0 && thousands.MatchString(numbers) {
				grouped = n + 1
			}
			if !severalLimits.MatchString(line) {
				continue
			}
		}
		invalid = cmp.Or(invalid, n+1)
		line = strings.TrimLeft(line, `{"' `) + " "
		for end, c := range line[:min(len(line), maxKeptName)] { // any punctuation may be the mistake, so the name may end at each
			if l, had := previous[line[:end]]; had && !unicode.IsLetter(c) && !unicode.IsDigit(c) {
				if _, set := limits[line[:end]]; !set {
					limits[line[:end]] = l
				}
			}
		}
	}
	return limits, invalid, grouped
}

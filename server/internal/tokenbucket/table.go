package tokenbucket

import (
	"cmp"
	"maps"
	"regexp"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/server/config/properties"
)

// thousands matches numbers such as 10,000, 2,500 and 10.000, but not a plausible rate and burst, such as 10,100 or 100,500.
var thousands = regexp.MustCompile(`^([1-9]\d{0,2},0|[1-9],\d|[1-4]\d,[5-9])\d\d\b|(^|[ ,])[1-9]\d{0,2}\.\d{3}\b`)

// severalLimits matches a line such as "red=5 blue=5". It also matches one with a certificate's subject, such as "CN=1 north=5".
var severalLimits = regexp.MustCompile(`^[^=]+=\s*[\d.]+([\s,;|\\][^=]+=[\d.,\s]+)+$`)

// ParseTable reads lines of the form name=rate or name=rate,burst; # begins a comment. An invalid line keeps the previous limit of its
// name. If it has no such name, it may mean any, so it keeps all previous limits that no valid line replaces. The other results are the
// numbers of the first invalid line and of the first with a likely thousands separator, or 0.
func ParseTable(text string, previous map[string]Limit) (limits map[string]Limit, invalid, grouped int) {
	valid := map[string]Limit{}
	keepAll := false
	limits = map[string]Limit{}
	for n, line := range properties.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		at := strings.LastIndexByte(line, '=') // a hash or a certificate's subject may contain "="
		name := strings.TrimSpace(line[:max(at, 0)])
		numbers := strings.TrimSpace(line[at+1:])
		first, second, two := strings.Cut(numbers, ",")
		rate, wrong := strconv.ParseFloat(strings.TrimSpace(first), 64)
		burst := 0.0
		if two && wrong == nil {
			burst, wrong = strconv.ParseFloat(strings.TrimSpace(second), 64)
		}
		several := severalLimits.MatchString(line) && !strings.HasPrefix(name, "x509:") && !strings.HasPrefix(name, "CN=")
		if at >= 0 && wrong == nil && rate >= 0 && rate <= 1e9 && burst >= 0 && burst <= 1e9 && !several {
			valid[name] = NewLimit(rate, burst)
			if grouped == 0 && thousands.MatchString(numbers) {
				grouped = n + 1
			}
			continue
		}
		invalid = cmp.Or(invalid, n+1)
		if l, known := previous[name]; known && at >= 0 {
			limits[name] = l
		} else {
			keepAll = true
		}
	}
	if keepAll {
		maps.Copy(limits, previous)
	}
	maps.Copy(limits, valid)
	return limits, invalid, grouped
}

package tokenbucket

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// thousands matches a rate and a burst that also read as one number, such as 10,000 or 12,250.
var thousands = regexp.MustCompile(`^[1-9]\d{0,2},\d{3}\b`)

// severalLimits matches a line such as "red=5 blue=5" or "red: 5 blue=5". It also matches one with a certificate's subject, such as
// "CN=1 north=5".
var severalLimits = regexp.MustCompile(`^[^=]+[=:]\s*[\d.]+([\s,;|\\][^=]+=[\d.,\s]+)+$`)

var errSyntax = errors.New("write name=rate or name=rate,burst, from 0 to 1e9")

// ParseTable reads lines of the form name=rate or name=rate,burst; # begins a comment. The error describes the first invalid line, and
// the limits are usable even then.
//
// An invalid line never lifts a limit. It may mean any name, so it keeps all previous limits that no valid line replaces. If the name
// of an ambiguous line such as a=10,000 would have no limit at all, the comma counts as the start of a burst, and the point as decimal.
func ParseTable(text string, previous map[string]Limit) (limits map[string]Limit, err error) {
	valid := map[string]Limit{}
	limits = map[string]Limit{}
	for n, line := range properties.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		name, limit, invalid := parseLine(line)
		if invalid == nil {
			valid[name] = limit
			continue
		}
		if name != "" {
			limits[name] = limit
		}
		if err == nil {
			err = fmt.Errorf("line %d of the rate limits (stage.ratelimit.node) is invalid: %w", n+1, invalid)
		}
	}
	if err != nil {
		maps.Copy(limits, previous)
	}
	maps.Copy(limits, valid)
	return limits, err
}

// parseLine returns a name and a limit together with the error if the line is only ambiguous.
func parseLine(line string) (name string, limit Limit, err error) {
	at := strings.LastIndexByte(line, '=') // a hash or a certificate's subject may contain "="
	name = strings.TrimSpace(line[:max(at, 0)])
	if name == "" || (severalLimits.MatchString(line) && !strings.HasPrefix(name, "x509:") && !strings.HasPrefix(name, "CN=")) {
		return "", Limit{}, errSyntax
	}
	numbers := strings.TrimSpace(line[at+1:])
	ambiguous := thousands.MatchString(numbers)
	var values [2]float64
	for i, text := range strings.SplitN(numbers, ",", len(values)) {
		v, err := notation.Number(strings.TrimSpace(text))
		if errors.Is(err, notation.ErrAmbiguous) {
			ambiguous = true
			v, err = strconv.ParseFloat(strings.TrimSpace(text), 64)
		}
		if err != nil || v < 0 || v > 1e9 {
			return "", Limit{}, errSyntax
		}
		values[i] = v
	}
	if ambiguous {
		err = errors.New("the comma or point may separate thousands: write 10000, or a space before a burst, as in 5, 100")
	}
	return name, NewLimit(values[0], values[1]), err
}

package operate

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
)

// dateLayouts are the accepted time formats, in addition to a time of day within the last 24 hours.
var dateLayouts = []string{"2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02", time.RFC3339}

// Moment parses a point in time: 2h (ago), 03:12, "2026-01-31 03:12", or a zxid such as 0x100000005. It returns either a time or a
// zxid.
func Moment(flag, text string, now time.Time) (at time.Time, zxid messages.Zxid, err error) {
	if strings.HasPrefix(text, "0x") {
		n, err := strconv.ParseUint(text, 0, 64)
		if err == nil && n > 0 {
			return at, messages.Zxid(n), nil
		}
	}
	if d, err := time.ParseDuration(text); err == nil && d > 0 {
		return now.Add(-d), 0, nil
	}
	for _, form := range []string{"15:04", "15:04:05"} {
		if t, err := time.ParseInLocation(form, text, now.Location()); err == nil {
			at = time.Date(now.Year(), now.Month(), now.Day(), t.Hour(), t.Minute(), t.Second(), 0, now.Location())
			if at.After(now) {
				at = at.AddDate(0, 0, -1)
			}
			return at, 0, nil
		}
	}
	for _, form := range dateLayouts {
		t, err := time.ParseInLocation(form, text, now.Location())
		if err == nil && t.After(now) {
			return at, 0, UsageError{Err: fmt.Errorf("%s %q is in the future: the current time is %s",
				flag, text, now.Format("2006-01-02 15:04:05 MST"))}
		}
		if err == nil {
			return t, 0, nil
		}
	}
	return at, 0, UsageError{Err: fmt.Errorf("%s %q: expected a time such as 03:12 or \"2026-01-31 03:12\", a duration ago such as 2h, "+
		"or a zxid such as 0x100000005", flag, text)}
}

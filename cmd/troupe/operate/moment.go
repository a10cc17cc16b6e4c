package operate

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // the container image has no time zone files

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
			return at, 0, checkZone(flag, now)
		}
	}
	for _, form := range dateLayouts {
		t, err := time.ParseInLocation(form, text, now.Location())
		if err != nil {
			continue
		}
		if err := checkZone(flag, now); err != nil && form != time.RFC3339 {
			return at, 0, err
		}
		if t.After(now) {
			return at, 0, UsageError{Err: fmt.Errorf("%s %q is in the future: the current time is %s",
				flag, text, now.Format("2006-01-02 15:04:05 MST"))}
		}
		return t, 0, nil
	}
	return at, 0, UsageError{Err: fmt.Errorf("%s %q: expected a time such as 03:12 or \"2026-01-31 03:12\", a duration ago such as 2h, "+
		"or a zxid such as 0x100000005", flag, text)}
}

// utcName matches spellings of UTC that the time zone database may lack, such as UTC0.
var utcName = regexp.MustCompile(`(?i)^(etc/)?(utc|gmt)[-+0:]*$`)

// checkZone returns an error if now is in UTC only because Go does not know the zone that TZ names. A missing /etc/localtime does mean UTC.
func checkZone(flag string, now time.Time) error {
	name := strings.TrimPrefix(os.Getenv("TZ"), ":")
	if now.Location().String() != "UTC" || utcName.MatchString(name) || name == "/etc/localtime" {
		return nil
	}
	if _, err := time.LoadLocation(name); err != nil {
		return UsageError{Err: fmt.Errorf("%s: unknown time zone %q in TZ: set it to a name such as Europe/Berlin, "+
			"or give a time with its offset, such as 2026-01-31T03:12:00+01:00", flag, name)}
	}
	return nil
}

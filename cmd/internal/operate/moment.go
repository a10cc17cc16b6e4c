package operate

import (
	"errors"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // the container image has no time zone files

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// Moment parses a point in the past: a duration ago such as 2h, a time as in notation.Past, or a zxid such as 0x100000005. It returns
// either a time or a zxid.
func Moment(flag, text string, now time.Time) (at time.Time, zxid messages.Zxid, err error) {
	if strings.HasPrefix(text, "0x") {
		n, err := strconv.ParseUint(text, 0, 64)
		if err == nil && n > 0 {
			return at, messages.Zxid(n), nil
		}
	}
	if d, err := notation.Duration(text); err == nil && d > 0 {
		return now.Add(-d), 0, nil
	}
	at, err = notation.Past(text, now)
	if errors.Is(err, notation.ErrNotATime) {
		return at, 0, cmdline.Usagef("%s %q: expected a time such as 03:12 or \"2026-01-31 03:12\", a duration ago such as "+
			"2h or 7d, or a zxid such as 0x100000005", flag, text)
	}
	if _, notInstant := notation.Instant(text, time.UTC); notInstant != nil {
		if err := checkZone(flag, now); err != nil {
			return at, 0, err
		}
	}
	switch {
	case err != nil:
		return at, 0, cmdline.Usagef("%s %q: %w", flag, text, err)
	case at.After(now):
		return at, 0, cmdline.Usagef("%s %q is in the future: the current time is %s",
			flag, text, now.Format("2006-01-02 15:04:05 MST"))
	}
	return at, 0, nil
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
		return cmdline.Usagef("%s: unknown time zone %q in TZ: set it to a name such as Europe/Berlin, "+
			"or give a time with its offset, such as 2026-01-31T03:12:00+01:00", flag, name)
	}
	return nil
}

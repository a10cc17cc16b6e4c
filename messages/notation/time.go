package notation

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

// ErrNotATime is the error for a text that has none of the forms of a time. Other errors refuse a time that is ambiguous.
var ErrNotATime = errors.New(`must be a time such as "2026-01-31 03:12" or 2026-01-31T03:12:00Z`)

// zoneMark is the position of the time zone in a layout.
const zoneMark = "@"

// The layouts include every one in which Troupe prints a time. The time package also accepts a fraction after the seconds.
var (
	dateLayouts = []string{
		"2006-01-02T15:04:05@", "2006-01-02 15:04:05@", "2006-01-02T15:04@", "2006-01-02 15:04@", "2006-01-02@",
		"20060102T150405@",         // the names of backups
		"Mon Jan 2 15:04:05@ 2006", // Java's dates, as in the output of stat
	}
	clockLayouts  = []string{"15:04:05@", "15:04@"}
	offsetLayouts = []string{"Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z07", " UTC", " GMT"}
)

// Instant parses a time that means the same on every machine: a date with a time zone, or Unix time in seconds or milliseconds. An
// abbreviation other than UTC and GMT must be that of local at that time, because many of them stand for several zones.
func Instant(text string, local *time.Location) (time.Time, error) {
	text = strings.TrimSpace(text)
	if n, err := Number(strings.TrimPrefix(text, "@")); err == nil {
		return unixTime(n)
	}
	if at, ok := withOffset(text, dateLayouts); ok {
		return at, nil
	}
	if at, ok := parseAny(text, dateLayouts, " MST", local); ok {
		// The time package reads an unknown abbreviation as UTC.
		if name, _ := at.Zone(); at.Location() != local || !slices.Contains(strings.Fields(text), name) {
			return time.Time{}, errors.New("the time zone is not the local one: write its offset instead, as in 2026-01-31T03:12:00+01:00")
		}
		return at, nil
	}
	return time.Time{}, ErrNotATime
}

// unixTime accepts the times from 2001 to 2106. The bounds separate seconds from milliseconds, and seconds from decimal zxids.
func unixTime(n float64) (time.Time, error) {
	if n >= 1e9 && n < 1<<32 {
		n *= 1e3
	}
	if n < 1e12 || n >= 1000<<32 {
		return time.Time{}, ErrNotATime
	}
	return time.UnixMilli(int64(math.Round(n))), nil
}

// UnixMilli parses a Count of milliseconds since 1970, or an Instant, and returns milliseconds since 1970.
func UnixMilli(text string, local *time.Location) (int64, error) {
	if n, err := Count(text); err == nil {
		return n, nil
	}
	at, err := Instant(text, local)
	if errors.Is(err, ErrNotATime) {
		return 0, errors.New("must be a Unix time in milliseconds, or a time with its zone, such as 2026-01-31T03:12:00Z")
	}
	return at.UnixMilli(), err
}

// Time parses an Instant, or a time that takes its missing date or time zone from now. It refuses a local time that is skipped or
// repeated when the clocks change.
func Time(text string, now time.Time) (time.Time, error) { return parseTime(text, now, false) }

// Past is like Time, but a time of day means its last occurrence. The result can still be after now if the text has a date.
func Past(text string, now time.Time) (time.Time, error) { return parseTime(text, now, true) }

func parseTime(text string, now time.Time, past bool) (time.Time, error) {
	text = strings.TrimSpace(text)
	if at, err := Instant(text, now.Location()); !errors.Is(err, ErrNotATime) {
		return at, err
	}
	if wall, ok := parseAny(text, dateLayouts, "", time.UTC); ok {
		return resolve(wall, now.Location())
	}
	clock, zoned := withOffset(text, clockLayouts)
	if zoned {
		now = now.In(clock.Location())
	} else if local, ok := parseAny(text, clockLayouts, "", time.UTC); ok {
		clock = local
	} else {
		return time.Time{}, ErrNotATime
	}
	wall := wallTime(now, clock)
	if past && wall.After(wallTime(now, now)) {
		wall = wall.AddDate(0, 0, -1)
	}
	return resolve(wall, now.Location())
}

// wallTime combines a date and a time of day into the reading of a clock, which it represents as a time in UTC.
func wallTime(date, clock time.Time) time.Time {
	return time.Date(date.Year(), date.Month(), date.Day(), clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), time.UTC)
}

// resolve returns the only time at which the clocks of a zone show wall.
func resolve(wall time.Time, zone *time.Location) (time.Time, error) {
	var found []time.Time
	for _, near := range []time.Time{wall.Add(-Day), wall.Add(Day)} {
		_, offset := near.In(zone).Zone()
		at := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if wallTime(at, at).Equal(wall) && !slices.ContainsFunc(found, at.Equal) {
			found = append(found, at)
		}
	}
	switch len(found) {
	case 0:
		return time.Time{}, errors.New("this local time does not exist, because the clocks skip it")
	case 1:
		return found[0], nil
	}
	return time.Time{}, fmt.Errorf("this local time is ambiguous, because the clocks repeat it: write %s or %s",
		found[0].Format(time.RFC3339Nano), found[1].Format(time.RFC3339Nano))
}

func withOffset(text string, layouts []string) (time.Time, bool) {
	for _, zone := range offsetLayouts {
		if at, ok := parseAny(text, layouts, zone, time.UTC); ok {
			return at, true
		}
	}
	return time.Time{}, false
}

func parseAny(text string, layouts []string, zone string, local *time.Location) (time.Time, bool) {
	for _, layout := range layouts {
		if at, err := time.ParseInLocation(strings.Replace(layout, zoneMark, zone, 1), text, local); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

package notation_test

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/troupekeeper/troupe/messages/notation"
)

func check[T comparable](t *testing.T, parse func(string) (T, error), valid map[string]T, invalid ...string) {
	t.Helper()
	for text, want := range valid {
		if got, err := parse(text); got != want || err != nil {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range invalid {
		if got, err := parse(text); err == nil {
			t.Errorf("%q was accepted as %v", text, got)
		}
	}
}

func TestNumbers(t *testing.T) {
	check(t, notation.Count, map[string]int64{"500": 500, "10_000": 10000, "-1": -1, "010": 10, "0x1f": 31},
		"", "10,000", "10.000", "1.5", "1e3", "10 000", "9223372036854775808")
	check(t, notation.Number, map[string]float64{"0.125": 0.125, "1.5": 1.5, "1.1250": 1.125, "1e6": 1e6, "10_000": 1e4, "1000.125": 1000.125},
		"", "10,000", "10.000", "1.500", "1,5", "1.000.000", "NaN", "Inf")
}

func TestDurations(t *testing.T) {
	const day = notation.Day
	check(t, notation.Duration, map[string]time.Duration{
		"0": 0, "6m": 6 * time.Minute, "7d": 7 * day, "1.5d": 36 * time.Hour, "1d12h": 36 * time.Hour, "2w": 14 * day, "-1h": -time.Hour,
		"1m 30s": 90 * time.Second, "5 min": 5 * time.Minute, "29 days": 29 * day, "3H": 3 * time.Hour, "1.234µs": 1234, "168h0m0s": 7 * day,
	}, "", "-", "5", "d", "6M", "6mo", "1y", "1 0s", "1,5h", "10,000ms", "10.000ms", "1h-5m", "--1h", "1.2.3s", "200000d", "100000d100000d")
	check(t, notation.Millis, map[string]int64{"1500": 1500, "1.5s": 1500, "7d": 604_800_000}, "", "1.5", "1500us", "10.000")
	seconds := func(text string) (time.Duration, error) { return notation.DurationIn(text, time.Second) }
	check(t, seconds, map[string]time.Duration{"0.5": 500 * time.Millisecond, "2m": 2 * time.Minute}, "", "NaN", "1e30", "10.000")
}

func zone(t *testing.T, name string) *time.Location {
	t.Helper()
	z, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

func TestPrintedTimesAreAccepted(t *testing.T) {
	for _, name := range []string{"UTC", "Europe/Berlin", "Europe/London", "America/Sao_Paulo", "Asia/Kathmandu", "Pacific/Guam"} {
		for _, month := range []time.Month{time.January, time.July} {
			want := time.Date(2026, month, 5, 3, 12, 0, 0, zone(t, name))
			texts := []string{want.UTC().Format("20060102T150405Z"), want.UTC().Format("2006-01-02 15:04:05.000Z")}
			for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05 MST", "2006-01-02 15:04 MST", "Mon Jan 02 15:04:05 MST 2006"} {
				texts = append(texts, want.Format(layout), want.UTC().Format(layout))
			}
			for _, layout := range []string{time.DateTime, "2006-01-02 15:04:05.000", "2006-01-02 15:04:05,000", time.TimeOnly, "15:04:05.000"} {
				texts = append(texts, want.Format(layout))
			}
			for _, text := range texts {
				if got, err := notation.Past(text, want.Add(22*time.Hour)); !got.Equal(want) || err != nil {
					t.Errorf("%s: %q: got %v, %v", name, text, got, err)
				}
			}
		}
	}
}

func TestAmbiguousTimes(t *testing.T) {
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, zone(t, "Europe/Berlin"))
	inUTC := func(text string) (string, error) {
		at, err := notation.Time(text, now)
		return at.UTC().Format("01-02 15:04:05.999"), err
	}
	check(t, inUTC, map[string]string{
		"2026-10-25 02:30:00 CEST": "10-25 00:30:00", "2026-10-25 02:30:00 CET": "10-25 01:30:00", "2026-10-25": "10-24 22:00:00",
		"1767225600": "01-01 00:00:00", "1767225600250": "01-01 00:00:00.25", "14:30:00.5": "11-01 13:30:00.5", "14:30Z": "11-01 14:30:00",
	}, "", "2026-10-25 02:30", "2026-03-29 02:30", "2026-01-31 03:12:00 PST", "2026-07-01 03:12:00 CET", "2026-01-31 03:12:00 GMT+3",
		"01/02/2026", "20260131", "4294967301", "25:00")
	millis := func(text string) (int64, error) { return notation.UnixMilli(text, now.Location()) }
	check(t, millis, map[string]int64{"5": 5, "2026-01-01 01:00:00 CET": 1767225600000}, "2026-01-01 01:00:00", "03:12Z", "2h")
}

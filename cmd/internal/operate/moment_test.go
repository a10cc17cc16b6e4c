package operate_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/actors/actortest/testinput"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
)

func TestMoment(t *testing.T) {
	t.Setenv("TZ", "")
	now := time.Date(2026, 5, 4, 10, 30, 0, 0, time.UTC)
	for text, want := range map[string]time.Time{
		"2h":                      now.Add(-2 * time.Hour),
		"7d":                      now.AddDate(0, 0, -7),
		"2026-01-31 03:12:00 UTC": time.Date(2026, 1, 31, 3, 12, 0, 0, time.UTC),
		"03:12":                   time.Date(2026, 5, 4, 3, 12, 0, 0, time.UTC),
		"23:12:05":                time.Date(2026, 5, 3, 23, 12, 5, 0, time.UTC), // yesterday
		"2026-01-31 03:12":        time.Date(2026, 1, 31, 3, 12, 0, 0, time.UTC),
		"2026-01-31T03:12:00Z":    time.Date(2026, 1, 31, 3, 12, 0, 0, time.UTC),
	} {
		if at, zxid, err := operate.Moment("--at", text, now); !at.Equal(want) || zxid != 0 || err != nil {
			t.Errorf("%s: %v %v %v", text, at, zxid, err)
		}
	}
	if at, zxid, err := operate.Moment("--at", "0x100000005", now); !at.IsZero() || zxid != messages.MakeZxid(1, 5) || err != nil {
		t.Errorf("a zxid: %v %v %v", at, zxid, err)
	}
	for _, text := range []string{"", "-2h", "25:00", "yesterday", "0x", "0x0", "2026-05-04 10:31", "2027-01-01", "2026-01-31 03:12:00 PST"} {
		if _, _, err := operate.Moment("--at", text, now); err == nil {
			t.Errorf("%q is a moment", text)
		}
	}
}

func TestLocalTimeNeedsAKnownZone(t *testing.T) {
	now := time.Date(2026, 5, 4, 10, 30, 0, 0, time.UTC) // Go falls back to UTC
	for zone, known := range map[string]bool{"": true, "UTC0": true, ":/etc/localtime": true, "Asia/Shangai": false, "CST-8": false} {
		t.Setenv("TZ", zone)
		for text, local := range map[string]bool{"03:12": true, "2026-01-31": true, "2h": false, "2026-01-31T03:12:00+08:00": false} {
			if _, _, err := operate.Moment("--at", text, now); (err != nil) != (local && !known) {
				t.Errorf("TZ=%s, %s: got %v", zone, text, err)
			}
		}
	}
}

// Loading a zone would prove nothing on a machine that has the files which the image lacks.
func TestTimeZonesAreEmbedded(t *testing.T) {
	testinput.Uncached()
	imports, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{join .Imports " "}}`).Output()
	if err != nil || !slices.Contains(strings.Fields(string(imports)), "time/tzdata") {
		t.Errorf("the package does not import time/tzdata: %v", err)
	}
}

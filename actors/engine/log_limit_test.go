package engine

import (
	"bytes"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
)

func TestLimitedLogger(t *testing.T) {
	var out bytes.Buffer
	now := time.Unix(1e9, 0)
	limited := NewLimitedLogger(zerolog.New(&out).Level(zerolog.InfoLevel), 2, time.Second, func() time.Time { return now })
	lines := func(n int, reason string) int {
		out.Reset()
		for range n {
			limited.Event(zerolog.WarnLevel, reason).Str("from", "x").Msg("refused")
		}
		return strings.Count(out.String(), "\n")
	}
	if got := lines(5, "frame"); got != 2 {
		t.Errorf("%d lines of a burst of 5, want 2", got)
	}
	if got := lines(1, "other"); got != 1 {
		t.Error("another reason must have its own bucket")
	}
	now = now.Add(999 * time.Millisecond)
	if got := lines(1, "frame"); got != 0 {
		t.Error("a token came before its interval")
	}
	now = now.Add(time.Millisecond)
	if got := lines(3, "frame"); got != 1 || !strings.Contains(out.String(), `"suppressed":4`) {
		t.Errorf("want one line that tells of 4 suppressed ones, got %s", out.String())
	}
	now = now.Add(-time.Hour)
	if got := lines(1, "frame"); got != 0 {
		t.Error("a clock that goes back must not make tokens")
	}
	now = now.Add(time.Hour * 24)
	if got := lines(5, "frame"); got != 2 {
		t.Errorf("%d lines after a long pause, want the burst of 2", got)
	}
}

func TestLimitedLoggerIsBounded(t *testing.T) {
	var out bytes.Buffer
	shared := zerolog.New(zerolog.SyncWriter(&out)).Level(zerolog.InfoLevel)
	limited := NewLimitedLogger(shared, 1, time.Hour, func() time.Time { return time.Unix(1e9, 0) })
	var group sync.WaitGroup
	for i := range 4 {
		group.Add(1)
		go func() {
			defer group.Done()
			for j := range 1000 {
				limited.Event(zerolog.DebugLevel, "below").Msg("hidden")
				limited.Info(strings.Repeat("r", i+1) + string(rune('a'+j%26)) + string(rune('a'+j/26))).Msg("m")
			}
		}()
	}
	group.Wait()
	if len(limited.buckets) > limitedReasonsMax+1 {
		t.Errorf("%d buckets, want at most %d", len(limited.buckets), limitedReasonsMax+1)
	}
	if got := strings.Count(out.String(), "\n"); got > limitedReasonsMax+1 {
		t.Errorf("%d lines passed, want at most one a bucket", got)
	}
	if strings.Contains(out.String(), "hidden") {
		t.Error("a line below the level was logged")
	}
}

// TestSuppressedLinesAreTold: when a flood has ended, no further line of its reason tells how many were left out.
func TestSuppressedLinesAreTold(t *testing.T) {
	var out bytes.Buffer
	now := time.Unix(1e9, 0)
	limited := NewLimitedLogger(zerolog.New(&out), 1, time.Minute, func() time.Time { return now })
	var later []func()
	limited.after = func(_ time.Duration, f func()) { later = append(later, f) }
	own := zerolog.New(&out).With().Str("component", "c").Logger()
	for range 5 {
		limited.On(&own, zerolog.WarnLevel, "frame").Msg("refused")
	}
	if len(later) != 1 {
		t.Fatalf("%d calls wait, want one", len(later))
	}
	out.Reset()
	if later[0](); out.Len() > 0 || len(later) != 2 {
		t.Errorf("told while more may come: %s", out.String())
	}
	now = now.Add(time.Minute)
	later[1]()
	if want := `"component":"c","reason":"frame","suppressed":4`; !strings.Contains(out.String(), want) {
		t.Errorf("%s lacks %s", out.String(), want)
	}
	limited.On(&own, zerolog.WarnLevel, "frame").Msg("refused")
	if limited.On(&own, zerolog.WarnLevel, "frame"); len(later) != 3 {
		t.Error("what is left out afterwards will not be told")
	}
}

// TestLinesThatGoOnAreRarer: what is tried again ten times a second for an hour tells so at once, and then ever more rarely.
func TestLinesThatGoOnAreRarer(t *testing.T) {
	var out bytes.Buffer
	now := time.Unix(1e9, 0)
	limited := NewLimitedLogger(zerolog.New(&out), limitedBurst, limitedInterval, func() time.Time { return now })
	limited.slowest = limitedSlowest
	hour := func() int {
		out.Reset()
		for range 36_000 {
			limited.Info("again").Msg("refused")
			now = now.Add(100 * time.Millisecond)
		}
		return strings.Count(out.String(), "\n")
	}
	if first, second := hour(), hour(); first < 60 || first > 80 || second != 60 {
		t.Errorf("%d lines in the first hour, %d in the second", first, second)
	}
}

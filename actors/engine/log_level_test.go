package engine_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/actors/actortest"
	"github.com/troupekeeper/troupe/actors/engine"
)

func TestLogLevelIsRaisedForALimitedTime(t *testing.T) {
	var out strings.Builder
	clock := actortest.NewClock()
	level, root := engine.NewLogLevel(zerolog.New(&out).Level(zerolog.InfoLevel), clock)
	log := root.With().Str("component", "copy").Logger()
	expect := func(when string, want int) {
		t.Helper()
		out.Reset()
		log.Trace().Send()
		log.Debug().Send()
		log.Info().Send()
		if got := strings.Count(out.String(), "\n"); got != want {
			t.Errorf("%s: got %d lines, want %d", when, got, want)
		}
	}
	expect("at first", 1)
	level.Raise(zerolog.DebugLevel, time.Minute)
	expect("when raised", 2)
	if fixed := level.Fixed(log); fixed.GetLevel() != zerolog.InfoLevel {
		t.Errorf("a stage sees the level %v", fixed.GetLevel())
	}
	clock.Advance(time.Minute, func() {})
	expect("afterward", 1)
	level.Raise(zerolog.TraceLevel, time.Minute)
	if got := level.Raise(zerolog.ErrorLevel, time.Minute); got != zerolog.InfoLevel {
		t.Errorf("the level was lowered to %v", got)
	}
	expect("when ended early", 1)
}

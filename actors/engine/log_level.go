package engine

import (
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

// LogLevel lets an admin make the log of a running server more verbose for a limited time. A zerolog.Logger is copied by value with its
// level, so the variable level is a sampler, which all copies share. It is safe for concurrent use.
type LogLevel struct {
	configured zerolog.Level
	clock      Clock
	raised     atomic.Pointer[raisedLevel]
}

type raisedLevel struct {
	level   zerolog.Level
	untilUs int64
}

// NewLogLevel returns a level that starts at that of log, and a copy of log that follows it. It replaces the sampler of log.
func NewLogLevel(log zerolog.Logger, clock Clock) (*LogLevel, zerolog.Logger) {
	l := &LogLevel{configured: log.GetLevel(), clock: clock}
	return l, log.Level(zerolog.TraceLevel).Sample(l)
}

// Raise enables the lines from level on for a duration, instead of any earlier raise. It returns the level that is then in effect, which
// is never less verbose than the configured one.
func (l *LogLevel) Raise(level zerolog.Level, d time.Duration) zerolog.Level {
	l.raised.Store(&raisedLevel{level, l.clock.MonoUs() + d.Microseconds()})
	return min(level, l.configured)
}

// Sample implements zerolog.Sampler.
func (l *LogLevel) Sample(level zerolog.Level) bool {
	if level >= l.configured {
		return true
	}
	r := l.raised.Load()
	return r != nil && level >= r.level && l.clock.MonoUs() < r.untilUs
}

// Fixed returns a copy of log with the configured level. Users' code gets such a copy, because it may read or replace the level and the
// sampler. If l is nil, Fixed returns log.
func (l *LogLevel) Fixed(log zerolog.Logger) zerolog.Logger {
	if l == nil {
		return log
	}
	return log.Level(l.configured).Sample(nil)
}

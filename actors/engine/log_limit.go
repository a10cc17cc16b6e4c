package engine

import (
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
)

// LimitedLogger keeps lines that somebody outside can provoke at will (a nonsense frame, a rejected connection) from filling the
// log. Each reason has a bucket of tokens; a line costs one, and one comes back each interval. What was left out is counted
// and told in the next line that passes, as the field "suppressed", or in a line of its own when no other follows. It is safe for
// concurrent use.
type LimitedLogger struct {
	logger   zerolog.Logger
	burst    int
	interval time.Duration
	slowest  time.Duration // the interval doubles up to this while lines are left out
	now      func() time.Time
	after    func(time.Duration, func()) // calls later; nil: what was left out waits for the next line

	mu      sync.Mutex
	buckets map[string]*logBucket
}

type logBucket struct {
	tokens     int
	every      time.Duration // until the next token
	filled     time.Time     // when the last token came
	suppressed uint64        // lines left out since the last one that passed
	awaited    bool          // the rest will be told
}

const (
	// limitedReasonsMax bounds the reasons that have a bucket of their own; the rest shares one. Reasons are meant to be fixed
	// words of the program, so this only bounds the damage of a caller that puts an address in.
	limitedReasonsMax = 256

	limitedBurst    = 10          // lines of a reason that Limited lets pass at once
	limitedInterval = time.Second // … and then one each
	limitedSlowest  = time.Minute // … or, where that goes on, one each
)

// Limited is the limited logger of a server, for every line that clients, other servers and strangers can provoke.
func Limited(rt *Runtime) *LimitedLogger {
	return Shared(rt, func() *LimitedLogger {
		l := NewLimitedLogger(rt.Log, limitedBurst, limitedInterval, func() time.Time { return time.UnixMicro(rt.Clock.MonoUs()) })
		l.slowest = limitedSlowest
		l.after = func(d time.Duration, f func()) { rt.Clock.After(d, f) }
		return l
	})
}

// NewLimitedLogger lets burst lines of each reason pass at once, then one each interval. now is the clock.
func NewLimitedLogger(logger zerolog.Logger, burst int, interval time.Duration, now func() time.Time) *LimitedLogger {
	return &LimitedLogger{
		logger: logger, burst: max(burst, 1), interval: max(interval, 1), slowest: max(interval, 1), now: now,
		buckets: map[string]*logBucket{},
	}
}

// Event starts a line of any level. A line below the logger's level costs no token.
func (l *LimitedLogger) Event(level zerolog.Level, reason string) *zerolog.Event {
	event := l.On(&l.logger, level, reason)
	if event != nil {
		event.Str("reason", reason)
	}
	return event
}

// On starts a line of another logger, which has fields of its own. The reason may be the line's text: what follows its first colon,
// quote or digit differs from line to line and doesn't count. Lines below info always pass: who asks for them wants all.
func (l *LimitedLogger) On(logger *zerolog.Logger, level zerolog.Level, reason string) *zerolog.Event {
	if level < logger.GetLevel() {
		return nil
	}
	if level < zerolog.InfoLevel {
		return logger.WithLevel(level)
	}
	if end := strings.IndexAny(reason, `:"0123456789`); end > 0 {
		reason = strings.TrimSpace(reason[:end])
	}
	pass, suppressed, first := l.take(reason)
	if first {
		rest := *logger
		l.after(l.interval, func() { l.tellRest(&rest, level, reason) })
	}
	if !pass {
		return nil
	}
	event := logger.WithLevel(level)
	if suppressed > 0 {
		event.Uint64("suppressed", suppressed)
	}
	return event
}

// take asks for a token. first tells that somebody has to see to it that what is left out will be told.
func (l *LimitedLogger) take(reason string) (pass bool, suppressed uint64, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	b := l.bucket(reason, now)
	b.fill(now, l.burst)
	if b.tokens == 0 {
		b.suppressed++
		first = !b.awaited && l.after != nil
		b.awaited = b.awaited || first
		return false, 0, first
	}
	b.tokens--
	if suppressed, b.suppressed = b.suppressed, 0; suppressed > 0 {
		b.every = min(2*b.every, l.slowest)
	} else {
		b.every = l.interval
	}
	return true, suppressed, false
}

func (l *LimitedLogger) bucket(reason string, now time.Time) *logBucket {
	if l.buckets[reason] == nil && len(l.buckets) >= limitedReasonsMax {
		reason = ""
	}
	b := l.buckets[reason]
	if b == nil {
		b = &logBucket{tokens: l.burst, every: l.interval, filled: now}
		l.buckets[reason] = b
	}
	return b
}

// tellRest tells how many lines were left out when no other line has done so. While lines go on to come, these tell it.
func (l *LimitedLogger) tellRest(logger *zerolog.Logger, level zerolog.Level, reason string) {
	l.mu.Lock()
	now := l.now()
	b := l.bucket(reason, now)
	b.fill(now, l.burst)
	again := b.suppressed > 0 && b.tokens == 0
	suppressed, every := b.suppressed, b.every
	if !again {
		b.suppressed, b.awaited, b.every = 0, false, l.interval
	}
	l.mu.Unlock()
	switch {
	case again:
		l.after(every, func() { l.tellRest(logger, level, reason) })
	case suppressed > 0:
		logger.WithLevel(level).Str("reason", reason).Uint64("suppressed", suppressed).Msg("suppressed similar log messages")
	}
}

// fill adds the tokens of the whole intervals that passed; the rest of an interval keeps counting. A clock that went back
// starts the interval anew.
func (b *logBucket) fill(now time.Time, burst int) {
	passed := now.Sub(b.filled)
	if passed < 0 {
		b.filled = now
		return
	}
	intervals := passed / b.every
	if intervals >= time.Duration(burst-b.tokens) {
		b.tokens, b.filled = burst, now
		return
	}
	b.tokens += int(intervals)
	b.filled = b.filled.Add(intervals * b.every)
}

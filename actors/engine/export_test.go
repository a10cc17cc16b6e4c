package engine

import "github.com/rs/zerolog"

// Done is closed when the goroutine has ended.
func (l *Loop) Done() <-chan struct{} { return l.done }

// Info starts a line at info, nil (which swallows all fields) when the reason has no token.
func (l *LimitedLogger) Info(reason string) *zerolog.Event { return l.Event(zerolog.InfoLevel, reason) }

package sim

import "github.com/rs/zerolog"

// logger writes the server's log into the trace, and counts what the statistics want to know.
func (s *server) logger() zerolog.Logger {
	return zerolog.New(logWriter{s}).Level(zerolog.InfoLevel)
}

type logWriter struct{ s *server }

// Write implements io.Writer.
func (l logWriter) Write(line []byte) (int, error) {
	l.s.w.stats.logged(line)
	l.s.checkContained(line)
	l.s.w.trace.put(event{at: l.s.w.clock.us, where: l.s.name, msg: logLine(append([]byte(nil), line...))})
	return len(line), nil
}

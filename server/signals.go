package server

import (
	"bytes"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/server/process"
)

// processSignals handles the signals of a dedicated server process. It keeps handling them until the process exits, so that a late
// signal cannot change the exit code:
//
//   - SIGTERM or SIGINT closes the returned channel. A second SIGTERM is ignored, because a service manager and a wrapper may both send
//     one. A second SIGINT comes from an impatient user, so the process exits immediately with code 1.
//   - SIGHUP reopens the log file. It never stops the server, even if it comes from a closed terminal.
//   - SIGQUIT prints the stacks of all goroutines to standard error.
func processSignals(log *logOutput) (stop <-chan struct{}) {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	stopping := make(chan struct{})
	go func() {
		asked := false
		for s := range signals {
			switch {
			case s == syscall.SIGHUP:
				log.hangUp()
			case s == syscall.SIGQUIT:
				dumpGoroutines(process.Stderr())
			case !asked:
				asked = true
				close(stopping)
			case s == syscall.SIGINT:
				log.logger.Warn().Msg("interrupted again; exiting without closing connections")
				_ = log.close()
				os.Exit(1)
			}
		}
	}()
	return stopping
}

// hangUp reopens the log in response to SIGHUP.
func (l *logOutput) hangUp() {
	switch err := l.reopen(); {
	case err != nil:
		l.logger.Error().Err(err).Msg("SIGHUP: failed to reopen the log file; continuing with the open one")
	case l.file == "":
		l.logger.Info().Msg("SIGHUP ignored: there is no log file to reopen; use SIGTERM to stop the server")
	default:
		l.logger.Info().Str("file", l.file).Msg("SIGHUP: reopened the log file")
	}
}

// dumpGoroutines prints the stack of each goroutine, as the JVM does with its threads.
func dumpGoroutines(out *process.OutputWriter) {
	var text bytes.Buffer
	now := time.Now().UTC().Format(logTimeFormat)
	fmt.Fprintf(&text, "%s SIGQUIT: %d goroutines of process %d\n\n", now, runtime.NumGoroutine(), os.Getpid())
	const asPanic = 2 // the format of a panic, including how long each goroutine has been blocked
	if err := pprof.Lookup("goroutine").WriteTo(&text, asPanic); err != nil {
		fmt.Fprintln(&text, err)
	}
	_, _ = out.Write(append(text.Bytes(), '\n')) // never fails
}

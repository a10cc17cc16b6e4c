package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	stdlog "log"
	"os"
	"runtime"
	"time"

	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/extensions"
	"github.com/troupekeeper/troupe/server/process"
)

// startAbortTimeout is how long shutdown waits for a startup that is still in progress.
const startAbortTimeout = 2 * time.Second

// Serve runs a server as a dedicated process, as Main and troupe serve do. It opens the configured log, which replaces o.Log, handles
// signals and tunes the Go runtime, so that a crash ends the process with SIGABRT. Once the server has started, Serve calls the started
// callback, which may print information for the user.
//
// Serve returns nil after SIGTERM or SIGINT, and otherwise the reason why the server failed to start or cannot continue. If an operator
// requests a restart (POST /restart), Serve does not return: the process re-executes the binary at its original path or, with
// TROUPE_EXIT_TO_RESTART=1, exits with code 75. Before that, the server runs the binary with TROUPE_CHECK_START=1. In such a process, Serve
// only validates the configuration and loads the files that it names.
//
// The process must exit after Serve returns, because a server that was stopped during startup, or whose disk has failed, is not cleaned
// up.
func Serve(o Options, warnings []config.Warning, started func(out io.Writer, s *Server)) error {
	if runtime.GOOS == "windows" {
		return errWindows
	}
	if process.CheckRequested() {
		return check(o, warnings)
	}
	abortOnCrash()
	r := process.NewRestarter()
	err := serve(r, o, warnings, started)
	if errors.Is(err, errRestart) {
		return r.Replace(sayLast)
	}
	return err
}

// checkRestart returns an error if the binary that a restart would execute cannot take over this process's command line.
func (s *Server) checkRestart(ctx context.Context) error {
	command := process.Command{Path: s.restart.Program(), Args: os.Args}
	command.Codecs = extensions.RequiredCodecs(s.env)
	command.JoinObstacle = s.joinObstacle()
	err := command.Check(ctx)
	if err != nil {
		s.log.Warn().Err(err).Msg("refused a restart; this server keeps running")
	}
	return err
}

var errWindows = errors.New("the server does not run on Windows: use Linux, macOS or a container")

// errRestart means that the process must re-execute its binary.
var errRestart = errors.New("the server is restarting")

func serve(r *process.Restarter, o Options, warnings []config.Warning, started func(out io.Writer, s *Server)) error {
	closeRestore, err := o.openRestore()
	if err != nil {
		return err
	}
	defer closeRestore()
	log, err := openLog(o.Config.Logging, time.Now)
	if err != nil {
		return err
	}
	stop := processSignals(log)
	defer func() {
		if log.close() == nil { // if the log is hung, stdout may have the same reader, so do not wait a second time
			process.Stdout().Flush(logPatience)
		}
	}()
	stdlog.SetFlags(0)
	// Library output would otherwise block on a hung reader. A logger adds no level to the lines that it receives as a writer.
	stdlog.SetOutput(Component(log.logger, "library").With().Str(zerolog.LevelFieldName, zerolog.LevelWarnValue).Logger())
	for _, w := range warnings {
		log.logger.Warn().Str(componentField, "configuration").Msg(w.String())
	}
	TuneRuntime()
	o.Log, o.RecentLog, o.warnings = log.logger, log.recent.Lines, log.warnings.Lines
	o.ownsLog = true
	o, stopped, err := joinUntil(stop, o)
	if err != nil || stopped {
		return err
	}
	// No port is open yet, so members that start together do not wait for each other's response.
	if err := checkReleases(o.Config, quorumOfMembers); err != nil {
		return err
	}
	s, err := New(o)
	if err != nil {
		return err
	}
	s.restart = r
	return s.serveUntil(stop, func() {
		closeRestore()
		started(bannerOutput(log, s), s)
	})
}

// bannerOutput returns the writer for the plain text that a server prints once it has started. If standard output also carries the
// JSON log, that text would break the log's parser, so bannerOutput logs the addresses instead and the text is discarded.
func bannerOutput(log *logOutput, s *Server) io.Writer {
	if !log.parsed || log.out != process.Stdout() {
		return process.Stdout()
	}
	s.log.Info().Str(componentField, "server").Str("version", Version).Str("clients", s.ClientAddress()).
		Str("secureClients", s.SecureClientAddress()).Str("admin", s.AdminAddress()).Msg("the server has started")
	return io.Discard
}

// joinUntil finds the ensemble of a server that is configured to join one, or that has moved. It gives up when stop is closed.
func joinUntil(stop <-chan struct{}, o Options) (joined Options, stopped bool, err error) {
	if !o.Config.Joining() {
		return o, false, nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() {
		select {
		case <-stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	if joined, err = Join(ctx, o); err != nil && ctx.Err() != nil {
		o.Log.Info().Msg("stopped during startup")
		return o, true, nil
	}
	return joined, false, err
}

// serveUntil starts the server and stops it when stop is closed.
func (s *Server) serveUntil(stop <-chan struct{}, started func()) error {
	start := make(chan error, 1)
	go func() { start <- s.Start() }()
	var err error
	select {
	case err = <-start:
	case <-stop:
		return s.stopStart(start)
	}
	select {
	case <-stop: // both happened at the same time
		start <- err
		return s.stopStart(start)
	default:
	}
	if err != nil {
		return err
	}
	started()
	select {
	case <-stop:
		s.stopOnSignal()
		return nil
	case <-s.restart.Wanted():
		s.log.Info().Str("program", s.restart.Program()).Msg("restarting")
		s.Stop()
		select {
		case <-stop:
			return nil
		default:
			return errRestart
		}
	case err := <-s.Failed():
		return fmt.Errorf("stopped: %w", err) // nothing more is written, because only a restart can determine what is on disk
	}
}

// stopOnSignal logs both ends of the shutdown, so that it can be told from a kill and from a shutdown that hangs.
func (s *Server) stopOnSignal() {
	s.log.Info().Str(componentField, "server").Msg("received a signal; stopping")
	s.Stop()
	s.log.Info().Str(componentField, "server").Msg("the server has stopped")
}

// stopStart stops a server during startup. It does not wait for a long recovery, which has no external effects yet and simply runs
// again at the next start.
func (s *Server) stopStart(start <-chan error) error {
	select {
	case err := <-start:
		if err == nil {
			s.stopOnSignal()
		}
	case <-time.After(startAbortTimeout):
		s.log.Info().Msg("stopped during startup")
	}
	return nil
}

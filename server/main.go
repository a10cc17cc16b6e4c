package server

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/output"
)

// Main is a whole program around a server, for a main.go of one's own with stages of one's own:
//
//	func main() { os.Exit(server.Main(os.Args[1:], myStage)) }
//
// The arguments are those of troupe serve, as far as they are named here: [--set key=value …] [--help-config] [zoo.cfg]. Stages
// given here run without being named in the key stages; those that were registered run where they are named. Main returns
// the exit code: 0 after SIGINT or SIGTERM, 1 when the server can't go on, 2 for wrong arguments or a wrong configuration.
func Main(args []string, stages ...custom.Spec) int {
	f := flag.NewFlagSet("server", flag.ContinueOnError)
	keys := map[string]string{}
	f.Func("set", "set any configuration key: --set key=value", func(pair string) error {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return errors.New("expected key=value")
		}
		keys[strings.TrimSpace(key)] = strings.TrimSpace(value)
		return nil
	})
	help := f.Bool("help-config", false, "print every configuration key with its unit, default and effect")
	switch err := f.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		return exitWrong
	case f.NArg() > 1:
		fmt.Fprintln(os.Stderr, "expected at most one configuration file")
		return exitWrong
	}
	if *help {
		for _, s := range stages {
			custom.Register(s) // so that their keys are shown, too
		}
		if err := config.WriteHelp(os.Stdout); err != nil {
			return 1
		}
		return 0
	}
	conf, warnings, err := config.Load(f.Arg(0), os.Environ(), keys, stages...)
	if err != nil {
		sayLast(err)
		return exitWrong
	}
	err = Serve(Options{Config: conf, Stages: stages}, warnings, func(out io.Writer, s *Server) {
		fmt.Fprintf(out, "clients: %s\n", s.ClientAddress())
		if address := s.SecureClientAddress(); address != "" {
			fmt.Fprintf(out, "TLS:     %s\n", address)
		}
		if address := s.AdminAddress(); address != "" {
			fmt.Fprintf(out, "stages:  %s://%s%s/stages\n", conf.AdminTLS.Scheme(), address, conf.Admin.CommandURL)
		}
	})
	if err != nil {
		sayLast(err)
	}
	return ExitCode(err)
}

// sayLast tells why the process ends, without waiting for ever for who reads it.
func sayLast(err error) {
	fmt.Fprintln(output.Stderr(), messages.PrintableLines(err.Error()))
	output.Stderr().Flush(logPatience)
}

// exitWrong is the exit code for arguments and configurations that would be as wrong at the next start.
const exitWrong = 2

// ExitCode is what a process that serves ends with, as ZooKeeper's does: 0 after a signal, 2 for a configuration that is wrong and would
// be so at the next start, 1 for all else.
func ExitCode(err error) int {
	var wrong *config.Error
	switch {
	case err == nil:
		return 0
	case errors.As(err, &wrong):
		return exitWrong
	}
	return 1
}

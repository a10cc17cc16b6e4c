package server

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/output"
	"github.com/troupekeeper/troupe/server/serveargs"
)

// Main is a program that only runs a server with custom stages. Most programs should call cmd.Main instead, which accepts the same
// arguments and adds the other subcommands of troupe and the manual.
//
//	func main() { os.Exit(server.Main(os.Args[1:], myStage)) }
//
// Main accepts these command lines, and the start commands of ZooKeeper's container images:
//
//	[--set key=value …] [--help-config] [zoo.cfg]
//	serve [flags of troupe serve] [zoo.cfg]
//	version
//
// The stages run even if the stages key does not list them, whereas a registered stage runs only if it is listed. Main returns the exit
// code: 0 after SIGINT or SIGTERM, 1 if the server fails, and 2 for invalid arguments or configuration.
func Main(args []string, stages ...custom.Spec) int {
	if len(args) == 1 && !strings.ContainsAny(args[0], "./") && isFile(args[0]) {
		return mainWithoutCommand(args, stages) // a configuration file may have the name of a subcommand
	}
	args, err := serveargs.FromImage(args)
	switch {
	case err != nil:
		return exitUsage(err)
	case len(args) > 0 && args[0] == "serve":
		return mainServe(args[1:], stages)
	case len(args) == 1 && args[0] == "version":
		return printText("troupe " + Version + "\n" + serveargs.DescribeStages(stages, false))
	case len(args) == 1 && args[0] == "--version":
		return printText("troupe " + Version + "\n")
	}
	return mainWithoutCommand(args, stages)
}

// mainServe runs the serve subcommand.
func mainServe(args []string, stages []custom.Spec) int {
	set := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	f := serveargs.Add(set)
	err := set.Parse(args)
	if err == nil {
		err = serveargs.CheckEmpty(set, args, len(args))
	}
	switch {
	case errors.Is(err, pflag.ErrHelp):
		return 0
	case err != nil:
		return exitUsage(fmt.Errorf("%w; see serve --help", err))
	case f.HelpConfig:
		return printKeys(set.Args(), stages)
	case set.NArg() > 1:
		return exitUsage(errTooManyFiles)
	}
	conf, warnings, err := f.Load(set.Args(), stages)
	if err != nil {
		return exitUsage(err)
	}
	if err := f.PrepareProcess(conf, profiles()); err != nil {
		sayLast(err)
		return 1
	}
	return runServer(Options{
		Config: conf, Stages: stages, Restore: f.Restore, RestoreAt: f.RestoreAt, RestoreEnsemble: f.RestoreEnsemble,
	}, warnings)
}

var errTooManyFiles = errors.New("expected at most one configuration file")

// mainWithoutCommand runs a command line that has no subcommand.
func mainWithoutCommand(args []string, stages []custom.Spec) int {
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
		return exitUsage(withCommandHint(errTooManyFiles, f.Arg(0)))
	case f.NArg() == 1 && f.Arg(0) == "":
		return exitUsage(errors.New("the name of the configuration file is empty"))
	case *help:
		return printKeys(nil, stages)
	}
	conf, warnings, err := config.Load(f.Arg(0), os.Environ(), keys, stages...)
	if err != nil {
		return exitUsage(withCommandHint(err, f.Arg(0)))
	}
	return runServer(Options{Config: conf, Stages: stages}, warnings)
}

// withCommandHint adds a remedy to err if the argument looks like a subcommand rather than a file.
func withCommandHint(err error, arg string) error {
	if arg == "" || strings.ContainsAny(arg, "./") || isFile(arg) {
		return err
	}
	return fmt.Errorf("%w\nThis program calls server.Main, whose only subcommands are serve and version. If %q is a troupe subcommand, "+
		"call cmd.Main from github.com/troupekeeper/troupe/cmd instead", err, arg)
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.IsDir()
}

func runServer(o Options, warnings []config.Warning) int {
	err := Serve(o, warnings, func(out io.Writer, s *Server) {
		fmt.Fprintf(out, "clients: %s\n", s.ClientAddress())
		if address := s.SecureClientAddress(); address != "" {
			fmt.Fprintf(out, "TLS:     %s\n", address)
		}
		if address := s.AdminAddress(); address != "" {
			fmt.Fprintf(out, "stages:  %s://%s%s/stages\n", o.Config.AdminTLS.Scheme(), address, o.Config.Admin.CommandURL)
		}
	})
	if err != nil {
		sayLast(err)
	}
	return ExitCode(err)
}

func printKeys(terms []string, stages []custom.Spec) int {
	text, err := serveargs.DescribeKeys(terms, stages)
	if err != nil {
		return exitUsage(err)
	}
	return printText(text)
}

func printText(text string) int {
	if _, err := io.WriteString(os.Stdout, text); err != nil {
		return 1
	}
	return 0
}

// exitUsage prints an error in the arguments or the configuration, and returns its exit code.
func exitUsage(err error) int {
	sayLast(err)
	if config.Transient(err) {
		return 1
	}
	return exitWrong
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
	case errors.As(err, &wrong) && !config.Transient(err):
		return exitWrong
	}
	return 1
}

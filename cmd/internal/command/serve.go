package command

import (
	"io"
	"net/http"
	"net/http/pprof"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/process"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

func (p Program) newServeCommand() *cobra.Command {
	var f *process.Flags
	c := &cobra.Command{
		Use:   "serve [zoo.cfg]",
		Short: "Start a server",
		Long: "Starts a server. Without a configuration file, it listens on 127.0.0.1:2181 and stores its data in ./troupe-data.\n" +
			"An existing zoo.cfg works unchanged. If no file is given, the server looks in $ZOO_CONF_DIR, $ZOOCFGDIR and /conf, as\n" +
			"ZooKeeper's images do. Flags override TROUPE_* environment variables, which override ZOO_* variables and the file.\n\n" +
			"SIGTERM and Ctrl-C stop the server, SIGHUP reopens log.file, and SIGQUIT prints goroutine stacks.\n" +
			"Exit code: 0 stopped by a signal; 1 failed to start or fatal error; 2 invalid arguments or configuration.",
		Example: "  troupe serve\n  troupe serve zoo.cfg\n  troupe serve --help-config initLimit",
		Args: func(cmd *cobra.Command, args []string) error {
			if f.HelpConfig {
				return nil
			}
			return cobra.MaximumNArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return p.serve(cmd.OutOrStdout(), f, args) },
	}
	f = process.AddFlags(c.Flags())
	return c
}

func (p Program) serve(out io.Writer, f *process.Flags, args []string) error {
	if f.HelpConfig {
		text, err := process.DescribeKeys(args, p.Stages)
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		_, err = io.WriteString(out, text)
		return err
	}
	conf, warnings, err := f.Load(args, p.Stages)
	if config.Transient(err) {
		return err
	}
	if err != nil {
		return cmdline.UsageError{Err: err}
	}
	if err := f.PrepareProcess(conf, profiles()); err != nil {
		return err
	}
	o := server.Options{Config: conf, Restore: f.Restore, Progress: recoveryProgress(conf.Logging), Manual: p.Manual, Stages: p.Stages}
	o.RestoreAt, o.RestoreEnsemble = f.RestoreAt, f.RestoreEnsemble
	return server.Serve(o, warnings, func(out io.Writer, s *server.Server) { printScreen(out, s, conf) })
}

// profiles returns the handler of Go's profiling pages.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	mux.HandleFunc("/debug/pprof/symbol", pprof.Symbol)
	return mux
}

package ensemble

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

// ensembleFlags are what a new ensemble is made of. An ensemble that is there already stays as it is.
type ensembleFlags struct {
	servers, observers, basePort int
	folder                       string
	pairs                        []string // the arguments of --set, which also apply to an existing ensemble
}

// New returns the command for a binary that adds the given stages to its servers.
func New(stages ...custom.Spec) *cobra.Command {
	f := &ensembleFlags{}
	c := &cobra.Command{
		Use:   "ensemble",
		Short: "Start a local ensemble for experiments and tests",
		Long: "Starts an ensemble on this machine, with one process and one directory per server, and shows which server is the leader.\n" +
			"On a terminal, you can kill, stop, pause and restart servers from the keyboard. The data directory is kept and reused by\n" +
			"the next run. All servers listen on loopback only, so use this command for experiments and tests.",
		Example: "  troupe ensemble\n  troupe ensemble --servers 5 --observers 1 --data-dir ./five\n" +
			"  troupe ensemble --set console.write=true",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.run(cmd, stages) },
	}
	c.Flags().IntVar(&f.servers, "servers", 3, "number of voting servers")
	c.Flags().IntVar(&f.observers, "observers", 0, "number of observers")
	c.Flags().IntVar(&f.basePort, "base-port", 2181, "client port of the first server; the others use the following ports")
	c.Flags().StringVar(&f.folder, "data-dir", "./troupe-ensemble", "directory for configuration, data and logs")
	c.Flags().StringArrayVar(&f.pairs, "set", nil, "set a configuration key on all servers, for this run only: --set key=value")
	return c
}

func (f *ensembleFlags) run(cmd *cobra.Command, stages []custom.Spec) error {
	if runtime.GOOS == "windows" {
		return errors.New("the server does not run on Windows: use Linux, macOS or a container")
	}
	settings, err := parseSettings(f.pairs)
	if err != nil {
		return cmdline.UsageError{Err: err}
	}
	out := cmd.OutOrStdout()
	layout, release, err := f.layout(cmd, out)
	if err != nil {
		return err
	}
	defer release()
	layout.Settings = settings
	layout.Stages = stages
	if err := layout.checkSettings(cmd.ErrOrStderr()); err != nil {
		return cmdline.UsageError{Err: err}
	}
	binary, err := os.Executable()
	if err != nil {
		return fmt.Errorf("cannot locate the troupe binary to start the servers: %w", err)
	}
	quit := make(chan os.Signal, 2)
	signal.Notify(quit, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE) // who reads this has gone
	live := screen.Width(out) > 0
	e := newEnsemble(layout, func(config string) *exec.Cmd {
		args := []string{"serve", config}
		for _, pair := range f.pairs {
			args = append(args, "--set", pair)
		}
		return exec.Command(binary, args...)
	}, out, live)

	if runs, err := e.startUnless(cmd.Context(), quit, e.start); !runs {
		return err
	}
	keys, restore := readKeys(live)
	defer restore()
	e.keys = keys != nil
	e.introduce()
	err = e.serve(keys, quit)
	e.stop(quit)
	return err
}

// startUnless calls start, which a signal interrupts, and tells whether the servers run. If they don't, none is left.
func (e *ensemble) startUnless(ctx context.Context, quit <-chan os.Signal, start func(context.Context) error) (runs bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	started := make(chan error, 1)
	go func() { started <- start(ctx) }()
	select {
	case err = <-started:
		return err == nil, err
	case <-quit:
		cancel()
		if <-started == nil { // it was through before it heard of the signal
			e.stop(quit)
		}
		return false, nil
	}
}

// layout takes up the ensemble in the folder, or makes one. The folder belongs to this process until release.
func (f *ensembleFlags) layout(cmd *cobra.Command, out io.Writer) (l ensembleLayout, release func(), err error) {
	folder, err := filepath.Abs(f.folder)
	if err != nil {
		return l, nil, err
	}
	if l, err = readEnsemble(folder); err != nil {
		return l, nil, err
	}
	if len(l.Servers) == 0 {
		if l, err = planEnsemble(folder, f.servers, f.observers, f.basePort, portFree); err != nil {
			return l, nil, err
		}
		if err := l.write(); err != nil {
			return l, nil, err
		}
		release, err = l.lock()
		return l, release, err
	}
	if err := f.compare(cmd, l); err != nil {
		return l, nil, err
	}
	if release, err = l.lock(); err != nil {
		return l, nil, err
	}
	if err = l.stopLeftovers(out, ensembleStopPatience); err == nil {
		err = l.checkPorts(portFree)
	}
	if err != nil {
		release()
	}
	return l, release, err
}

// compare refuses flags that ask for another ensemble than the folder holds.
func (f *ensembleFlags) compare(cmd *cobra.Command, found ensembleLayout) error {
	voters, observers := 0, 0
	for _, s := range found.Servers {
		if s.Observer {
			observers++
		} else {
			voters++
		}
	}
	for _, c := range []struct {
		flag       string
		asked, has int
	}{
		{"servers", f.servers, voters}, {"observers", f.observers, observers},
		{"base-port", f.basePort, found.Servers[0].ClientPort},
	} {
		if cmd.Flags().Changed(c.flag) && c.asked != c.has {
			return cmdline.Usagef("%s contains an ensemble created with --%s %d, not %d: omit the flag, choose another "+
				"--data-dir, or remove the directory", found.Folder, c.flag, c.has, c.asked)
		}
	}
	return nil
}

// readKeys lets single keys arrive as they are pressed, and gives back what ends that. Without a terminal there are none.
func readKeys(live bool) (<-chan byte, func()) {
	if !live {
		return nil, func() {}
	}
	in, restore := terminal.Keys()
	if in == nil {
		return nil, restore
	}
	keys := make(chan byte)
	go func() {
		var key [1]byte
		for {
			if n, err := in.Read(key[:]); err != nil || n == 0 {
				return
			}
			keys <- key[0]
		}
	}()
	return keys, restore
}

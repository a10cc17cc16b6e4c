package lock

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/sleep"
)

const registerLong = `Creates the ephemeral node PATH with the value DATA, runs the command, and deletes the node when the command exits.
Missing parents are created. If the session expires, the node is created again, and the command is not disturbed.
Signals are forwarded to the command. If troupe itself is killed, the command is stopped.

With --drain, SIGTERM, SIGINT and SIGQUIT first delete the node. The command receives the signal after the given time,
in which its clients can move to other instances. A second signal ends that wait.

Exit codes:
  the command's own, or 128+N if signal N killed it
  2         invalid arguments
  125       the node could not be created, and the command was not started
  126, 127  the command is not executable, or does not exist

See also: troupe help lock-and-register`

const registerExample = `  troupe register /services/web/$(hostname) "$(hostname):8080" -- ./web --port 8080
  troupe register --drain 5s /services/api/$(hostname) "$(hostname):9090" -- ./api
  troupe register @prod /workers/$(hostname) '' -- ./worker`

// orphanGrace is the time between SIGTERM and SIGKILL for a registered command whose troupe process has died.
const orphanGrace = 10 * time.Second

// duplicateWindow is the time in which a repeated signal counts as the same request. timeout(1), for example, signals both its child and
// its process group.
const duplicateWindow = 250 * time.Millisecond

// NewRegister creates the register command.
func NewRegister() *cobra.Command {
	cmd := &cobra.Command{
		Use:                   "register [@context] [flags] PATH DATA -- COMMAND [ARGUMENT…]",
		Short:                 "Keep an ephemeral node for as long as a command runs",
		Long:                  registerLong,
		Example:               registerExample,
		DisableFlagsInUseLine: true,
	}
	drain := cmd.Flags().Duration("drain", 0, "on a signal to exit, delete the node first, and forward the signal after this time, such as 5s")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if *drain < 0 {
			return cmdline.Usagef("register: invalid --drain %v: it must not be negative", *drain)
		}
		return nil
	}
	cmd.RunE = runE(addTarget(cmd), "PATH DATA", func(v *invocation) error { return register(v, *drain) })
	return cmd
}

func register(v *invocation, drain time.Duration) error {
	var conn *client.Conn
	var registration *recipes.Registration
	err := v.interruptibly(func(ctx context.Context) (err error) {
		if conn, err = v.dial(ctx, v.serverTimeout()); err != nil {
			return err
		}
		defer v.noticeLater("waiting to create the node")()
		registration, err = recipes.Register(ctx, conn, v.path(), []byte(v.operands[1]))
		return err
	})
	defer v.disconnect(conn)
	if err != nil {
		return err
	}
	running, exited := context.WithCancel(context.Background())
	var background sync.WaitGroup
	background.Go(func() {
		select {
		case <-registration.Done():
			if err := registration.Err(); !errors.Is(err, recipes.ErrUnregistered) {
				v.print("the node cannot be kept, and the command continues without it: %s", explain(err))
			}
		case <-running.Done():
		}
	})
	signals := v.job.Signals
	if v.cmd.Flags().Changed("drain") {
		delayed := make(chan os.Signal)
		v.job.Signals, v.job.KeepTerminal = delayed, true
		background.Go(func() {
			delayExit(running, signals, delayed, func(ctx context.Context) { v.drain(ctx, registration, drain) })
		})
	}
	v.job.Grace = orphanGrace
	result, err := v.runJob()
	exited()
	background.Wait()
	v.job.Signals = signals
	v.cleanUp(registration.Close)
	if err != nil {
		return err
	}
	return exitCode(result.Code)
}

// drain deletes the node, and then gives the service's clients time to notice.
func (v *invocation) drain(ctx context.Context, registration *recipes.Registration, period time.Duration) {
	v.notice("deleting the node; the command receives the signal %v later, or after a second signal", period)
	limited, cancel := context.WithTimeout(ctx, v.serverTimeout())
	defer cancel()
	if err := registration.Close(limited); err != nil && ctx.Err() == nil {
		v.print("could not delete the node before stopping the command: %s", explain(err))
	}
	_ = sleep.For(ctx, period)
}

// delayExit copies signals until ctx ends. It holds back the first signal that requests an exit until prepare has returned. A second
// one replaces it without delay; the command does not get both, because many services skip their cleanup on a second signal.
func delayExit(ctx context.Context, from <-chan os.Signal, to chan<- os.Signal, prepare func(context.Context)) {
	var preparing sync.WaitGroup
	defer preparing.Wait()
	var held chan os.Signal
	var first os.Signal
	var firstAt time.Time
	for {
		var s os.Signal
		select {
		case s = <-from:
			if s == first && time.Since(firstAt) < duplicateWindow {
				continue
			}
		case s = <-held:
		case <-ctx.Done():
			return
		}
		if RequestsExit(s) {
			if first == nil {
				ready := make(chan os.Signal, 1)
				first, firstAt, held = s, time.Now(), ready
				preparing.Go(func() {
					prepare(ctx)
					ready <- s
				})
				continue
			}
			held = nil
		}
		select {
		case to <- s:
		case <-ctx.Done():
		}
	}
}

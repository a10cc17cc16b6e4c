package wrap

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/client/recipes"
)

const registerLong = `Creates the ephemeral node PATH with the value DATA, runs the command, and deletes the node when the command exits.
Missing parents are created. If the session expires, the node is created again, and the command is not disturbed.
Signals are forwarded to the command. If troupe itself is killed, the command is stopped.

Exit codes:
  the command's own, or 128+N if signal N killed it
  2         invalid arguments
  125       the node could not be created, and the command was not started
  126, 127  the command is not executable, or does not exist

See also: troupe help lock-and-register`

const registerExample = `  troupe register /services/web/$(hostname) "$(hostname):8080" -- ./web --port 8080
  troupe register @prod /workers/$(hostname) '' -- ./worker`

// orphanGrace is the time between SIGTERM and SIGKILL for a registered command whose troupe process has died.
const orphanGrace = 10 * time.Second

// NewRegister creates the register command. The addTarget function adds the connection flags to it.
func NewRegister(addTarget func(*cobra.Command) *Target) *cobra.Command {
	cmd := &cobra.Command{
		Use:                   "register [@context] [flags] PATH DATA -- COMMAND [ARGUMENT…]",
		Short:                 "Keep an ephemeral node for as long as a command runs",
		Long:                  registerLong,
		Example:               registerExample,
		DisableFlagsInUseLine: true,
	}
	cmd.RunE = runE(addTarget(cmd), "PATH DATA", register)
	return cmd
}

func register(v *invocation) error {
	var conn *client.Conn
	var registration *recipes.Registration
	err := v.interruptibly(func(ctx context.Context) (err error) {
		if conn, err = v.dial(ctx, v.options.Timeout); err != nil {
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
	exited, reported := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(reported)
		select {
		case <-registration.Done():
			v.print("the node cannot be kept, and the command continues without it: %s", explain(registration.Err()))
		case <-exited:
		}
	}()
	v.job.Grace = orphanGrace
	result, err := v.runJob()
	close(exited)
	<-reported
	v.cleanUp(registration.Close)
	if err != nil {
		return err
	}
	return exitCode(result.Code)
}

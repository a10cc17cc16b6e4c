package cmdtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// Result is the outcome of a command.
type Result struct {
	Code           int // the exit code; -1 if a signal killed the process
	Stdout, Stderr string
	Output         string // both streams, in the order in which they arrived
	Err            error  // the error of a cobra command, which is not in Stderr, or that of exec.Cmd.Wait
}

// String returns the result in a form for failure messages.
func (r Result) String() string { return fmt.Sprintf("exit code %d (%v)\n%s", r.Code, r.Err, r.Output) }

// Run runs a cobra command in the test's process. It keeps the command's context, if it has one, and may be called on any goroutine.
func Run(t testing.TB, c *cobra.Command, args ...string) Result {
	return RunWith(t, c, execute, args...)
}

// RunWith is like Run, but leaves the execution to a function. The program's root command needs that.
func RunWith(t testing.TB, c *cobra.Command, execute func(c *cobra.Command, args []string) error, args ...string) Result {
	return newStreams().run(t, c, execute, args)
}

// Go runs a cobra command in the background. The function stop cancels the command's context and waits for the result.
func Go(t testing.TB, c *cobra.Command, args ...string) (stdout *Output, stop func() Result) {
	ctx, cancel := context.WithCancel(t.Context())
	c.SetContext(ctx)
	s, done := newStreams(), make(chan Result, 1)
	go func() { done <- s.run(t, c, execute, args) }()
	return s.Stdout, func() Result {
		t.Helper()
		cancel()
		return servertest.Receive(t, c.Name()+" returns", done)
	}
}

func execute(c *cobra.Command, args []string) error {
	c.SetArgs(append([]string{}, args...)) // with nil, cobra would parse the arguments of the test binary
	return c.Execute()
}

// streams collects the output of one command.
type streams struct{ Stdout, Stderr, both *Output }

func newStreams() streams { return streams{new(Output), new(Output), new(Output)} }

func (s streams) run(t testing.TB, c *cobra.Command, execute func(*cobra.Command, []string) error, args []string) Result {
	if c.Context() == nil {
		c.SetContext(servertest.Context(t))
	}
	c.SilenceErrors, c.SilenceUsage = true, true
	c.SetOut(io.MultiWriter(s.Stdout, s.both))
	c.SetErr(io.MultiWriter(s.Stderr, s.both))
	err := execute(c, args)
	code := operate.ExitCode(server.ExitCode(err))
	if !errors.As(err, &code) && errors.As(err, new(cmdline.UsageError)) {
		code = 2
	}
	return s.finish(int(code), err)
}

// finish ends the waits for more output, and returns the result.
func (s streams) finish(code int, err error) Result {
	s.Stdout.ended.Store(true)
	s.Stderr.ended.Store(true)
	return Result{Code: code, Stdout: s.Stdout.String(), Stderr: s.Stderr.String(), Output: s.both.String(), Err: err}
}

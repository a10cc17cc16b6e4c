//go:build unix

package subject

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/server/tool/orphan"
)

// stopGrace is how long a server may take to stop before it is killed. A JVM
// with a million znodes writes a snapshot in this time.
const stopGrace = time.Minute

// Process is a server that the generator started.
type Process struct {
	cmd    *exec.Cmd
	log    *os.File
	exited chan struct{}
}

// StartProcess starts a command in the folder dir, with its output appended to
// the file logPath. The server gets a process group of its own, so that Ctrl-C
// reaches only the generator, which then stops the server in good order.
func StartProcess(argv []string, dir, logPath string) (*Process, error) {
	if len(argv) == 0 {
		return nil, errors.New("start a server: no command given")
	}
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open the log of %s: %w", argv[0], err)
	}
	p := &Process{cmd: exec.Command(argv[0], argv[1:]...), log: log, exited: make(chan struct{})}
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr = dir, log, log
	p.cmd.SysProcAttr = processAttributes()
	err = orphan.Start(p.cmd, stopGrace, func(error) { close(p.exited) }) // ProcessState has the result
	_ = log.Close()                                                       // the process has it open itself
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", argv[0], err)
	}
	return p, nil
}

// PID is the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Exited is closed when the process is gone.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Kill ends the process as a crash would, without waiting until it is gone. It
// need not be stopped after that.
func (p *Process) Kill() error {
	if err := p.cmd.Process.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", p.cmd.Path, err)
	}
	return nil
}

// freeze suspends the process, and the server too if the process is a wrapper script. It waits until the process has stopped, because
// its threads keep running until one of them has been scheduled to handle the signal. Call killGroup afterwards, also after an error.
func (p *Process) freeze() error {
	_ = syscall.Kill(-p.PID(), syscall.SIGSTOP)
	err := p.cmd.Process.Signal(syscall.SIGSTOP) // It may have left its group.
	if err == nil {
		err = awaitStopped(p.PID())
	}
	if err != nil {
		return fmt.Errorf("freeze %s: %w; see %s", p.cmd.Path, err, p.log.Name())
	}
	return nil
}

func awaitStopped(pid int) error {
	for {
		var status syscall.WaitStatus
		_, err := syscall.Wait4(pid, &status, syscall.WUNTRACED, nil)
		if err == nil && (status.Exited() || status.Signaled()) { // On macOS and BSD, Stopped is false after SIGSTOP.
			return os.ErrProcessDone
		}
		if !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
}

// Stop asks the process to end and waits for it. One that does not listen is
// killed, and that is an error.
func (p *Process) Stop() error { return p.stop(context.Background()) }

// stop is like Stop, but kills the process group without an error as soon as ctx ends.
func (p *Process) stop(ctx context.Context) error {
	select {
	case <-p.exited:
		return fmt.Errorf("%s exited unexpectedly: %v; see %s", p.cmd.Path, p.cmd.ProcessState, p.log.Name())
	default:
	}
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return fmt.Errorf("stop %s: %w", p.cmd.Path, err)
	}
	timer := time.NewTimer(stopGrace)
	defer timer.Stop()
	select {
	case <-p.exited:
		return nil
	case <-ctx.Done():
		p.killGroup()
		return nil
	case <-timer.C:
		p.killGroup()
		return fmt.Errorf("%s did not stop within %v and was killed; see %s", p.cmd.Path, stopGrace, p.log.Name())
	}
}

// killGroup kills the process, and the server too if the process is a wrapper script. It waits until the process has exited.
func (p *Process) killGroup() {
	_ = syscall.Kill(-p.PID(), syscall.SIGKILL)
	_ = p.cmd.Process.Kill() // It may have left its group.
	<-p.exited
}

// await calls a function that waits for the server, and cancels it when the
// server ends.
func (p *Process) await(ctx context.Context, ready func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-p.exited:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ready(ctx)
}

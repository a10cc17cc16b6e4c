package servertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/troupekeeper/troupe/messages/srvr"
)

// process is a member that runs as a process.
type process struct {
	m        *Member
	cmd      *exec.Cmd
	stopCode int
	exited   chan struct{}
	result   error // is set before exited is closed
}

func startProcess(m *Member) (instance, error) {
	argv, err := m.Program.command(m)
	if err != nil {
		return nil, err
	}
	log, err := m.openLog()
	if err != nil {
		return nil, err
	}
	defer log.Close()
	p := &process{m: m, cmd: exec.Command(argv[0], argv[1:]...), stopCode: m.Program.stopCode, exited: make(chan struct{})}
	p.cmd.Dir, p.cmd.Stdout, p.cmd.Stderr = m.Dir(), log, log
	p.cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + m.Dir()}, m.Program.env...)
	if m.e.options.Profile == Production {
		p.cmd.Env = append(p.cmd.Env, fmt.Sprint("GOMAXPROCS=", productionProcs))
	}
	if err := m.StartCommand(p.cmd); err != nil {
		return nil, err
	}
	go func() {
		p.result = p.cmd.Wait()
		close(p.exited)
	}()
	return p, nil
}

// StartCommand starts a process on the member's host. On Linux the process does not outlive the test's process.
func (m *Member) StartCommand(cmd *exec.Cmd) error { return m.e.startCommand(m, cmd) }

// StartCommand is like Member.StartCommand, but uses the host of the test's clients.
func (e *Ensemble) StartCommand(cmd *exec.Cmd) error { return e.startCommand(nil, cmd) }

// startCommand starts a process on the host of a member, or on that of the test's clients if m is nil.
func (e *Ensemble) startCommand(m *Member, cmd *exec.Cmd) (err error) {
	cmd.SysProcAttr = processAttributes()
	e.within(m, func() { err = cmd.Start() })
	return err
}

// alive returns an error if the process has exited.
func (p *process) alive() error {
	select {
	case <-p.exited:
		return fmt.Errorf("the process has exited with %v: %w", p.cmd.ProcessState, ErrPermanent)
	default:
		return nil
	}
}

func (p *process) mode() (string, error) {
	if err := p.alive(); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	text, err := p.m.TryWord(ctx, "srvr")
	if err != nil {
		return "", err
	}
	mode := srvr.Parse(text).Mode
	if mode == "" {
		return "", errors.New(strings.TrimSpace(text))
	}
	return mode, nil
}

func (p *process) stop() error {
	if err := errors.Join(p.pause(false), p.cmd.Process.Signal(syscall.SIGTERM)); err != nil {
		return err
	}
	select {
	case <-p.exited:
		// The signal itself ends a process that has not installed its handler yet.
		if state := p.cmd.ProcessState; state.Exited() && state.ExitCode() != p.stopCode {
			return fmt.Errorf("the process responded to SIGTERM with %v", state)
		}
		return nil
	case <-time.After(Timeout):
		return errors.Join(fmt.Errorf("the process did not exit within %v of SIGTERM", Timeout), p.kill())
	}
}

func (p *process) kill() error {
	err := p.alive()
	_ = p.cmd.Process.Kill()
	<-p.exited
	return err
}

func (p *process) discard() error { return p.kill() }

func (p *process) pause(paused bool) error {
	return errors.Join(p.alive(), setPaused(p.cmd.Process, paused))
}

// PID returns the id of the member's process.
func (m *Member) PID() int {
	m.e.t.Helper()
	return m.process().cmd.Process.Pid
}

// Signal sends a signal to the member's process. If the signal ends the process, the test must call AwaitExit.
func (m *Member) Signal(signal os.Signal) {
	m.e.t.Helper()
	p := m.process()
	if err := errors.Join(p.alive(), p.cmd.Process.Signal(signal)); err != nil {
		m.e.t.Fatalf("send the signal %q to %v: %v", signal, m, err)
	}
}

// Exited reports whether the member's process has exited although the test did not stop or kill it; see AwaitExit.
func (m *Member) Exited() bool {
	m.e.t.Helper()
	return m.process().alive() != nil
}

// AwaitExit waits until the member's process exits by itself, and returns the result of exec.Cmd.Wait. Any other exit that the test
// did not request fails the test.
func (m *Member) AwaitExit() error {
	m.e.t.Helper()
	p := m.process()
	Receive(m.e.t, m.String()+" exits", p.exited)
	m.run.Store(nil)
	return p.result
}

func (m *Member) process() *process {
	m.e.t.Helper()
	p, ok := m.instance().(*process)
	if !ok {
		m.e.t.Fatalf("%v does not run as a process", m)
	}
	return p
}

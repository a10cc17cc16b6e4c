package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
	"github.com/troupekeeper/troupe/server/tests/locktest"
)

// contenderVariable is the environment variable that turns the test binary into a contender. It holds a contenderConfig as JSON.
const contenderVariable = "CHAOSTEST_CONTENDER"

type contenderConfig struct {
	ID      int
	Seed    uint64
	Servers []string
	Timeout time.Duration
}

// runContender is the main function of a contender's process. It prints its reports as JSON until its standard input is closed.
func runContender(configJSON string) error {
	var config contenderConfig
	if err := json.Unmarshal([]byte(configJSON), &config); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, os.Stdin)
	}()
	var printing sync.Mutex
	return locktest.Contend(ctx, locktest.Contender{
		ID: config.ID, Seed: config.Seed, Options: client.Options{Servers: config.Servers, Timeout: config.Timeout}, Now: machineClock,
		Report: func(report locktest.Report) {
			printing.Lock()
			defer printing.Unlock()
			if err := json.NewEncoder(os.Stdout).Encode(report); err != nil {
				cancel()
			}
		},
	})
}

// machineClock reads the monotonic clock that all processes share. The readings of package time count from the start of each process.
func machineClock() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		panic(err)
	}
	return time.Duration(now.Nano())
}

// contender is a process that uses the recipes.
type contender struct {
	host   *servertest.Member // is never started
	cmd    *exec.Cmd
	stdin  io.Closer
	exited chan struct{}
	err    error // valid after exited is closed
}

// startContender starts a contender on a host and passes its reports to the run. It calls onExit when the process has exited.
func startContender(h *servertest.Member, config contenderConfig, run *locktest.Run, onExit func(error)) (*contender, error) {
	binary, binaryErr := os.Executable()
	configJSON, configErr := json.Marshal(config)
	cmd := exec.Command(binary)
	cmd.Env, cmd.Stderr = []string{contenderVariable + "=" + string(configJSON)}, os.Stderr
	stdin, stdinErr := cmd.StdinPipe()
	stdout, stdoutErr := cmd.StdoutPipe()
	err := errors.Join(binaryErr, configErr, stdinErr, stdoutErr)
	if err == nil {
		err = h.StartCommand(cmd)
	}
	if err != nil {
		return nil, fmt.Errorf("start contender %d: %w", config.ID, err)
	}
	c := &contender{host: h, cmd: cmd, stdin: stdin, exited: make(chan struct{})}
	go func() {
		defer close(c.exited)
		for reports := json.NewDecoder(stdout); ; {
			var report locktest.Report
			if reports.Decode(&report) != nil {
				break
			}
			run.Report(report)
		}
		if err := cmd.Wait(); err != nil {
			c.err = fmt.Errorf("contender %d: %w", config.ID, err)
		}
		onExit(c.err)
	}()
	return c, nil
}

// stop lets the contender report its last holds and waits for its exit. It may be called more than once.
func (c *contender) stop() error {
	_, _ = c.stdin.Close(), c.cmd.Process.Signal(syscall.SIGCONT)
	kill := time.AfterFunc(servertest.Timeout, func() { _ = c.cmd.Process.Kill() })
	defer kill.Stop()
	<-c.exited
	return c.err
}

package process

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

// Restarter restarts the current process. It is safe for concurrent use.
type Restarter struct {
	program   string
	started   os.FileInfo // of the binary that this process runs; nil if unknown
	requested chan struct{}
}

const (
	// exitVariable is set to 1 by a service manager that starts the server again after the exit code exitRestart, as the shipped systemd
	// unit does. The new process then has the service's current command line and environment.
	exitVariable = "TROUPE_EXIT_TO_RESTART"
	exitRestart  = 75 // EX_TEMPFAIL
)

// restartDelay postpones the restart so that the HTTP response can reach the client that requested it.
const restartDelay = 100 * time.Millisecond

// NewRestarter records the binary's path as it was invoked, without resolving symbolic links, because a link may point to another version
// by the time of the restart.
func NewRestarter() *Restarter {
	r := &Restarter{requested: make(chan struct{}, 1)}
	own, err := os.Executable()
	if err != nil {
		return r
	}
	r.program = own
	r.started, _ = os.Stat(own) // nil on failure
	typed, err := exec.LookPath(os.Args[0])
	if err == nil {
		typed, err = filepath.Abs(typed)
	}
	if err == nil && sameFile(typed, own) { // otherwise os.Args[0] does not identify the binary
		r.program = typed
	}
	return r
}

func sameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

// Wanted returns a channel that receives restart requests. On a nil Restarter it never receives anything.
func (r *Restarter) Wanted() <-chan struct{} {
	if r == nil {
		return nil
	}
	return r.requested
}

// Ask requests a restart. It fails if there is no binary to execute.
func (r *Restarter) Ask() error {
	const anyExecutes = 0o111
	info, err := os.Stat(r.program)
	switch {
	case r.program == "":
		return errors.New("not restarted: cannot determine the path of this binary")
	case err != nil:
		return fmt.Errorf("not restarted: %w", err)
	case !info.Mode().IsRegular() || info.Mode()&anyExecutes == 0:
		return fmt.Errorf("not restarted: %s is not an executable file", r.program)
	}
	time.AfterFunc(restartDelay, func() {
		select {
		case r.requested <- struct{}{}:
		default: // a restart is already pending
		}
	})
	return nil
}

// Program returns the path of the binary that a restart executes.
func (r *Restarter) Program() string { return r.program }

// Outdated reports whether a restart would execute another file than the one that this process runs. On a nil Restarter it returns false.
func (r *Restarter) Outdated() bool {
	if r == nil || r.started == nil {
		return false
	}
	now, err := os.Stat(r.program)
	return err == nil && !os.SameFile(now, r.started)
}

// Replace re-executes the process, or exits if the service manager restarts it, and returns only on failure. On Linux, if the new file
// cannot be executed, Replace passes the error to the report callback and re-executes the old binary, which the kernel keeps available
// while the process is running.
func (r *Restarter) Replace(report func(error)) error {
	if os.Getenv(exitVariable) == "1" {
		os.Exit(exitRestart)
	}
	err := syscall.Exec(r.program, os.Args, os.Environ())
	err = fmt.Errorf("restart as %s: %w", r.program, err)
	if runtime.GOOS == "linux" {
		report(fmt.Errorf("%w; restarting with the previous binary", err))
		return errors.Join(err, syscall.Exec("/proc/self/exe", os.Args, os.Environ()))
	}
	return err
}

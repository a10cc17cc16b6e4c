package operate

import (
	"errors"
	"os"
	"os/exec"
)

// NewProcessGroup has no effect on Windows.
func NewProcessGroup(*exec.Cmd) {}

// NewProcessSession has no effect on Windows.
func NewProcessSession(*exec.Cmd) {}

// KillGroup kills only the process itself on Windows.
func KillGroup(p *os.Process) error { return p.Kill() }

// Terminate is not supported on Windows.
func Terminate(*os.Process) error { return errors.ErrUnsupported }

// Pause is not supported on Windows.
func Pause(*os.Process) error { return errors.ErrUnsupported }

// Resume is not supported on Windows.
func Resume(*os.Process) error { return errors.ErrUnsupported }

// TryLock is not supported on Windows.
func TryLock(*os.File) error { return errors.ErrUnsupported }

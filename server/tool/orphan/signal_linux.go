package orphan

import (
	"cmp"
	"os/exec"
	"syscall"
)

// setDeathSignal keeps a signal that the caller has selected.
func setDeathSignal(cmd *exec.Cmd) {
	cmd.SysProcAttr.Pdeathsig = cmp.Or(cmd.SysProcAttr.Pdeathsig, syscall.SIGTERM)
}

//go:build !linux

package cmdtest

import (
	"os/exec"

	"github.com/troupekeeper/troupe/cmd/internal/process"
)

func detach(cmd *exec.Cmd) { process.NewSession(cmd) }
